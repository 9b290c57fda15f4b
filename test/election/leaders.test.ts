import { describe, expect, it } from 'vitest';
import {
  at,
  between,
  ElectionWorld,
  holds,
  worldWithoutLeader,
  worldWithLeader,
  states,
} from '../directed/election/world.ts';

const abc = ['a', 'b', 'c'];

describe('a calm cluster', () => {
  it('elects one leader once its voters have waited for one lease, and keeps it', () => {
    const world = new ElectionWorld(abc).start(...abc).campaign(...abc);
    world.run(1_000);
    expect(world.leaders()).toEqual([]);
    world.run(300);
    const { leader, terms } = world;
    world.run(10_000);
    expect(world.leader).toBe(leader);
    expect(world.terms).toEqual(terms);
  });

  it('tells every candidate who leads', () => {
    const world = worldWithLeader(abc);
    for (const name of abc)
      expect(world.election(name).leaderOf('job')).toMatchObject({
        leader: world.leader,
        term: world.terms[0],
      });
  });

  it('also tells a node that only watches', () => {
    const world = worldWithLeader(abc).start('d');
    world.election('d').watch('job');
    world.run(500);
    expect(world.election('d').leaderOf('job').leader).toBe(world.leader);
  });

  it('sends one packet and one answer per voter and renewal, however many names there are', () => {
    const world = new ElectionWorld(abc).start(...abc);
    for (const name of abc)
      for (let i = 0; i < 50; i += 1) world.election(name).campaign(`job-${i}`, 0, '');
    world.run(5_000);
    let sent = 0;
    world.network = () => {
      sent += 1;
      return at(1);
    };
    world.run(1_000);
    // 3 nodes send to 2 others each, and get an answer, in 4 renewals a second and 1 to spare.
    expect(sent).toBeLessThanOrEqual(3 * 2 * 2 * 5);
  });
});

describe('a leader that crashes or resigns', () => {
  it('is replaced within its lease after a crash, by one with a higher term', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    world.kill(leader).run(700);
    expect(world.leaders()).toEqual([]);
    world.run(400);
    expect(world.leader).not.toBe(leader);
    expect(world.terms[1]).toBeGreaterThan(world.terms[0]!);
  });

  it('is replaced within a few round trips once it has resigned and its job has ended', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    world.resign(leader).run(300);
    expect(world.leader).toBe(leader);
    world.endJob(leader).run(10);
    expect(world.leader).not.toBe(leader);
  });

  it('releases the name after the drain timeout if its job does not end', () => {
    const world = worldWithLeader(abc, { drainTimeoutUs: at(2_000) });
    const { leader } = world;
    world.resign(leader).run(1_990);
    expect(world.leader).toBe(leader);
    world.run(50);
    expect(world.leader).not.toBe(leader);
  });

  it('is replaced by the successor that it has named', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    for (const successor of abc.filter((name) => name !== leader)) {
      const again = worldWithLeader(abc);
      again.election(leader).setSuccessor('job', successor);
      again.run(10);
      expect(again.election(leader).nextOf('job')?.name).toBe(successor);
      again.resign(leader).endJob(leader).run(10);
      expect(again.leader).toBe(successor);
    }
  });

  it('is named to the next leader, with the time for which nobody led', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    world.kill(leader).run(1_500);
    const elected = world.changes(world.leader).find(({ type }) => type === 'elected');
    expect(elected).toMatchObject({ takeover: { former: leader, formerTerm: world.terms[0] } });
    const { leaderlessUs } = (elected as { takeover: { leaderlessUs: number } }).takeover;
    expect(leaderlessUs).toBeGreaterThan(at(700));
    expect(leaderlessUs).toBeLessThan(at(1_300));
  });

  it('is followed by a time without a leader, which counts in full although voters were stopped', () => {
    const world = worldWithLeader(abc, { isDurable: true });
    const { leader } = world;
    const others = abc.filter((name) => name !== leader);
    for (const name of others) world.stop(name);
    world.election(leader).watch('job');
    world
      .run(20_000)
      .campaignWithPriority(leader, 5)
      .start(...others)
      .campaign(...others)
      .run(5_000);
    const elected = world.changes(world.leader).findLast(({ type }) => type === 'elected');
    expect(elected).toMatchObject({ takeover: { former: leader } });
    const { leaderlessUs } = (elected as { takeover: { leaderlessUs: number } }).takeover;
    expect(leaderlessUs).toBeGreaterThan(at(18_000));
  });
});

describe('a candidate that wins but gets no confirmation from the voters', () => {
  it('is reported neither as the leader nor, later, as the former leader', () => {
    const world = worldWithoutLeader('xy')
      .drop(holds('ax', 'bx', 'cx'))
      .campaignWithPriority('x', 5)
      .campaign('y');
    world.run(500);
    expect(world.leaders()).toEqual([]);
    expect(world.election('y').leaderOf('job').leader).toBeNull();
    world.kill('x').run(1_100);
    expect(world.changes('y')).toContainEqual(
      expect.objectContaining({
        type: 'elected',
        takeover: expect.objectContaining({ former: null }),
      }),
    );
  });
});

describe('the voters’ memory of the last leader', () => {
  it.each([
    [100, 'y'],
    [1_000, 'x'],
  ])(
    'makes a leader that has resigned rank last for a short time: after %i ms %s leads',
    (ms, next) => {
      const world = worldWithoutLeader('xyz').campaignWithPriority('x', 5).run(50);
      world.election('z').watch('job');
      world.run(50).resign('x').endJob('x').run(ms);
      world.campaignWithPriority('x', 5).campaign('y').run(20);
      expect(world.leader).toBe(next);
    },
  );

  it('is short, so that voters with different memories soon agree again', () => {
    const world = worldWithoutLeader('xyz')
      .campaignWithPriority('x', 9)
      .run(50)
      .campaign('y')
      .campaignWithPriority('z', 5)
      .run(50);
    world.kill('c').drop(states('xb'));
    world.election('x').setSuccessor('job', 'y');
    world.run(5).kill('x').drop();
    world.run(1_050); // a promises the name to y, and b to z
    expect(world.leaders()).toEqual([]);
    world.run(600);
    expect(world.leader).toBe('z');
  });
});

describe('a leader that was cut off', () => {
  it('can lead again without delay when the next leader fails, although its own voter saw it give up', () => {
    const world = worldWithLeader(abc);
    const cutOff = (name: string): readonly [next: string, tookUs: number] => {
      const fromUs = world.nowUs;
      world.drop(between(...abc.filter((other) => other !== name).map((other) => name + other)));
      while (world.leaders().length > 0) world.run(1);
      world.campaign(name);
      while (world.leaders().length === 0) world.run(1);
      return [world.leader, world.nowUs - fromUs];
    };
    const { leader: first } = world;
    const [second] = cutOff(first);
    world.drop().run(3_000);
    const [third, tookUs] = cutOff(second);
    expect(third).toBe(first);
    expect(tookUs).toBeLessThan(at(1_100));
  });
});

describe('a candidate with a higher priority than the leader', () => {
  it('is named to the leader as the next one, and leads as soon as the leader resigns', () => {
    const world = new ElectionWorld(abc).start(...abc);
    world.election('a').campaign('job', 0, '');
    world.run(2_000);
    expect(world.leader).toBe('a');
    world.election('c').campaign('job', 5, '');
    world.run(50);
    expect(world.leader).toBe('a');
    expect(world.election('a').nextOf('job')).toEqual({ name: 'c', priority: 5 });
    world.resign('a').endJob('a').run(10);
    expect(world.leader).toBe('c');
  });
});

describe('a resource that has seen a higher term', () => {
  it('makes the next leader take a term above that one', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    for (const name of abc)
      world.election(name).requireHigherTerm('job', 5_000_000_000_000, world.now(name));
    world.resign(leader).endJob(leader).run(10);
    expect(world.terms.at(-1)).toBeGreaterThan(5_000_000_000_000);
  });
});
