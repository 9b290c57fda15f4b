import { listed } from '../common/text/words.ts';
import { groups } from './lists.ts';

/**
 * Maximum entries before jobs share lines. With the closing remarks, they fill 40 lines at most.
 */
const LINES_MAX = 36;

/** The fields that an entry has both in the library and as JSON. */
interface Line {
  readonly kind: string;
  readonly name: string | null;
  readonly text: string;
  readonly reason?: string | null;
  readonly outcome?: string;
  readonly error?: string | null;
  readonly item?: string | null;
}

/**
 * If the entries do not fit on a screen, jobs with the same trouble share the line of the last one.
 * This is for people only: a program needs an entry for each job.
 */
export function shareLines<T extends Line>(entries: readonly T[]): readonly T[] {
  if (entries.length <= LINES_MAX) return entries;
  const troubles = entries.filter(({ kind, outcome, reason }) =>
    reason === 'job-failed'
      ? kind === 'warning'
      : kind === 'run' && (outcome !== 'done' || reason !== null),
  );
  const alike = groups(troubles, ({ name, item, outcome, reason, error }) =>
    JSON.stringify([item ? name : '', outcome, reason, error]),
  );
  const labelOf = ({ name, item }: T): string => (item ? JSON.stringify(item) : (name ?? ''));
  const shared = new Map<T, T[]>();
  for (const group of alike) {
    const last = group.at(-1)!;
    const others = group.filter((one) => labelOf(one) !== labelOf(last));
    if (others.length === 0) continue;
    const labels = [...new Set(others.map(labelOf))];
    for (const one of others) shared.set(one, []);
    const what = last.error ? 'error' : 'outcome';
    const text = `${last.text}; ${labels.length} more had this ${what}: ${listed(labels)}`;
    shared.set(last, [{ ...last, text }]);
  }
  return entries.flatMap((one) => shared.get(one) ?? [one]);
}
