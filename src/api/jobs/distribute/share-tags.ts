import type { Member } from '../../../common/member.ts';
import { SHARE_TAG } from '../../../common/tags/reserved-tags.ts';

/** What a member has published about one distribution. */
export interface PublishedShare {
  readonly count: number;
  readonly priority: number;
}

/** Member → its share. */
export type Shares = ReadonlyMap<string, PublishedShare>;

/**
 * A node that stands back publishes its priority less this, which is below all priorities of
 * applications. So it gives away the items that it had to take.
 */
const STANDS_BACK_BY = 4_000;

/** @param count Null: the node takes no items for now. */
export function shareText(count: number | null, priority: number, standsBack = false): string {
  const published = standsBack ? priority - STANDS_BACK_BY : priority;
  return `${count ?? ''}${published === 0 ? '' : `@${published}`}`;
}

/** If most members stand back, the others cannot carry all items, so all share them (standing.B7). */
function shareIfMostStandBack(shares: Map<string, PublishedShare>): void {
  const back = [...shares].filter(([, { priority }]) => priority < -STANDS_BACK_BY / 2);
  if (2 * back.length <= shares.size) return;
  for (const [member, { count, priority }] of back)
    shares.set(member, { count, priority: priority + STANDS_BACK_BY });
}

/** The list of members is the same object until one of them changes. */
const parsed = new WeakMap<readonly Member[], ReadonlyMap<string, Shares>>();

/** The shares of the live members that take items, by distribution. */
export function sharesIn(members: readonly Member[]): ReadonlyMap<string, Shares> {
  const known = parsed.get(members);
  if (known !== undefined) return known;
  const all = new Map<string, Map<string, PublishedShare>>();
  parsed.set(members, all);
  for (const { name: member, state, tags } of members) {
    if (state !== 'alive') continue;
    for (const [key, text] of Object.entries(tags)) {
      const match = key.startsWith(SHARE_TAG) ? /^(\d{1,6})(?:@(-?\d{1,4}))?$/.exec(text) : null;
      if (match === null) continue;
      const name = key.slice(SHARE_TAG.length);
      const share = { count: Number(match[1]), priority: Number(match[2] ?? 0) };
      all.getOrInsert(name, new Map()).set(member, share);
    }
  }
  for (const shares of all.values()) shareIfMostStandBack(shares);
  return all;
}
