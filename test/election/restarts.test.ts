import { describe, expect, it } from 'vitest';
import { at, ElectionWorld, worldWithLeader } from '../directed/election/world.ts';

const abc = ['a', 'b', 'c'];

describe('a voter that starts again', () => {
  it('answers nobody for one lease, and then serves again', () => {
    const world = worldWithLeader(abc);
    const follower = abc.find((name) => name !== world.leader)!;
    const said: string[] = [];
    world.kill(follower).start(follower);
    world.network = ({ from, message }) => {
      if (from === follower) said.push(message.type);
      return at(1);
    };
    world.run(950);
    expect(said).not.toContain('offer');
    expect(said).not.toContain('answer');
    world.run(300);
    expect(said).toContain('answer');
  });

  it('does not affect the leader', () => {
    const world = worldWithLeader(abc);
    const { leader, terms } = world;
    for (const name of abc.filter((voter) => voter !== leader))
      world.kill(name).start(name).run(2_000);
    expect(world.leader).toBe(leader);
    expect(world.terms).toEqual(terms);
  });

  it('does not cause a repeated term, even if all voters start again', () => {
    const world = worldWithLeader(abc);
    world
      .kill(...abc)
      .start(...abc)
      .campaign(...abc)
      .run(3_000);
    expect(world.terms[1]).toBeGreaterThan(world.terms[0]!);
  });

  it('does not wait if it ended in good order and has a state directory', () => {
    const world = worldWithLeader(abc, { isDurable: true });
    const { leader } = world;
    world.resign(leader).endJob(leader).run(20);
    for (const name of abc) {
      const now = world.leaders()[0];
      if (now !== undefined) world.resign(now).endJob(now);
      world.stop(name);
    }
    world
      .start(...abc)
      .campaign(...abc)
      .run(50);
    expect(world.leaders()).toHaveLength(1);
  });

  it('keeps a name for its holder if it ended in good order', () => {
    const world = worldWithLeader(abc, { isDurable: true });
    const { leader, terms } = world;
    const followers = abc.filter((name) => name !== leader);
    for (const name of followers) world.stop(name);
    world
      .start(...followers)
      .campaign(...followers)
      .run(3_000);
    expect(world.leader).toBe(leader);
    expect(world.terms).toEqual(terms);
  });

  it.each(['kill', 'stop'] as const)(
    'respects the leases of its last process if they were longer (%s)',
    (end) => {
      const world = worldWithLeader(abc, { isDurable: true }).kill(...abc);
      for (const name of abc)
        world.startWith(name, { leaseUs: at(4_000), renewUs: at(1_000) }).campaign(name);
      world.run(10_000);
      const others = abc.filter((name) => name !== world.leader);
      for (const name of others) world[end](name).startWith(name, {}).campaign(name);
      world.run(8_000); // throws if two lead
      expect(others).toContain(world.leader);
    },
  );
});

describe('a second process under the name of a voter', () => {
  it('does not vote beside the first one', () => {
    const world = worldWithLeader(abc);
    const first = world.processes.get('b')!;
    world.start('b').run(5_000); // the others only reach the second one now
    world.processes.set('old b', first);
    world.run(5_000);
    expect(world.leaders().filter((name) => name !== 'old b')).toHaveLength(1);
  });
});

describe('a node that loses its name to another process', () => {
  it('stops voting, and leaves when its job has ended', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    const sent: string[] = [];
    world.network = ({ from, message }) => {
      if (from === leader) sent.push(message.type);
      return at(1);
    };
    world.election(leader).retire(world.now(leader));
    world.run(2_000);
    expect(world.log.at(-1)).toContain(`${leader} lost job ${world.terms[0]} shutdown`);
    expect(world.leader).toBe(leader);
    expect(sent).toContain('packet');
    expect(sent).not.toContain('answer');

    world.endJob(leader).run(20);
    expect(sent.slice(-2)).toEqual(['bye', 'bye']);
    expect(world.leader).not.toBe(leader);
    const { length } = sent;
    world.run(2_000);
    expect(sent).toHaveLength(length);
  });
});

describe('a voter that cannot write its state directory', () => {
  it('confirms nothing that it could forget', () => {
    const world = new ElectionWorld(abc, { isDurable: true }).start(...abc).campaign(...abc);
    world.isDiskFull = true;
    world.run(3_000);
    expect(world.leaders()).toEqual([]);
    world.isDiskFull = false;
    world.run(1_000);
    expect(world.leaders()).toHaveLength(1);
  });
});

it('a voter that goes on although too few remember the last term reports this before others rely on its answers', () => {
  const world = worldWithLeader(abc).kill('b', 'c').start('b').run(200).start('c');
  let answers = 0;
  world.network = ({ from, message }) => {
    if (from === 'b' && message.type === 'recalled' && message.remembers) {
      answers += 1;
      expect(world.changes(from).map(({ type }) => type)).toContain('terms-from-clock');
    }
    return at(1);
  };
  world.run(5_000);
  expect(answers).toBeGreaterThan(0);
});
