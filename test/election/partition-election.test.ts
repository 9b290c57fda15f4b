import { describe, expect, it } from 'vitest';
import { PartitionNode } from '../directed/election/partitions.ts';
import type { Now } from '../../src/common/clocks.ts';
import type { Claim } from '../../src/election/per-partition/partition-claim.ts';

const MINUTE_US = 60_000_000;
const now = (atUs: number): Now => ({ elapsedUs: atUs, leaderUs: atUs, wallMs: 1_800_000_000_000 });

/**
 * Two nodes that lead `cache` in separate parts, with equal terms. The first one stays the leader
 * when the parts meet.
 */
function twoLeaders(): readonly [PartitionNode, PartitionNode] {
  const [a, b] = [new PartitionNode('a'), new PartitionNode('b')];
  for (const { core } of [a, b]) {
    core.campaign('cache', 0, 0, now(0));
    core.advance(now(1_000_000));
  }
  const trial = new PartitionNode('b');
  trial.core.campaign('cache', 0, 0, now(0));
  trial.core.advance(now(1_000_000));
  trial.reads(a.self, 1_000_001);
  return trial.core.claimOf('cache') === null ? [a, b] : [b, a];
}

describe('two parts that meet', () => {
  it('keep one leader, which is told of the other one even if that one gave way first', () => {
    const [winner, loser] = twoLeaders();
    const before = loser.core.claimOf('cache')!;
    loser.reads(winner.self, 1_100_000);
    expect(loser.core.claimOf('cache')).toBeNull();
    expect(loser.changes).toContainEqual(
      expect.objectContaining({ type: 'lost', reason: 'merged' }),
    );
    winner.reads(loser.self, 1_200_000);
    const merges = winner.changes.filter(({ type }) => type === 'merged');
    expect(merges).toMatchObject([{ loser: { holder: loser.name, term: before.term } }]);
    expect(winner.core.claimOf('cache')!.term).toBeGreaterThan(before.term);
  });

  it('tell the leader that stays only once, whatever the other one says later', () => {
    const [winner, loser] = twoLeaders();
    winner.reads(loser.self, 1_100_000);
    loser.reads(winner.self, 1_200_000);
    winner.reads(loser.self, 1_300_000);
    loser.core.campaign('cache', 0, 0, now(1_400_000));
    winner.reads(loser.self, 1_500_000);
    expect(winner.changes.filter(({ type }) => type === 'merged')).toHaveLength(1);
  });

  it('remove the tag of the former leader after a minute', () => {
    const [winner, loser] = twoLeaders();
    loser.reads(winner.self, 1_100_000);
    const tagsOf = (node: PartitionNode): object => node.self.tags;
    loser.core.advance(now(1_100_000 + MINUTE_US - 1));
    expect(tagsOf(loser)).toHaveProperty('~part:cache');
    loser.core.advance(now(1_100_000 + MINUTE_US));
    expect(tagsOf(loser)).toEqual({});
  });
});

describe('the tag of another leader', () => {
  const leading = (said: string): { node: PartitionNode; before: Claim } => {
    const [node] = twoLeaders();
    const other = new PartitionNode('x');
    other.members.set('x', { ...other.self, tags: { '~part:cache': said } });
    const before = node.core.claimOf('cache')!;
    node.reads(other.self, 1_100_000);
    return { node, before };
  };

  it.each(['', '5', '5/', 'x/1!', '5/ZZ!', '99999/1!', '0/zzzzzzzzzzzzzz!'])(
    'is ignored if it is malformed: %j',
    (said) => {
      const { node, before } = leading(said);
      expect(node.core.claimOf('cache')).toBe(before);
    },
  );

  it('is ignored if its term is so high that it would use up the terms', () => {
    const { node, before } = leading(`0/${(2 ** 50 - 1).toString(36)}!`);
    expect(node.core.claimOf('cache')).toBe(before);
  });
});
