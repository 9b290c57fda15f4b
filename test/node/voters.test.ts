import { describe, expect, it } from 'vitest';
import type { ClusterNode } from '../../src/api/cluster-node.ts';
import type { NodeOptions } from '../../src/node/options/options.ts';
import { TestMachines } from '../support/machines.ts';
import { stateOf, tolerate } from '../support/promises.ts';

const abc = ['a', 'b', 'c'];

/**
 * Starts nodes with state directories. Those in `voters` get the list of voters, and the others
 * learn it from them.
 */
async function durable(
  names: readonly string[],
  voters: readonly string[],
  options: NodeOptions = {},
): Promise<{ world: TestMachines; nodeOf: (name: string) => ClusterNode }> {
  const world = new TestMachines();
  for (const name of names) startDurable(world, name, voters, options);
  await world.run(2_000);
  return { world, nodeOf: (name) => world.node(name) };
}

function startDurable(
  world: TestMachines,
  name: string,
  voters: readonly string[],
  options: NodeOptions = {},
): ClusterNode {
  const founded = voters.includes(name) ? { voters } : {};
  return world.start(name, { stateDir: `/${name}`, ...founded, ...options }).node;
}

const votersOf = ({ voters }: ClusterNode): string => voters.voters.join();

describe('the voters of a running cluster', () => {
  it('can be changed one at a time while the leader stays', { tags: 'slow' }, async () => {
    const { world, nodeOf } = await durable(['a', 'b', 'c', 'd'], abc);
    const won = nodeOf('a').campaign('job');
    await world.run(1_000);
    const lease = await won;
    const changed = nodeOf('b').changeVoters({ replace: { c: 'd' } });
    await world.run(5_000);
    expect(await stateOf(changed)).toBe('resolved');
    expect(await changed).toMatchObject({
      before: { voters: abc },
      after: { voters: ['a', 'b', 'd'], settled: true },
    });
    for (const name of ['a', 'b', 'c', 'd']) expect(votersOf(nodeOf(name))).toBe('a,b,d');
    world.kill('b');
    await world.run(2_000);
    expect(lease.held).toBe(true); // with the vote of the new voter
  });

  it('are reported when they change, not when another node may change them', async () => {
    const { world, nodeOf } = await durable([...abc, 'd'], abc, { replaceVoterAfterMs: 0 });
    const told: string[] = [];
    nodeOf('c').on('voters', ({ voters, settled }) => told.push(`${voters.join()} ${settled}`));
    for (const name of ['a', 'b']) {
      const changed = nodeOf(name).changeVoters({ add: ['d'] }); // b finds nothing left to do
      await world.run(5_000);
      expect(await stateOf(changed)).toBe('resolved');
    }
    expect(told).toEqual(['a,b,c,d false', 'a,b,c,d true']);
  });

  it('can be asked for the change that a node has just begun by itself', async () => {
    const { world, nodeOf } = await durable(['a', 'b'], ['a', 'b'], { votersWanted: 3 });
    const a = nodeOf('a');
    startDurable(world, 'c', []);
    for (let i = 0; i < 1_000 && a.voters.waitsFor === null; i += 1) await world.run(10);
    expect(await stateOf(a.changeVoters({ remove: ['b'] }))).toBe('rejected ERR_BUSY');
    const changed = a.changeVoters({ add: ['c'] });
    expect(await stateOf(changed)).toBe('pending');
    await world.run(5_000);
    expect(await changed).toMatchObject({ after: { voters: abc, settled: true } });
  });

  it('can be changed by two nodes at once, and both learn when that is done', async () => {
    const { world, nodeOf } = await durable([...abc, 'd', 'e'], abc, { replaceVoterAfterMs: 0 });
    const changes = [
      nodeOf('a').changeVoters({ add: ['d'] }),
      nodeOf('b').changeVoters({ add: ['e'] }),
    ];
    await world.run(20_000);
    expect(votersOf(nodeOf('a'))).toBe('a,b,c,d,e');
    expect(await Promise.all(changes.map(stateOf))).toEqual(['resolved', 'resolved']);
  });

  it('says so if other voters were forced during a change', async () => {
    const { world, nodeOf } = await durable([...abc, 'd'], abc);
    const changed = nodeOf('a').changeVoters({ add: ['d'] });
    changed.catch(tolerate('ERR_VOTERS'));
    await world.run(100);
    nodeOf('a').forceVoters(['a', 'b']);
    await world.run(10_000);
    expect(await stateOf(changed)).toBe('rejected ERR_VOTERS');
  });

  it('do not include a node again that was removed while it ran', async () => {
    const { world, nodeOf } = await durable(abc, abc);
    const changed = nodeOf('a').changeVoters({ remove: ['c'] });
    await world.run(10_000);
    expect(await stateOf(changed)).toBe('resolved');
    expect(votersOf(nodeOf('c'))).toBe('a,b');
  });

  it('cannot be changed while one of them has no state directory, because it could not vote any more', async () => {
    const world = new TestMachines();
    const a = world.start('a', { stateDir: '/a', voters: abc, replaceVoterAfterMs: 1_000 }).node;
    for (const name of ['b', 'c']) world.start(name, { voters: abc });
    startDurable(world, 'd', []);
    await world.run(2_000);
    await expect(a.changeVoters({ add: ['d'] })).rejects.toMatchObject({
      code: 'ERR_VOTERS',
      message: expect.stringContaining('no state directory or are observers: b, c'),
    });
    world.kill('c');
    await world.run(10_000);
    expect(votersOf(a)).toBe('a,b,c'); // no voter is replaced either
    const won = a.campaign('job');
    await world.run(1_000);
    expect((await won).held).toBe(true);
  });

  it('are not changed by an impossible request, and the error says why', async () => {
    const { world, nodeOf } = await durable(abc, abc);
    const a = nodeOf('a');
    const refused = (problem: string): object => ({
      code: 'ERR_VOTERS',
      message: expect.stringContaining(problem) as string,
    });
    const long = Array.from({ length: 10 }, (_, i) => `${i}`.padEnd(64, 'x'));
    await expect(a.changeVoters({ add: long })).rejects.toMatchObject(refused('600 characters'));
    expect(() => a.forceVoters(long)).toThrow('600 characters');
    await expect(a.changeVoters({ add: ['x'] })).rejects.toMatchObject(
      refused('not a running member: x'),
    );
    await expect(a.changeVoters({ remove: abc })).rejects.toMatchObject(
      refused('no voter would be left'),
    );
    await expect(a.changeVoters({ replace: { x: 'b2' } })).rejects.toMatchObject(
      refused('not a voter: x'),
    );
    // Both would change nothing, which looks as if all had gone well.
    await expect(a.changeVoters({ remove: ['x'] })).rejects.toMatchObject(
      refused('not a voter: x; the voters are a, b, c'),
    );
    await expect(a.changeVoters({ replace: { x: 'b' } })).rejects.toMatchObject(
      refused('not a voter: x'),
    );
    await expect(a.changeVoters({ replace: { c: 'a' } })).rejects.toMatchObject(
      refused('already a voter: a'),
    );
    await expect(a.changeVoters({ add: ['two words'] })).rejects.toMatchObject({
      code: 'ERR_OPTIONS',
    });
    const forgetful = world.start('m').node;
    await world.run(1_000);
    await expect(forgetful.changeVoters({ remove: ['c'] })).rejects.toMatchObject({
      code: 'ERR_NO_STATE_DIR',
    });
    expect(votersOf(a)).toBe('a,b,c');
  });

  it('cannot be changed without a majority, and the error says what the change waited for', async () => {
    const { world, nodeOf } = await durable(abc, abc);
    world.kill('b');
    world.kill('c');
    const late = new AbortController();
    const changed = nodeOf('a').changeVoters({ remove: ['c'] }, { signal: late.signal });
    await world.run(3_000);
    expect(await stateOf(nodeOf('a').changeVoters({ remove: ['c'] }))).toBe('rejected ERR_BUSY');
    late.abort();
    await expect(changed).rejects.toMatchObject({
      code: 'ERR_VOTERS',
      message: expect.stringContaining(
        'majority of the voters must answer, and b, c did not',
      ) as string,
      details: { waitsFor: expect.stringContaining('election') as string },
    });
    expect(votersOf(nodeOf('a'))).toBe('a,b,c');
  });

  it('cannot be forced to include a node without a state directory, because it could not vote', async () => {
    const { world, nodeOf } = await durable(abc, abc);
    world.start('d');
    await world.run(1_000);
    expect(() => nodeOf('a').forceVoters(['a', 'd'])).toThrow(
      /no state directory, or are observers: d/,
    );
  });

  it('cannot include an observer, which never votes', async () => {
    const { world, nodeOf } = await durable(abc, abc);
    const observer = startDurable(world, 'o', [], { role: 'observer' });
    await world.run(1_000);
    await expect(nodeOf('a').changeVoters({ add: ['o'] })).rejects.toThrow(/observers: o/);
    expect(() => nodeOf('a').forceVoters(['a', 'o'])).toThrow(/observers: o/);
    expect(votersOf(observer)).toBe('a,b,c');
  });

  it('cannot be forced before there is a cluster, because the other nodes would not follow', async () => {
    const { nodeOf } = await durable(abc, []);
    expect(() => nodeOf('a').forceVoters(abc)).toThrow(/no voters yet.*bellwether init/);
  });

  it('cannot be forced to include a node that nobody has ever seen, such as a misspelt one', async () => {
    const { nodeOf } = await durable(abc, abc);
    expect(() => nodeOf('a').forceVoters(['a', 'bb'])).toThrow(/not known here.*: bb/);
  });

  it('can be forced on a node that closes at once, also if its first datagrams are lost', async () => {
    const { world, nodeOf } = await durable([...abc, 'd'], abc);
    world.kill('b');
    world.kill('c');
    await world.run(10_000);
    world.link = () => false;
    nodeOf('d').forceVoters(['a']);
    world.link = () => true;
    await world.until(nodeOf('d').close(), 5_000);
    await world.run(100);
    expect(votersOf(nodeOf('a'))).toBe('a');
  });

  it('can be forced when a majority is gone for good, and the other nodes adopt the new list', async () => {
    const { world, nodeOf } = await durable(['a', 'b', 'c', 'd'], abc);
    world.kill('b');
    world.kill('c');
    await world.run(2_000);
    const won = nodeOf('d').campaign('job');
    expect(nodeOf('a').forceVoters(['a', 'd'])).toMatchObject({
      before: { voters: abc },
      after: { voters: ['a', 'd'] },
    });
    await world.run(4_000);
    expect(votersOf(nodeOf('d'))).toBe('a,d');
    expect(await stateOf(won)).toBe('resolved');
  });
});

describe('a node that was given no voters', () => {
  it('learns from any member who votes, and who leads', async () => {
    const { world, nodeOf } = await durable(abc, abc);
    void nodeOf('a').campaign('job');
    const observer = world.start('x').node;
    await world.run(2_000);
    expect(votersOf(observer)).toBe('a,b,c');
    observer.leader('job');
    await world.run(500);
    expect(observer.leader('job')).toMatchObject({ name: 'a', reason: null });
    expect(observer.health()).toMatchObject({ ready: true, reasons: [] });
  });

  it('finds the new voters if they were changed while it was cut off', async () => {
    const { world, nodeOf } = await durable(['a', 'b', 'c', 'd', 'x'], abc);
    world.link = (from, to) => (from === 'x') === (to === 'x');
    const changed = nodeOf('a').changeVoters({ remove: ['a', 'b'], add: ['d'] });
    await world.run(6_000);
    expect(await stateOf(changed)).toBe('resolved');
    world.kill('a');
    world.kill('b');
    expect(votersOf(nodeOf('x'))).toBe('a,b,c');
    world.link = () => true;
    await world.run(10_000);
    expect(votersOf(nodeOf('x'))).toBe('c,d,x'); // two voters are too few, so x was added
  });
});

describe('a voter that has failed', () => {
  const options = { replaceVoterAfterMs: 3_000 };

  it('is replaced by a member that has a state directory and no vote yet', async () => {
    const { world, nodeOf } = await durable(['a', 'b', 'c', 'd'], abc, options);
    world.kill('c');
    await world.run(3_000);
    expect(votersOf(nodeOf('a'))).toBe('a,b,c');
    await world.run(7_000);
    expect(votersOf(nodeOf('a'))).toBe('a,b,d');
    world.kill('b');
    const won = nodeOf('a').campaign('job');
    await world.run(2_000);
    expect(await stateOf(won)).toBe('resolved');
  });

  it('keeps its vote if it comes back in time, or if no member can replace it', async () => {
    const { world, nodeOf } = await durable(['a', 'b', 'c', 'd'], abc, options);
    world.kill('c');
    await world.run(2_500);
    startDurable(world, 'c', abc, options);
    await world.run(8_000);
    expect(votersOf(nodeOf('a'))).toBe('a,b,c');
    world.kill('d');
    world.kill('c');
    await world.run(10_000);
    expect(votersOf(nodeOf('a'))).toBe('a,b,c');
  });
});

describe('a voter with a state directory', () => {
  const restart = async (world: TestMachines, name: string, isOrderly: boolean, options = {}) => {
    const closed = isOrderly ? world.node(name).close(options) : null;
    await world.run(100);
    await closed;
    world.kill(name);
    startDurable(world, name, abc);
    await world.run(200);
  };

  it('votes again at once after an orderly shutdown, so that all voters can be restarted one by one', async () => {
    const { world, nodeOf } = await durable(abc, abc);
    const won = nodeOf('a').campaign('job');
    await world.run(1_000);
    const lease = await won;
    for (const name of ['b', 'c', 'b', 'c']) {
      await restart(world, name, true);
      expect(nodeOf(name).health()).toMatchObject({ ready: true, reasons: [] });
      expect(lease.held, `after the restart of ${name}`).toBe(true);
    }
    await world.run(3_000);
    expect(lease.held).toBe(true);
    const next = nodeOf('b').campaign('job');
    await restart(world, 'a', true, { timeoutMs: 50 });
    expect(await stateOf(next)).toBe('pending'); // nobody has released the lease
    await world.run(1_000);
    expect((await next).term).toBeGreaterThan(lease.term);
  });

  it('waits for one lease after a crash', async () => {
    const { world, nodeOf } = await durable(abc, abc);
    await restart(world, 'b', false);
    expect(nodeOf('b').health()).toMatchObject({
      ready: false,
      reasons: [expect.stringContaining('this voter has just started') as string],
    });
    await world.run(600);
    expect(nodeOf('b').health()).toMatchObject({ ready: true, reasons: [] });
  });
});

it('a voter with a full disk warns once, however often it tries to write, and health says so until it can', async () => {
  const { world, nodeOf } = await durable(abc, abc);
  const warnings = (): number =>
    world.log('b').filter((line) => line === 'warning not-kept').length;
  world.fullDisks.add('b');
  const won = nodeOf('a').campaign('job');
  await world.run(1_000);
  const saved = (await won).save('page 6');
  await world.run(50_000);
  expect([await stateOf(saved), warnings()]).toEqual(['resolved', 1]);
  const health = (): readonly string[] => nodeOf('b').health().reasons;
  expect(health()).toEqual(['the state directory could not be written: ENOSPC']);
  expect(nodeOf('a').health()).toMatchObject({
    ready: true,
    reasons: ['the voter b cannot write to its state directory'],
  });
  world.fullDisks.clear();
  await world.run(1_000);
  expect(health()).toEqual([]);
});

describe('former voters', () => {
  const SEEDS = Array.from({ length: 6 }, (_, i) => `10.0.0.${i + 1}:7946`);
  const startCandidate = (world: TestMachines, name: string): ClusterNode => {
    const options = { voters: abc, stateDir: name, replaceVoterAfterMs: 0 };
    const { node } = world.start(name, options, undefined, SEEDS);
    void node.lead(
      'job',
      ({ signal }) => new Promise((done) => signal.addEventListener('abort', done)),
    );
    return node;
  };

  it(
    'elect no leader of their own when they are installed anew with the first list',
    { tags: 'slow' },
    async () => {
      const world = new TestMachines();
      const [a] = [...abc, 'd', 'e', 'f'].map((name) => startCandidate(world, name));
      await world.run(3_000);
      const changed = a!.changeVoters({ replace: { a: 'd', b: 'e', c: 'f' } });
      await world.run(20_000);
      await changed;
      for (const name of abc) {
        world.kill(name);
        world.disks.delete(name);
      }
      await world.run(3_000);
      const again = ['a', 'b'].map((name) => startCandidate(world, name));
      for (let i = 0; i < 1_000; i += 1) {
        await world.run(10);
        expect(['d', 'e', 'f', null]).toContain(world.leader('job')); // throws if there are two
      }
      expect(again.map(votersOf)).toEqual(['d,e,f', 'd,e,f']);
    },
  );

  it('follow those that were forced on the other side of a partition, once it has ended', async () => {
    const world = new TestMachines();
    const nodes = [...abc, 'd', 'e'].map((name) => startCandidate(world, name));
    await world.run(4_000);
    world.link = (from, to) => ['d', 'e'].includes(from) === ['d', 'e'].includes(to);
    await world.run(5_000);
    nodes[3]!.forceVoters(['d', 'e']);
    await world.run(10_000);
    world.link = () => true;
    await world.run(1_000);
    expect(nodes.map(votersOf)).toEqual(nodes.map(() => 'd,e'));
  });
});
