/** One item goes from one member to another. */
export interface Move {
  readonly from: string;
  readonly to: string;
}

/**
 * The fewest moves after which all shares differ by at most one. Nodes that see the same shares
 * make the same plan.
 *
 * Each move goes to a share that is smaller by two or more. So the moves end, also if some of them
 * are refused.
 *
 * @param shares Member → how many items it holds.
 */
export function planMoves(shares: ReadonlyMap<string, number>): readonly Move[] {
  const ranked = [...shares].sort(
    ([a, aCount], [b, bCount]) => bCount - aCount || (a < b ? -1 : 1),
  );
  const total = ranked.reduce((sum, [, count]) => sum + count, 0);
  // If the items do not divide evenly, the largest shares keep one more.
  const surpluses = ranked.map(([member, count], rank): Amount => {
    const fair = Math.floor(total / ranked.length) + (rank < total % ranked.length ? 1 : 0);
    return [member, count - fair];
  });
  const givers = inTurns(surpluses);
  const takers = inTurns(surpluses.map(([member, surplus]) => [member, -surplus]));
  return givers.map((from, i) => ({ from, to: takers[i]! }));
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
