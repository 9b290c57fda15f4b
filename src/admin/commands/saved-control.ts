import type { Jobs } from '../../api/jobs/jobs.ts';
import type { SavedText } from '../../api/leadership/lease-record.ts';
import { checkElectionName, optionsError } from '../../node/options/election-options.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { type ListedValue, listValues } from './saved-list.ts';

export const SAVED_USAGE = 'saved [NAME [set=PERCENT-ENCODED|delete]]';
const SET = 'set=';

/** @param change A text saves, null deletes, and undefined reads. */
export function savedWords(name: string, change: string | null | undefined): readonly string[] {
  if (change === undefined) return [name];
  return [name, change === null ? 'delete' : SET + encodeURIComponent(change)];
}

/** Neither the result of a change nor an error repeats the value, because it may be a secret. */
export async function runSaved(
  { jobs, backend }: { readonly jobs: Pick<Jobs, 'values'>; readonly backend: NodeBackend },
  [name, word]: readonly string[],
): Promise<SavedText | readonly ListedValue[] | 'set' | 'deleted'> {
  if (name === undefined) return listValues(backend);
  checkElectionName(name);
  if (word === undefined) return jobs.values.read(name);
  await jobs.values.replace(name, word === 'delete' ? null : textIn(word));
  return word === 'delete' ? 'deleted' : 'set';
}

function textIn(word: string): string {
  if (!word.startsWith(SET)) throw optionsError(`usage: ${SAVED_USAGE}`);
  try {
    return decodeURIComponent(word.slice(SET.length));
  } catch {
    throw optionsError('the value must be percent-encoded UTF-8');
  }
}
