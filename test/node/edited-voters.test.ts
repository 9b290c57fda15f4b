import { beforeEach, describe, expect, it } from 'vitest';
import { fitsFounding, namedVoters } from '../../src/election/reconfiguration/configuration.ts';
import { TestMachines } from '../support/machines.ts';
import { tolerate } from '../support/promises.ts';

const ABC = ['a', 'b', 'c'];
let world: TestMachines;

const addressOf = (start: number) => `10.0.0.${start}:7946`;
function start(name: string, options = {}, seeds = [1, 2, 3].map(addressOf)) {
  const started = world.start(
    name,
    { stateDir: name, machine: name, ...options },
    undefined,
    seeds,
  );
  started.opened.catch(tolerate('ERR_VOTERS_DIFFER'));
  return started;
}
const adviceOf = async (name: string) => {
  const { warnings } = await world.until(world.node(name).status(), 5_000);
  return warnings.find(({ code }) => code === 'votes-on-one-machine')?.message;
};

beforeEach(async () => {
  world = new TestMachines();
  start('a', { voters: ['a'] });
  await world.run(2_000);
});

describe('a cluster of one voter', () => {
  it('is told to add voters, and by name once two more machines run', async () => {
    start('b');
    await world.run(1_000);
    expect(await adviceOf('a')).toContain('on three machines, and give them votes with');
    start('c');
    start('a2', { machine: 'a' });
    await world.run(1_000);
    expect(await adviceOf('b')).toContain('run `bellwether voters add b c`');
    await world.until(world.node('a').changeVoters({ add: ['b', 'c'] }), 10_000);
    expect(await adviceOf('b')).toBeUndefined();
  });

  it('is told each step if it has two voters on one machine', async () => {
    for (const name of ['a2', 'b', 'c']) start(name, { machine: name[0] });
    await world.run(1_000);
    await world.until(world.node('a').changeVoters({ add: ['a2'] }), 10_000);
    expect(await adviceOf('a')).toContain('run `bellwether voters add b`');
    await world.until(world.node('a').changeVoters({ add: ['b'] }), 10_000);
    expect(await adviceOf('a')).toContain('run `bellwether voters replace a c`');
  });

  it('is told first that its voter needs a state directory', async () => {
    world = new TestMachines();
    start('a', { voters: ['a'], stateDir: undefined });
    for (const name of ['b', 'c']) start(name);
    await world.run(3_000);
    expect(await adviceOf('c')).toContain(
      'give a a state directory, then run `bellwether voters add b c`',
    );
  });
});

describe('a new node with the present voters as its list', () => {
  beforeEach(async () => {
    for (const name of ['b', 'c']) start(name);
    await world.run(1_000);
    await world.until(world.node('a').changeVoters({ add: ['b', 'c'] }), 10_000);
    const lease = await world.until(world.node('a').campaign('job'), 2_000);
    await world.until(lease.save('Monday'), 2_000);
    await world.until(lease.release(), 2_000);
  });

  async function valueAt(name: string) {
    const lease = await world.until(world.node(name).campaign('job'), 5_000);
    return world.until(lease.saved(), 2_000);
  }
  const alarmsOf = (...names: string[]) =>
    names.flatMap((name) => world.log(name).filter((line) => /foreign|mismatch|closed/.test(line)));

  it.each([{}, { stateDir: undefined }])('joins and leads: %o', async (options) => {
    start('d', { voters: ABC, ...options });
    await world.run(1_000);
    expect(await valueAt('d')).toBe('Monday');
    expect(alarmsOf('a', 'b', 'c', 'd')).toEqual([]);
  });

  it('takes the place of a voter whose disk was lost, and copies the values before it votes', async () => {
    world.kill('c');
    world.disks.delete('c');
    await world.run(3_000);
    start('c', { voters: ABC });
    await world.run(3_000);
    expect(world.disks.get('c')).toMatchObject({ founding: 'a', givenVoters: 'a,b,c' });
    world.kill('a');
    expect(await valueAt('c')).toBe('Monday');
  });

  it('joins if it has waited alone, and the cluster does not give way to it', async () => {
    for (const name of ABC) world.kill(name);
    start('d', { voters: ABC }, []);
    await world.run(5_000);
    for (const name of ABC) start(name, {}, [4, 5, 6, 7].map(addressOf));
    await world.run(5_000);
    expect(await valueAt('d')).toBe('Monday');
    expect(alarmsOf('a', 'b', 'c', 'd')).toEqual([]);
  });

  it('joins together with another one', async () => {
    for (const name of ['d', 'e']) start(name, { voters: ABC }, [4, 5, 1].map(addressOf));
    await world.run(2_000);
    expect(world.node('a').members).toHaveLength(5);
    expect(await valueAt('e')).toBe('Monday');
  });

  const LATER = [4, 5, 6, 7, 8, 9, 10].map(addressOf);
  const unready = () =>
    world.all.filter(({ node }) => !node.health().ready).map(({ label }) => label);
  const inspect = (name: string, lock: string) =>
    world.until(
      world.node(name).withLock(lock, (lease) => lease.inspectSaved()),
      10_000,
    );

  it.each(['xyzabc', 'xyabcz', 'axybzc'])(
    'joins when the machines boot in the order %s',
    async (order) => {
      for (const name of ABC) world.kill(name);
      for (const name of order) {
        const options = name === 'z' ? {} : { voters: ABC };
        start(name, { ...options, ...('xy'.includes(name) && { stateDir: undefined }) }, [
          addressOf(4),
        ]);
        await world.run(1_500);
      }
      expect(unready()).toEqual([]);
      expect(await inspect('y', 'job')).toMatchObject({ value: 'Monday', mayBeLost: false });
      expect(alarmsOf(...order.split(''))).toEqual([]);
      expect(world.disks.get('z')).toMatchObject({ founding: 'a' });
    },
  );

  it.each(['start it', 'stop all nodes before you start any again'])(
    'waits for an old node that it has only just met, and advises: %s',
    async (advice) => {
      for (const name of ABC) world.kill(name);
      for (const name of ['b', 'c']) world.disks.delete(name);
      start('b', { voters: ABC }, LATER);
      await world.run(25_000);
      world.node('b').campaign('job').catch(tolerate('ERR_CLOSED'));
      start('a', {}, LATER);
      await world.find(() => world.node('b').voters.total === 0 || null, 5_000);
      world.kill('a');
      start('c', { voters: ABC }, LATER);
      await world.run(25_000);
      const { warnings } = await world.until(world.node('c').status(), 5_000);
      expect(warnings.find(({ code }) => code === 'no-voters').advice).toContain(advice);
      expect(world.log('b').join()).toContain('no-voters');
      if (advice !== 'start it') for (const name of ['b', 'c']) world.kill(name);
      for (const name of advice === 'start it' ? 'a' : 'bc') start(name, { voters: ABC }, LATER);
      await world.run(5_000);
      expect(unready()).toEqual([]);
    },
  );

  describe('that has founded the cluster anew with another one', () => {
    beforeEach(async () => {
      for (const name of ABC) world.kill(name);
      for (const name of ['b', 'c']) {
        world.disks.delete(name);
        start(name, { voters: ABC }, LATER);
      }
      await world.run(1_000);
      await world.until(
        world.node('b').withLock('new', (lease) => lease.save('Friday')),
        5_000,
      );
    });

    it('works on, with flagged values, beside an old node whose list it cannot use', async () => {
      await inspect('b', 'job');
      start('a', { driftPpm: 30_000 }, LATER);
      await world.run(5_000);
      world.kill('a');
      expect(await inspect('b', 'job')).toMatchObject({ mayBeLost: true });
      expect(alarmsOf('b').join()).toContain('mismatch');
    });

    it.each(['runs', 'restarts'])(
      'unites with the intact voter while it %s, and flags the values of both',
      async (how) => {
        if (how === 'restarts')
          for (const name of ['b', 'c']) {
            await world.until(world.node(name).close(), 5_000);
            world.kill(name);
          }
        for (const name of how === 'runs' ? ['a'] : ABC) start(name, { voters: ABC }, LATER);
        await world.run(5_000);
        expect(unready()).toEqual([]);
        expect(await inspect('b', 'job')).toMatchObject({ value: 'Monday', mayBeLost: true });
        expect(await inspect('a', 'new')).toMatchObject({ value: 'Friday', mayBeLost: true });
        expect(world.log('b').join()).toContain('values-in-doubt');
        expect(alarmsOf(...ABC)).toEqual([]);
      },
    );

    it('elects nobody beside a leader that has not heard of the old cluster', async () => {
      const first = await world.until(world.node('c').campaign('one'), 5_000);
      world.link = (from, to) => from !== 'c' && to !== 'c';
      const { node, opened } = start('a', { voters: ABC }, LATER);
      await world.until(opened, 2_000);
      const next = node.campaign('one');
      // `leader` throws if there are two.
      expect(await world.find(() => world.leader('one') === 'a' || null, 10_000)).toBe(true);
      expect((await next).term).toBeGreaterThan(first.term);
    });

    it('stays apart after a change of voters, with flagged values and sound advice', async () => {
      start('d', {}, LATER);
      await world.run(1_000);
      await world.until(world.node('b').changeVoters({ replace: { a: 'd' } }), 10_000);
      start('a', { voters: ABC }, LATER);
      await world.run(3_000);
      expect(unready()).toEqual(['a']);
      expect(await inspect('b', 'job')).toMatchObject({ mayBeLost: true });
      for (const name of ['a', 'b']) {
        const { warnings } = await world.until(world.node(name).status(), 5_000);
        expect(warnings.map(({ code }) => code)).toContain('founded-twice');
      }
      await world.until(
        world.node('b').withLock('job', (lease) => lease.save('checked')),
        5_000,
      );
      await world.run(6_000);
      world.kill('a');
      world.disks.delete('a');
      start('a', {}, LATER);
      await world.run(2_000);
      expect(await inspect('a', 'job')).toMatchObject({ value: 'checked', mayBeLost: false });
    });
  });

  it('is refused if one name is wrong, and is told what to write', async () => {
    const { opened } = start('d', { voters: ['a', 'b', 'd'] });
    await world.run(2_000);
    await expect(opened).rejects.toThrow('Start this node with the voters a, or with a state');
  });
});

it.each([
  ['a,b,c', [true, false]],
  ['a', [false, true]],
  ['', [true, true]],
])(
  'a node that has joined under the first voters %j takes only their configuration',
  (founding, fits) => {
    const changed = { ...namedVoters(['a']), term: 7, voters: ABC };
    expect([namedVoters(ABC), changed].map((one) => fitsFounding(one, founding))).toEqual(fits);
  },
);
