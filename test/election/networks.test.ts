import { describe, expect, it } from 'vitest';
import { ELECTION_KIND } from '../../src/election/messages.ts';
import {
  at,
  type ElectionWorld,
  type Flight,
  worldWithLeader,
} from '../directed/election/world.ts';

const abc = ['a', 'b', 'c'];
const abcde = ['a', 'b', 'c', 'd', 'e'];

/** Delivers datagrams only between nodes on the same side. */
const split =
  (...sides: readonly (readonly string[])[]) =>
  ({ from, to }: Flight): number | null =>
    sides.some((side) => side.includes(from) && side.includes(to)) ? at(1) : null;

/** Splits the nodes into two sides. The first has `withLeader` nodes, one of them the leader. */
function halves(world: ElectionWorld, withLeader: number): [string[], string[]] {
  const { leader } = world;
  const names = [leader, ...[...world.processes.keys()].filter((name) => name !== leader)];
  return [names.slice(0, withLeader), names.slice(withLeader)];
}

describe('a partition', () => {
  it('makes a leader in the minority stop before the majority elects another', () => {
    const world = worldWithLeader(abcde);
    const [minority, majority] = halves(world, 2);
    world.network = split(minority, majority);
    world.run(1_500);
    expect(majority).toContain(world.leader);
    expect(world.log.some((line) => line.includes('lost job') && line.includes('no-quorum'))).toBe(
      true,
    );
  });

  it('does not affect a leader in the majority', () => {
    const world = worldWithLeader(abcde);
    const { leader, terms } = world;
    world.network = split(...halves(world, 3));
    world.run(5_000);
    expect(world.leader).toBe(leader);
    expect(world.terms).toEqual(terms);
  });

  it('leaves the cluster without a leader if no side has a majority, until soon after it heals', () => {
    const world = worldWithLeader(abcde);
    world.network = split(['a', 'b'], ['c', 'd'], ['e']);
    world.run(3_000);
    expect(world.leaders()).toEqual([]);
    for (const name of abcde) expect(world.election(name).leaderOf('job').reason).toBe('no-quorum');
    world.network = () => at(1);
    world.run(600);
    expect(world.leaders()).toHaveLength(1);
  });
});

describe('a leader with a one-way connection', () => {
  it('stops when it receives nothing', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    world.network = ({ to }) => (to === leader ? null : at(1));
    world.run(1_500);
    expect(world.leader).not.toBe(leader);
  });

  it('stops when nothing that it sends arrives', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    world.network = ({ from }) => (from === leader ? null : at(1));
    world.run(1_500);
    expect(world.leader).not.toBe(leader);
  });
});

describe('a message that a session is gone', () => {
  it.each([
    ['ends the session if it comes from the voter', 0, 1],
    ['changes nothing if it comes from another node', 1, 0],
  ])('%s', (_, sender, ended) => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    const others = abc.filter((name) => name !== leader);
    let id = -1;
    world.network = ({ from, to, message }) => {
      if (from === leader && to === others[0] && message.type === 'packet') ({ id } = message);
      return at(1);
    };
    world.run(500);
    const from = others[sender]!;
    const { election, boot } = world.processes.get(from)!;
    const head = { kind: ELECTION_KIND, from, boot, digest: 0 } as const;
    expect(election.isServing(world.now(from))).toBe(true);
    world.send({ from, to: leader, message: { ...head, type: 'gone', id }, sentUs: world.nowUs });
    world.run(5);
    expect(world.election(leader).counters.sessionsEnded).toBe(ended);
  });
});

describe('datagrams that are late, repeated or lost', () => {
  it('do not change the leader as long as most of them arrive', () => {
    const world = worldWithLeader(abc);
    const { leader, terms } = world;
    let count = 0;
    world.network = (flight) => {
      count += 1;
      if (count % 3 === 0) return null;
      world.send(flight, at(1 + ((count * 37) % 200)));
      return at(1 + ((count * 53) % 60));
    };
    world.run(20_000);
    expect(world.leader).toBe(leader);
    expect(world.terms).toEqual(terms);
  });

  it('do not release a name that their sender leads again', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    const late: Flight[] = [];
    world.network = (flight) => {
      if (flight.from === leader && flight.message.type === 'packet') late.push(flight);
      return at(1);
    };
    world.resign(leader).endJob(leader);
    world.run(20);
    world.campaign(leader);
    const next = world.leader;
    world.resign(next).endJob(next).run(20);
    for (const flight of late) world.send(flight);
    world.run(2_000);
    expect(world.leaders()).toHaveLength(1);
    expect(new Set(world.terms).size).toBe(world.terms.length);
  });
});
