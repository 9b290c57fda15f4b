import { afterEach, beforeEach, expect, it } from 'vitest';
import { type TestCluster, createTestCluster } from '../../sim/testing/index.ts';

let cluster: TestCluster;
beforeEach(() => void (cluster = createTestCluster({ voters: ['a', 'b', 'c'] })));
afterEach(() => cluster.close());

const aliveAt = (name: string): number =>
  cluster.node(name).members.filter(({ state }) => state === 'alive').length;
const refusal = (words: string): unknown =>
  expect.objectContaining({ code: 'ERR_OPTIONS', message: expect.stringContaining(words) });

it('an added node leads without a vote, and keeps its options across restarts', async () => {
  const till = await cluster.add('till', { tags: { role: 'till' } });
  void till.lead('job', () => {});
  expect(await cluster.leader('job')).toBe('till');
  expect(till.voters.voters).toEqual(['a', 'b', 'c']);
  for (const options of [undefined, { maxBlockMs: 5_000 }]) {
    cluster.kill('till');
    expect((await cluster.restart('till', options)).self.tags['role']).toBe('till');
  }
});

it('a partition moves the leader to the side with the quorum, until it heals', async () => {
  for (const name of ['x', 'y']) await cluster.add(name);
  void cluster.node('x').lead('job', () => {});
  await cluster.leader('job');
  void cluster.node('b').lead('job', () => {});
  cluster.partition(['a', 'x', 'y'], ['b', 'c']);
  await cluster.advance('10s');
  expect([await cluster.leader('job'), aliveAt('a'), aliveAt('b')]).toEqual(['b', 3, 2]);
  cluster.heal();
  await cluster.advance('20s');
  expect([aliveAt('a'), aliveAt('b')]).toEqual([5, 5]);
});

it('replicas can be added, and partitioned by either name', async () => {
  await cluster.close();
  cluster = createTestCluster({ minReplicas: 3 });
  const { name } = await cluster.add('r4');
  await cluster.advance('2s');
  expect(aliveAt('r4')).toBe(4);
  cluster.partition([name], ['r1', 'r2', 'r3']);
  await cluster.advance('10s');
  expect([aliveAt('r1'), aliveAt('r4')]).toEqual([3, 1]);
});

it('add refuses what makes no sense, and leaves the name free', async () => {
  for (const [name, options, words] of [
    ['a', {}, "has a node 'a' already"],
    ['two words', {}, 'name'],
    [undefined, {}, 'name'],
    ['x', [], 'must be an object'],
    ['x', { voters: ['x'], bind: ':1' }, 'does not take voters, bind'],
    ['x', { role: 'witness' }, 'which votes'],
    ['x', { leaseMs: 1 }, 'leaseMs'],
  ] as const)
    await expect(cluster.add(name as never, options as never)).rejects.toEqual(refusal(words));
  expect((await cluster.add('x', { role: 'observer' })).health().ready).toBe(true);
});

it('partition refuses what makes no sense', () => {
  expect(() => cluster.partition([], ['a'])).toThrow(refusal('sideA must be a list'));
  expect(() => cluster.partition(['a'], 'b' as never)).toThrow(refusal('sideB must be a list'));
  expect(() => cluster.partition(['a'], ['b', 'typo'])).toThrow(refusal('typo'));
  expect(() => cluster.partition(['a', 'b'], ['b'])).toThrow(refusal("'b' is on both sides"));
});
