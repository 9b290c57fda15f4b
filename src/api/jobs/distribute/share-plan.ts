import type { Shares } from './share-tags.ts';

/** One item goes from one member to another. */
export interface Move {
  readonly from: string;
  readonly to: string;
}

/**
 * The fewest moves after which the members of the highest priority have all items, in shares that
 * differ by at most one. Nodes that see the same shares make the same plan.
 *
 * Each move goes to a higher priority, or to a share that is smaller by two or more. So the moves
 * end, also if some of them are refused.
 */
export function planMoves(shares: Shares): readonly Move[] {
  const preferred = preferredOf(shares);
  const ranked = [...preferred].sort(
    ([a, aCount], [b, bCount]) => bCount - aCount || (a < b ? -1 : 1),
  );
  const total = shares.values().reduce((sum, { count }) => sum + count, 0);
  // If the items do not divide evenly, the largest shares keep one more.
  const surpluses = ranked.map(([member, count], rank): Amount => {
    const fair = Math.floor(total / ranked.length) + (rank < total % ranked.length ? 1 : 0);
    return [member, count - fair];
  });
  for (const [member, { count }] of shares)
    if (!preferred.has(member)) surpluses.push([member, count]);
  const givers = inTurns(surpluses);
  const takers = inTurns(surpluses.map(([member, surplus]) => [member, -surplus]));
  return givers.map((from, i) => ({ from, to: takers[i]! }));
}

/**
 * Evens out the members' totals: six distributions of one item are each even wherever that item is.
 * At most one item of each distribution moves, and only so that the distribution stays even.
 *
 * @returns The moves, by distribution.
 */
export function planAcross(all: ReadonlyMap<string, Shares>): ReadonlyMap<string, Move> {
  const totals = new Map<string, number>();
  const add = (member: string, count: number): unknown =>
    totals.set(member, (totals.get(member) ?? 0) + count);
  for (const shares of all.values()) for (const [member, { count }] of shares) add(member, count);
  const moves = new Map<string, Move>();
  for (const name of [...all.keys()].sort()) {
    const ranked = [...preferredOf(all.get(name)!)].sort(
      ([a, aCount], [b, bCount]) =>
        bCount - aCount || totals.get(b)! - totals.get(a)! || (a < b ? -1 : 1),
    );
    const [[from, most], [to, least]] = [ranked[0]!, ranked.at(-1)!];
    if (most - least !== 1 || totals.get(from)! - totals.get(to)! < 2) continue;
    moves.set(name, { from, to });
    add(from, -1);
    add(to, 1);
  }
  return moves;
}

/** The members of the highest priority, and how many items each holds. */
function preferredOf(shares: Shares): ReadonlyMap<string, number> {
  const highest = Math.max(...[...shares.values()].map(({ priority }) => priority));
  const preferred = [...shares].filter(([, { priority }]) => priority === highest);
  return new Map(preferred.map(([member, { count }]) => [member, count]));
}

type Amount = readonly [member: string, amount: number];

/** Lists each member as often as its amount says, in turns, so that no member waits for another. */
function inTurns(amounts: readonly Amount[]): string[] {
  const members: string[] = [];
  let left = amounts;
  for (let round = 0; left.length > 0; round += 1) {
    left = left.filter(([, amount]) => amount > round);
    for (const [member] of left) members.push(member);
  }
  return members;
}
