import { groups } from '../lists.ts';
import type { MergedNote } from '../merge.ts';

/** What a step of folding makes of some entries. Null: another entry now stands for this one. */
export type Changes = Map<MergedNote, MergedNote | null>;

export const changed = (all: readonly MergedNote[], changes: Changes): MergedNote[] =>
  all.map((one) => (changes.has(one) ? changes.get(one)! : one)).filter(Boolean);

export const distinct = <T>(items: readonly T[]): T[] => [...new Set(items)];

export const firstMsOf = ({ note, count, rowMs }: MergedNote): number =>
  note.atMs - (count > 1 ? rowMs : 0);

export const partsOf = (one: MergedNote): readonly MergedNote[] => one.parts ?? [one];

export const spansMsOf = ({ spansMs, note: { spanMs } }: MergedNote): readonly number[] =>
  spansMs ?? (spanMs === null ? [] : [spanMs]);

export const movesOf = ({ moves = [] }: MergedNote): readonly MergedNote[] => moves;

/** The last entry of the group, with the count, the times, the nodes and the moves of all. */
export function joined(group: readonly MergedNote[]): MergedNote {
  const { note } = group.at(-1)!;
  const nodes = distinct(group.flatMap((one) => [one.note.node, ...one.others]));
  return {
    ...group.at(-1)!,
    others: nodes.filter((node) => node !== note.node),
    count: group.reduce((sum, { count }) => sum + count, 0),
    rowMs: note.atMs - Math.min(...group.map(firstMsOf)),
    parts: group.flatMap(partsOf),
    spansMs: group.flatMap(spansMsOf),
    moves: group.flatMap(movesOf),
  };
}

/** Groups the entries by key. A group ends where nothing happens for `gapMs`. */
export function episodes(
  all: readonly MergedNote[],
  keyOf: (one: MergedNote) => string,
  gapMs: number,
): MergedNote[][] {
  return groups(all, keyOf).flatMap((group) => {
    const found: MergedNote[][] = [];
    // Backwards, because a row is listed at its end and can span the entries before it.
    let firstMs = Infinity;
    for (const one of group.toReversed()) {
      if (firstMs - one.note.atMs >= gapMs) found.push([]);
      found.at(-1)!.push(one);
      firstMs = Math.min(firstMs, firstMsOf(one));
    }
    return found.map((episode) => episode.reverse());
  });
}

/** Puts one entry in the place of the last of each group, and drops the rest of the group. */
export function joinEach(
  all: readonly MergedNote[],
  found: readonly MergedNote[][],
  join: (group: readonly MergedNote[]) => MergedNote,
): MergedNote[] {
  const changes: Changes = new Map();
  for (const group of found.filter(({ length }) => length > 1)) {
    for (const one of group) changes.set(one, null);
    changes.set(group.at(-1)!, join(group));
  }
  return changed(all, changes);
}

export const withRemark = (one: MergedNote, remark: string): MergedNote => ({
  ...one,
  remarks: [...(one.remarks ?? []), remark],
});
