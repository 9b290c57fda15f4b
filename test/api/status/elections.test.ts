import { expect, it } from 'vitest';
import { summarise } from '../../../src/api/status/elections.ts';
import { formatQuorum, quorumStatus } from '../../../src/api/status/quorum.ts';
import { threeVoters } from '../../support/machines.ts';

const election = (name: string, leader: string | null = 'a') =>
  ({ name, leader, term: 1, candidates: 1, reason: null, exclusive: true }) as const;
const many = (count: number, nameOf: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => election(nameOf(i)));

it('groups the largest families first, and only as many as needed', () => {
  const all = [...many(50, (i) => `shard-${i}`), ...many(3, (i) => `db/${i}`), election('worker')];
  const { elections, groups } = summarise(all, 10);
  expect(elections.map(({ name }) => name)).toEqual(['db/0', 'db/1', 'db/2', 'worker']);
  expect(groups).toMatchObject([{ pattern: 'shard-*', count: 50 }]);
});

it('counts each name once if they have nothing in common, and lists the leaderless', () => {
  const names = many(5_000, (i) => (i * 7_919).toString(36));
  const { elections, groups } = summarise([...names, election('~lost', null)], 10);
  expect(elections).toHaveLength(10);
  expect(elections.at(-1)).toMatchObject({ name: '~lost' });
  expect(groups.length).toBeLessThanOrEqual(20);
  expect(groups.reduce((sum, { count }) => sum + count, 0)).toBe(4_991);
});

it.each([
  ['abcde', 2, [], /2 more machines may fail/],
  ['aacde', 1, [], /1 more machine may fail/],
  ['aaade', 0, ['a'], /0 more machines may fail: the quorum needs a$/],
])('counts machines, not votes: five voters on %s', (where, mayFail, critical, words) => {
  const names = ['a', 'b', 'c', 'd', 'e'];
  const quorum = quorumStatus(
    names.map((name) => ({ name, state: 'answers', canWrite: true, cause: null })),
    new Map(names.map((name, i) => [name, where[i]!])),
  );
  expect(quorum).toMatchObject({ mayFail, critical });
  expect(formatQuorum(quorum)).toMatch(words);
});

it('does not name this node as the holder of a lock whose release is still on its way', async () => {
  const { world, b } = await threeVoters();
  const { wire } = world.machine('b').local.driver;
  const send = wire.send.bind(wire);
  wire.send = (message, to) => {
    if (!message.states?.some(({ role }) => role === 'none')) send(message, to);
  };
  await world.until(
    b.withLock('lock', () => world.run(20)),
    1_000,
  );
  const { elections } = await world.until(b.status(), 1_000);
  expect(elections).toEqual([]);
});
