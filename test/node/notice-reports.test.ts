import { describe, expect, it, vi } from 'vitest';
import { createTestCluster } from '../../sim/testing/index.ts';
import { replicaName, replicaTags } from '../../src/common/replicas.ts';
import { replacedReplicas } from '../../src/node/replicas/replaced.ts';
import { representSibling } from '../../src/startup/multi-process/represent.ts';
import { TestMachines, voters } from '../support/machines.ts';

describe('a sender that has started alone', () => {
  async function cutOff(options = {}) {
    const world = new TestMachines();
    world.start('a', options).node.subscribe('t', () => {});
    world.link = () => false;
    const { node, opened } = world.start('b', options);
    await world.until(opened, 1_000);
    return { world, node };
  }

  it('hears itself at once, and reaches a member that it finds a moment later', async () => {
    const { world, node } = await cutOff();
    const listener = vi.fn();
    node.subscribe('t', listener);
    const report = node.broadcast('t');
    await world.run(20);
    expect(listener).toHaveBeenCalledOnce();
    world.link = () => true;
    const both = ['a', 'b'];
    expect(await world.until(report, 1_500)).toEqual({ reached: both, heard: both, missed: [] });
    expect(listener).toHaveBeenCalledOnce();
  });

  it.each([
    [undefined, []],
    [voters, ['a', 'c']],
  ])('says so until it finds the cluster, with the voters %j', async (given, missed) => {
    const { world, node } = await cutOff({ voters: given });
    const alone = { reached: ['b'], heard: [], missed, mayBeCutOff: true };
    expect(await world.until(node.broadcast('t', '', { timeoutMs: 50 }), 60)).toEqual(alone);
    expect(await world.until(node.broadcast('t'), 1_500)).toEqual(alone);
    expect(await world.until(node.broadcast('t'), 20)).toEqual(alone);
    world.link = () => true;
    await world.run(5_000);
    const joined = { reached: ['a', 'b'], heard: ['a'], missed: [] };
    expect(await world.until(node.broadcast('t'), 20)).toEqual(joined);
  });

  it('waits for the whole list if a member of the cluster finds it first', async () => {
    const world = new TestMachines();
    world.start('a', {}, undefined, ['10.0.0.3:7946']);
    world.start('b');
    await world.run(500);
    const { node, opened } = world.start('c', {}, undefined, ['10.0.0.9:7946']);
    const report = new Promise((done) => node.on('joined', () => done(node.broadcast('t'))));
    await world.until(opened, 1_000);
    const all = { reached: ['a', 'b', 'c'], heard: [], missed: [] };
    expect(await world.until(report, 5_000)).toEqual(all);
  });

  it('neither waits nor doubts if it has no seeds', async () => {
    const cluster = createTestCluster({ voters: ['a'] });
    const report = cluster.node('a').broadcast('t', '', { timeoutMs: 20 });
    expect(await cluster.until(report)).toEqual({ reached: ['a'], heard: [], missed: [] });
  });
});

describe('a failed replica', () => {
  it.each(['r2', 'r4'])('is missed until %s replaces it', { tags: 'slow' }, async (next) => {
    const cluster = createTestCluster({ minReplicas: 3 });
    const missedBy = async (name: string) => {
      await cluster.advance('15s');
      return (await cluster.until(cluster.node(name).broadcast('t'))).missed;
    };
    const [, second, third] = cluster.nodes.map(({ name }) => name);
    cluster.kill('r2');
    expect(await missedBy('r1')).toEqual([second]);
    await cluster.restart(next);
    expect([await missedBy('r1'), await missedBy(next)]).toEqual([[], []]);
    cluster.disconnect('r3');
    await cluster.restart('r5');
    expect(await missedBy('r1')).toEqual([third]);
  });

  // In the order of their starts. A star marks a failed member.
  it.each([
    ['*a@1:1 b@2:1 a@3:1', [0]],
    ['*a@1:1 b@2:1 c@1:1', [0]],
    ['*a@1:1 b@2:1 *a@1:1', [0]],
    ['*a@1:1 *a~11@1:11 b@2:1 a@3:1', [0, 1]],
    ['*a@1:1 *a~11@1:11 b@2:1 a@1:1', [0]],
    ['*a@1:1 b@2:1 c@3:1', []],
    ['*a@1:1 a@2:1 a@3:1', []],
    ['*a@1:1 a@2:1', []],
    ['*a@1:1 b@2:1 a@1:2', []],
    ['a@1:1 b@2:1 *a@3:1', []],
  ])('among %s, without word from the seeds, is replaced: %j', (text, replaced) => {
    const tags = replicaTags({ is: 'ready', application: '0000', list: '0000', ceilingMs: 1 });
    const members = text.split(' ').map((word, i) => {
      const [given, place] = word.replace('*', '').split('@') as [string, string];
      const own = given.includes('~')
        ? { name: given, tags: {} }
        : { name: replicaName(given, 1_000 * i, 0), tags };
      const state = word.startsWith('*') ? ('failed' as const) : ('alive' as const);
      return { ...own, state, address: `10.0.0.${place}`, boot: i, incarnation: 1 };
    });
    expect([...replacedReplicas(members, () => false)]).toEqual(
      replaced.map((i) => members[i]!.name),
    );
  });
});

describe("a machine's name that a sibling has taken over", () => {
  async function reloaded(tags = { load: 'low' }) {
    const world = new TestMachines();
    const office = world.start('office').node;
    const { node: till, opened } = world.start('till~7946');
    await world.until(opened, 1_000);
    till.setTags(tags);
    world.start('till', { tags: { load: 'stale' } });
    representSibling(world.machine('till').local, world.machine(till.name).local);
    await world.run(500);
    return { world, office, till };
  }

  it.each([3, 465])(
    'leads to its listeners, once and in order, beside %i bytes of tags',
    async (bytes) => {
      const { world, office, till } = await reloaded({ load: 'x'.repeat(bytes) });
      const both = ['till', till.name];
      const lists = [['till'], undefined, [till.name], both];
      for (const sender of [office, till]) {
        const texts: string[] = [];
        till.subscribe('t', ({ text }) => texts.push(text));
        const sent = Promise.all(lists.map((to, i) => sender.broadcast('t', `${i}`, { to })));
        expect(await world.until(sent, 50)).toMatchObject(
          lists.map((to) => ({ heard: to ?? both, missed: [] })),
        );
        expect(texts).toEqual(['0', '1', '2', '3']);
      }
    },
  );

  it('is not reached once the sibling has left', async () => {
    const { world, office, till } = await reloaded();
    await world.until(till.close(), 2_000);
    const sent = Promise.all([office.broadcast('t'), office.broadcast('t', '', { to: ['till'] })]);
    expect(await world.until(sent, 50)).toMatchObject([
      { reached: ['office'], missed: [] },
      { missed: ['till'] },
    ]);
  });

  it('shows its latest tags, and skips those in between', async () => {
    const { world, office, till } = await reloaded();
    const loads = [office.members[1]!.tags['load']];
    office.on('updated', ({ member }) => member.name === 'till' && loads.push(member.tags['load']));
    for (let load = 0; load < 10; load += 1) {
      till.setTags({ load: `${load}` });
      await world.run(150);
    }
    await world.run(3_000);
    till.setTags({});
    await world.run(150);
    expect(loads).toEqual(['low', '0', '9', undefined]);
  });
});

describe('notices to 20 members at a round trip of 50 ms', { tags: 'slow' }, () => {
  async function distant() {
    const cluster = createTestCluster({ voters });
    const [sender] = await Promise.all(Array.from({ length: 17 }, (_, i) => cluster.add(`n${i}`)));
    for (const node of cluster.nodes) node.subscribe('stale', () => {});
    cluster.degrade('n0', { delay: '25ms' });
    await cluster.advance('2s');
    return { cluster, send: (bytes: number) => sender!.broadcast('stale', 'x'.repeat(bytes - 5)) };
  }

  it('all reach the sender, also in a burst that its link cannot carry', async () => {
    const { cluster, send } = await distant();
    const reports = await cluster.until(
      Promise.all(Array.from({ length: 1_000 }, () => send(100))),
    );
    expect(reports.at(-1)!.missed).toHaveLength(19);
    expect(reports.filter(({ heard }) => heard.includes('n0'))).toHaveLength(1_000);
  });

  it.each([30, 900])('of %i bytes reach all at the rate that the manual gives', async (bytes) => {
    const { cluster, send } = await distant();
    const perSecond = 2_000 / (20 * (bytes + 10) * 0.05);
    const reports = Array.from({ length: 4 * perSecond }, () => send(bytes));
    for (let count = 0; count < 15 * perSecond; count += 1) {
      await cluster.advance(1_000 / perSecond);
      reports.push(send(bytes));
    }
    expect((await cluster.until(Promise.all(reports))).flatMap(({ missed }) => missed)).toEqual([]);
  });
});
