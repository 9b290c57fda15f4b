import { listed } from '../../common/text/words.ts';
import { groups } from './lists.ts';

/**
 * Maximum entries before jobs share lines. With the closing remarks, they fill 40 lines at most.
 */
const LINES_MAX = 36;
/** Maximum lines for the items of one distribution that have the same trouble. */
const ITEMS_MAX = 5;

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

/** Entries that can share the line of the last of them, and what that line then adds. */
interface SharedLine<T> {
  readonly group: readonly T[];
  readonly remark: string;
}

/** Finds the jobs that share a line: all with the same trouble if the screen is full, and many items always. */
export function sharedLinesOf<T extends Line>(entries: readonly T[]): SharedLine<T>[] {
  const troubles = entries.filter(({ kind, name, outcome, reason }) =>
    kind === 'warning' ? name !== null : kind === 'run' && (outcome !== 'done' || reason !== null),
  );
  const alike = groups(troubles, ({ name, item, outcome, reason, error }) =>
    JSON.stringify([item ? name : '', outcome, reason, error]),
  );
  const labelOf = ({ name, item }: T): string => (item ? JSON.stringify(item) : (name ?? ''));
  return alike.flatMap((all) => {
    const last = all.at(-1)!;
    const others = all.filter((one) => labelOf(one) !== labelOf(last));
    const isCrowded = entries.length > LINES_MAX || (last.item && all.length > ITEMS_MAX);
    if (others.length === 0 || !isCrowded) return [];
    const labels = [...new Set(others.map(labelOf))];
    const what = last.error ? 'error' : last.kind === 'run' ? 'outcome' : 'warning';
    const remark = `${labels.length} more had this ${what}: ${listed(labels)}`;
    return { group: [...others, last], remark };
  });
}

/**
 * If the entries do not fit on a screen, jobs with the same trouble share the line of the last one.
 * This is for people only: a program needs an entry for each job.
 *
 * @param amend May add details to a shared line, from the entries that the line stands for.
 */
export function shareLines<T extends Line>(
  entries: readonly T[],
  amend: (line: T, group: readonly T[]) => T = (line) => line,
): readonly T[] {
  const shared = new Map<T, T[]>();
  for (const { group, remark } of sharedLinesOf(entries)) {
    const last = group.at(-1)!;
    for (const one of group) shared.set(one, []);
    shared.set(last, [amend({ ...last, text: `${last.text}; ${remark}` }, group)]);
  }
  return entries.flatMap((one) => shared.get(one) ?? [one]);
}
