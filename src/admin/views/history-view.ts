import type { ClusterNode } from '../../cluster-node.ts';
import type { History } from '../../history/entries.ts';
import { show } from '../../options/describe.ts';
import { optionsError } from '../../options/election-options.ts';
import { sharedAnswers } from './shared-answers.ts';
import { limitOf } from './status-view.ts';
import { realTime } from '../../platform/real-time.ts';

const PARAMETERS = ['name', 'since', 'limit'];
const share = sharedAnswers<string>('other questions');
/** Entries serialised per turn of the event loop. Formatting their dates is slow. */
const SLICE = 200;

/** The answer to `GET /history`, as JSON. */
export function historyView(node: ClusterNode, query: URLSearchParams): Promise<string> {
  // Other views call the name `election`, and an unfiltered answer would pass for a filtered one.
  const unknown = [...query.keys()].find((key) => !PARAMETERS.includes(key));
  if (unknown !== undefined)
    throw optionsError(`there is no parameter ${show(unknown)}; use ${PARAMETERS.join(', ')}`);
  const [name, since, limit] = [query.get('name'), query.get('since'), limitOf(query.get('limit'))];
  const options = {
    ...(name !== null && { name }),
    // In a query, the plus of a zone arrives as a space.
    ...(since !== null && { since: since.replace(/(:\d\d(?:\.\d+)?) (?=\d\d:\d\d$)/, '$1+') }),
    ...(limit !== undefined && { limit }),
  };
  return share(node, String(query), () => node.history(options).then(jsonOf));
}

async function jsonOf({ entries, missing }: History): Promise<string> {
  const parts: string[] = [];
  for (let i = 0; i < entries.length; i += SLICE) {
    await new Promise((next) => realTime.setTimeout(next, 1));
    parts.push(JSON.stringify(entries.slice(i, i + SLICE)).slice(1, -1));
  }
  return `{"entries":[${parts.join()}],"missing":${JSON.stringify(missing)}}\n`;
}
