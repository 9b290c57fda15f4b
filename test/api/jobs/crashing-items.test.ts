import { describe, expect, it } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';
import type { ClusterNode } from '../../../src/api/cluster-node.ts';
import { NOTES } from '../../../src/common/names/controls-name.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { noteException } from '../../../src/api/jobs/exceptions.ts';
import { stopRequests } from '../../../src/api/jobs/stop-requests.ts';
import { electionOf } from '../../../src/api/jobs/items.ts';
import { aborted, startCluster } from './cluster.ts';

const numbered = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, i) => `${prefix}${i}`);

/**
 * Nodes under a supervisor. A job of one of `poisons` ends its process after `crashMs`: at once, or
 * through a `handler` of exceptions or rejections that closes the node.
 */
function service({
  voters = ['a', 'b', 'c'],
  good = 11,
  poisons = ['poison'],
  crashMs = 500,
  handler = 'none',
  drainMs = 0,
}) {
  const cluster = createTestCluster({ voters, stateDir: 'state', now: 1_800_000_007_777 });
  const now = () => cluster.now.getTime();
  const seen = {
    crashes: 0,
    blamed: new Set<unknown>(),
    saved: new Set<string | null>(),
    restarting: new Set<unknown>(),
    hinted: new Set<unknown>(),
  };
  const fault = { isFixed: false };
  const running = new Map<string, { node: string; sinceMs: number }>();
  const down = new Map<string, number>();
  const items = [...numbered('tenant', good), ...poisons];
  const list = () => [...items];
  const start = (node: ClusterNode) => {
    node.on('warning', ({ code, details }) => {
      if (code === 'item-crashes') seen.blamed.add(details['item']);
      if (code !== 'member-flapping') return;
      seen.restarting.add(details['member']);
      if ('item' in details) seen.hinted.add(details['item']);
    });
    void node.distribute('tenants', list, async (item, { signal, saved }) => {
      const work = { node: node.name, sinceMs: now() };
      running.set(item, work);
      void saved().then((text) => seen.saved.add(text), Boolean);
      await aborted(signal);
      if (running.get(item) === work) running.delete(item);
      if (drainMs > 0 && !poisons.includes(item))
        await new Promise<void>((done) => internalsOf(node).backend.setTimer(drainMs, done));
    });
  };
  cluster.nodes.forEach(start);
  const kill = (name: string) => {
    cluster.kill(name);
    down.set(name, now() + 1_000);
    for (const [item, { node }] of running) if (node === name) running.delete(item);
  };
  const close = (name: string) =>
    void cluster
      .node(name)
      .close()
      .then(() => down.set(name, now() + 1_000));
  /** @returns The mean number of items that ran. */
  const run = async (forMs: number, isDone = () => false) => {
    let [sum, steps] = [0, 0];
    for (const endMs = now() + forMs; now() < endMs && !isDone(); steps += 1) {
      await cluster.advance(250);
      for (const item of fault.isFixed ? [] : poisons) {
        const work = running.get(item);
        if (work === undefined || now() < work.sinceMs + crashMs) continue;
        seen.crashes += 1;
        if (handler === 'exception') noteException(internalsOf(cluster.node(work.node)).backend);
        if (handler === 'seen rejection')
          stopRequests.set(internalsOf(cluster.node(work.node)).backend, {
            watch() {},
            hasJustCome: false,
            hasJustRejected: true,
          });
        (handler === 'none' ? kill : close)(work.node);
      }
      for (const [name, atMs] of down)
        if (atMs <= now() && down.delete(name)) void cluster.restart(name).then(start, Boolean);
      sum += running.size;
    }
    return sum / steps;
  };
  const conditions = async () => {
    const { warnings } = await cluster.until(cluster.nodes[0]!.status());
    return warnings.filter(({ code }) => code === 'item-crashes').map(({ message }) => message);
  };
  return { cluster, seen, fault, running, run, kill, close, conditions, items };
}

describe('an item that crashes its process', () => {
  it.each([
    [{}, 10],
    [{ crashMs: 0 }, 10],
    [{ crashMs: 20_000 }, 10],
    [{ voters: ['a'], poisons: ['other', 'poison'] }, 16],
    [{ poisons: ['Küche 1/2', 'other'] }, 24],
    [{ good: 60 }, 14],
    [{ handler: 'exception' }, 14],
    [{ handler: 'seen rejection', crashMs: 40_000 }, 14],
    [{ handler: 'exception', crashMs: 40_000 }, 14],
    [{ handler: 'exception', drainMs: 1_500 }, 14],
    [{ handler: 'rejection' }, 20],
    [{ handler: 'rejection', crashMs: 10_000 }, 20],
    [{ handler: 'rejection', voters: ['a'] }, 20],
  ])('is found and held back, and no other: %j', { tags: 'slow' }, async (given, mostCrashes) => {
    const { cluster, seen, running, run, conditions, items } = service(given);
    const poisons = items.filter((item) => !item.startsWith('tenant'));
    await run(900_000, () => seen.blamed.size >= poisons.length);
    expect(seen.crashes).toBeLessThanOrEqual(mostCrashes);
    const idle = () => items.filter((item) => !running.has(item));
    await run(2_000);
    await run(40_000, () => idle().join() === poisons.join());
    expect(seen.blamed).toEqual(new Set(poisons));
    expect(idle()).toEqual(poisons);
    const messages = (await conditions()).join();
    for (const item of poisons) expect(messages).toContain(`the item "${item}" of 'tenants'`);
    expect([...seen.saved].filter((text) => text !== null)).toEqual([]);
    await cluster.close();
  });

  it('is named as a suspect by a node that keeps closing, with nobody to see it', async () => {
    const { cluster, seen, run } = service({ voters: ['a'], handler: 'rejection' });
    await run(120_000, () => seen.hinted.size > 0);
    expect([...seen.restarting, ...seen.hinted, ...seen.blamed]).toEqual(['a', 'poison']);
    const { warnings } = await cluster.until(cluster.node('a').status());
    expect(warnings.map(({ message }) => message).join()).toContain(`"poison" of 'tenants' may be`);
    await cluster.close();
  });

  it.each([-48, 48])(
    'is found although the clock of a voter is off by %i hours',
    { tags: 'slow' },
    async (hours) => {
      const cluster = await startCluster(() => {}, { stateDir: 'state' });
      cluster.machine('c').moveWallClock(hours * 3_600_000);
      let isRunning = false;
      cluster.program = (node) =>
        node.distribute('tenants', ['poison'], (_, { signal }) => {
          isRunning = true;
          return aborted(signal);
        });
      // Only `a` takes items, so it wins them back before it votes again.
      for (let crashes = 0; crashes <= 10; crashes += 1) {
        isRunning = false;
        await cluster.restart('a');
        await cluster.find(() => isRunning || cluster.warned('item-crashes')[0], 60_000);
        if (!isRunning) break;
        await cluster.run(500);
      }
      expect(cluster.warned('item-crashes')).toMatchObject([{ item: 'poison' }]);
    },
  );

  it('leaves no note when it is taken off the list', async () => {
    const { cluster, seen, run, items } = service({ voters: ['a'], good: 1 });
    await run(120_000, () => seen.blamed.size > 0);
    expect([...seen.blamed]).toEqual([items.pop()]);
    await run(5_000);
    const note = electionOf(NOTES, 'crashes tenants/poison');
    expect(
      await cluster.until(cluster.node('a').withLock(note, ({ saved }) => saved())),
    ).toBeNull();
    await cluster.close();
  });

  it(
    'is tried ever less often, also across a cordon, and runs again when it is fixed',
    { tags: 'slow' },
    async () => {
      const { cluster, seen, fault, running, run, conditions } = service({});
      await run(120_000, () => seen.blamed.size > 0);
      const before = seen.crashes;
      await run(5_000);
      const holder = cluster.nodes.find((node) => node.leaseOf('tenants', { item: 'poison' }))!;
      expect(await cluster.until(holder.cordon())).toEqual({ kept: [] });
      await run(45_000);
      expect(seen.crashes).toBe(before);
      await run(360_000);
      expect(seen.crashes).toBe(before + 2); // after one and three minutes
      fault.isFixed = true;
      await run(40_000);
      expect(running.size).toBe(12);
      expect(await conditions()).toEqual([]);
      await cluster.close();
    },
  );
});

describe('no item is blamed', () => {
  it.each([
    [4_000, 7],
    [10_000, 10],
  ])(
    'if the nodes are killed in turn, every %i ms',
    { tags: 'slow' },
    async (everyMs, leastServed) => {
      const { cluster, seen, run, kill, running } = service({ poisons: [], good: 12 });
      await run(10_000);
      let served = 0;
      for (let i = 0; i < 24; i += 1) {
        kill('abc'[i % 3]!);
        served += (await run(everyMs)) / 24;
      }
      expect([...seen.blamed]).toEqual([]);
      expect([...seen.hinted]).toEqual([]);
      expect(served).toBeGreaterThan(leastServed);
      await run(120_000, () => running.size === 12);
      expect(running.size).toBe(12);
      await cluster.close();
    },
  );

  it.each([
    [4, 3_000],
    [7, 20_000],
  ])(
    'or delayed by %i deploys that stop a node every %i ms',
    { tags: 'slow' },
    async (deploys, everyMs) => {
      const { cluster, seen, run, close, running } = service({ poisons: [], good: 12 });
      await run(10_000);
      for (let i = 0; i < 3 * deploys; i += 1) {
        close('abc'[i % 3]!);
        await run(750);
        expect(running.size).toBe(12);
        await run(everyMs - 750);
      }
      expect([...seen.blamed, ...seen.restarting]).toEqual([]);
      await cluster.close();
    },
  );

  it.each([2_000, 5_000])(
    'if the nodes are closed in turn, every %i ms',
    { tags: 'slow' },
    async (everyMs) => {
      const { cluster, seen, run, close } = service({ poisons: [], good: 12 });
      for (let i = 0; i < 45; i += 1) {
        await run(everyMs);
        const name = 'abc'[i % 3]!;
        // Without a stop signal, an item that always moves to the next of them looks like the cause.
        if (everyMs > 2_000)
          stopRequests.set(internalsOf(cluster.node(name)).backend, {
            watch() {},
            hasJustCome: true,
          });
        close(name);
      }
      expect([...seen.blamed, ...seen.hinted]).toEqual([]);
      expect(seen.restarting).toEqual(new Set('abc'));
      await cluster.close();
    },
  );

  it(
    'or delayed if its node is cut off each time that it has begun',
    { tags: 'slow' },
    async () => {
      const { cluster, seen, run, running } = service({ poisons: [], good: 12 });
      await run(10_000);
      for (let i = 0; i < 12; i += 1) {
        const { node } = running.get('tenant0')!;
        cluster.disconnect(node);
        await run(3_000);
        expect(running.size).toBe(12);
        await run(10_000);
        cluster.reconnect(node);
        await run(6_000);
      }
      expect([...seen.blamed]).toEqual([]);
      await cluster.close();
    },
  );
});
