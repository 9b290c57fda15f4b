import { describe, expect, it } from 'vitest';
import { DATAGRAM_MAX, VOTER_NAMES_LENGTH_MAX } from '../../src/common/limits.ts';
import { VOTERS_MAX } from '../../src/election/reconfiguration/configuration.ts';
import { ELECTION_KIND } from '../../src/election/messages.ts';
import { datagramOf } from '../../src/transport/message-transport.ts';
import { at, type ElectionWorld, worldWithLeader } from '../directed/election/world.ts';

const abc = ['a', 'b', 'c'];

const votersAt = (world: ElectionWorld, name: string): string =>
  world.election(name).configuration.voters.join(' ');

it('the longest lists of voters fit into a datagram', () => {
  const head = {
    kind: ELECTION_KIND,
    from: 'x'.repeat(64),
    boot: 2 ** 32 - 1,
    digest: 2 ** 32 - 1,
  } as const;
  const names = Array.from({ length: VOTERS_MAX }, (_, i) => `${i}`.padStart(2, '0'));
  const [first, ...short] = names.map((name) => name.padEnd(18, 'x'));
  const voters = [first!.padEnd(VOTER_NAMES_LENGTH_MAX - short.join('').length, 'x'), ...short];
  expect(voters.join('')).toHaveLength(VOTER_NAMES_LENGTH_MAX);
  const version = { epoch: 2 ** 47, term: 2 ** 52, version: 2 ** 31 };
  const before = { ...version, voters: ['y'.repeat(64), ...short] };
  const list = {
    ...version,
    cluster: 2 ** 31,
    voters,
    before,
    leaseMs: 300_000,
    driftPpm: 200_000,
    isLeaseUnused: true,
    maxLeaseMs: 300_000,
    isReply: true,
    isTentative: false,
    nonce: 2 ** 47,
  };
  expect(datagramOf({ ...head, type: 'voters', ...list }, 0).length).toBeLessThan(DATAGRAM_MAX);
});

describe('a change of the voters', () => {
  it('adds a voter, and all nodes adopt the new list', () => {
    const world = worldWithLeader(abc, { isDurable: true }).start('d');
    world.election('d').changeVoters({ add: ['d'] }, world.now('d'));
    world.run(3_000);
    for (const name of [...abc, 'd']) expect(votersAt(world, name)).toBe('a b c d');
    expect(world.election('d').isSettled).toBe(true);
  });

  it('replaces a voter that has crashed while the leader stays', () => {
    const world = worldWithLeader(abc, { isDurable: true }).start('d');
    const { leader, terms } = world;
    const dead = abc.find((name) => name !== leader)!;
    world.kill(dead);
    world.election(leader).changeVoters({ replace: { [dead]: 'd' } }, world.now(leader));
    world.run(8_000);
    expect(votersAt(world, leader)).toBe([...abc.filter((name) => name !== dead), 'd'].join(' '));
    expect(world.leader).toBe(leader);
    expect(world.terms).toEqual(terms);
    const other = abc.find((name) => name !== leader && name !== dead)!;
    world.kill(other).run(3_000);
    expect(world.leader).toBe(leader);
  });

  it('waits for a majority of the present voters, and reports that it waits', () => {
    const world = worldWithLeader(abc, { isDurable: true });
    const { leader } = world;
    const [other, another] = abc.filter((name) => name !== leader);
    world.election(leader).changeVoters({ remove: [other!] }, world.now(leader));
    world.kill(other!, another!).run(3_000);
    expect(votersAt(world, leader)).toBe('a b c');
    expect(world.election(leader).change.waitsFor).not.toBeNull();
  });

  it('does not happen while the voters have no state directory', () => {
    const world = worldWithLeader(abc); // no voter has a state directory
    const { leader } = world;
    world.election(leader).changeVoters({ remove: ['c'] }, world.now(leader));
    world.run(5_000);
    expect(votersAt(world, leader)).toBe('a b c');
  });

  it('reaches a node that missed it', () => {
    const world = worldWithLeader(abc, { isDurable: true }).start('d', 'e');
    world.network = ({ from, to }) => (from === 'e' || to === 'e' ? null : at(1));
    world.election('d').changeVoters({ add: ['d'] }, world.now('d'));
    world.run(3_000);
    expect(votersAt(world, 'e')).toBe('a b c');
    world.network = () => at(1);
    world.run(500);
    expect(votersAt(world, 'e')).toBe('a b c d');
  });
});

describe('voters that an operator forces', () => {
  it('go on without the others, which adopt the new list when they come back', () => {
    const world = worldWithLeader(abc, { isDurable: true });
    world.kill('b', 'c').run(2_000);
    expect(world.leaders()).toEqual([]);
    world.election('a').forceVoters(['a'], world.now('a'));
    world.campaign('a').run(3_000);
    expect(world.leader).toBe('a');
    world.start('b').campaign('b').run(3_000);
    expect(votersAt(world, 'b')).toBe('a');
    expect(world.leader).toBe('a');
  });

  it('use terms above those that only the former voters had recorded', () => {
    const world = worldWithLeader(abc, { isDurable: true });
    const isCut = ({ from, to }: { from: string; to: string }): boolean =>
      from === 'a' || to === 'a';
    world.network = (flight) => (isCut(flight) ? null : at(1));
    world.run(2_000);
    for (let i = 0; i < 3; i += 1) {
      const { leader } = world;
      world.resign(leader).endJob(leader).run(100).campaign(leader).run(500);
    }
    world.kill('b', 'c').run(2_000);
    world.election('a').forceVoters(['a'], world.now('a'));
    world.campaign('a').run(3_000);
    expect(world.leader).toBe('a');
    expect(world.terms).toEqual([...new Set(world.terms)].sort((x, y) => x - y));
  });
});
