import { groups } from '../lists.ts';
import type { Told } from '../merge.ts';

/** What a step of folding makes of some entries. Null: another entry now stands for this one. */
export type Changes = Map<Told, Told | null>;

export const changed = (all: readonly Told[], changes: Changes): Told[] =>
  all.map((one) => (changes.has(one) ? changes.get(one)! : one)).filter(Boolean);

export const distinct = <T>(items: readonly T[]): T[] => [...new Set(items)];

export const firstMsOf = ({ note, count, rowMs }: Told): number =>
  note.atMs - (count > 1 ? rowMs : 0);

/** The last entry of the group, with the count, the time span and the nodes of all. */
export function joined(group: readonly Told[]): Told {
  const { note } = group.at(-1)!;
  const nodes = distinct(group.flatMap((one) => [one.note.node, ...one.others]));
  return {
    ...group.at(-1)!,
    others: nodes.filter((node) => node !== note.node),
    count: group.reduce((sum, { count }) => sum + count, 0),
    rowMs: note.atMs - Math.min(...group.map(firstMsOf)),
  };
}

/** Groups the entries by key. A group ends where nothing happens for `gapMs`. */
export function episodes(
  all: readonly Told[],
  keyOf: (one: Told) => string,
  gapMs: number,
): Told[][] {
  return groups(all, keyOf).flatMap((group) => {
    const found: Told[][] = [];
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
  all: readonly Told[],
  found: readonly Told[][],
  join: (group: readonly Told[]) => Told,
): Told[] {
  const changes: Changes = new Map();
  for (const group of found.filter(({ length }) => length > 1)) {
    for (const one of group) changes.set(one, null);
    changes.set(group.at(-1)!, join(group));
  }
  return changed(all, changes);
}

export const withRemark = (one: Told, remark: string): Told => ({
  ...one,
  remarks: [...(one.remarks ?? []), remark],
});
