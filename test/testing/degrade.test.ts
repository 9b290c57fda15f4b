import { afterEach, beforeEach, expect, it } from 'vitest';
import { type TestCluster, createTestCluster } from '../../sim/testing/index.ts';

let cluster: TestCluster;
beforeEach(() => void (cluster = createTestCluster({ voters: ['a', 'b', 'c'] })));
afterEach(() => cluster.close());

/** Makes `a` the leader. @returns A function that times a save, which takes one round trip. */
async function leading(): Promise<() => Promise<number>> {
  const lease = await cluster.until(cluster.node('a').campaign('job'));
  return async () => {
    const fromMs = cluster.now.getTime();
    await cluster.until(lease.save('value'));
    return cluster.now.getTime() - fromMs;
  };
}

it.each([
  [{ delay: '100ms' }, 200],
  [{ delay: 100, direction: 'out' }, 100],
  [{ delay: '100ms', direction: 'in' }, 100],
  [{ delay: '100ms', peer: 'b' }, 0], // `a` and `c` are a quorum
] as const)('%j adds %i ms to a save, until the cluster is healed', async (options, addedMs) => {
  const saveMs = await leading();
  const usualMs = await saveMs();
  cluster.degrade('a', options);
  expect(await saveMs()).toBe(usualMs + addedMs);
  cluster.heal();
  expect(await saveMs()).toBe(usualMs);
});

it('a leader outlasts some loss, but not the loss of all that it sends', async () => {
  const lease = await cluster.until(cluster.node('a').campaign('job'));
  cluster.degrade('a', { delay: '300ms', loss: '5%' });
  await cluster.advance('20s');
  expect(lease.signal.aborted).toBe(false);
  cluster.degrade('a', { loss: '100%', direction: 'out' });
  await cluster.advance('3s');
  expect(lease.signal.aborted).toBe(true);
});

it('a link stays degraded when its node restarts, and heal also reconnects', async () => {
  cluster.degrade('a', { peer: 'b', delay: '50ms' });
  cluster.kill('b');
  await cluster.restart('b');
  await cluster.advance('5s');
  cluster.disconnect('c');
  const saveMs = await leading();
  expect(await saveMs()).toBeGreaterThanOrEqual(100);
  cluster.heal();
  cluster.disconnect('b');
  expect(await saveMs()).toBeLessThan(100);
});

it.each([
  ['d', { delay: 1 }, 'name must be'],
  ['a', undefined, 'needs a delay or a loss'],
  ['a', { delayMs: 300, loss: '5%' }, 'there is no option delayMs'],
  ['a', { delay: -1 }, 'delay must be a time'],
  ['a', { delay: '2min' }, 'at most 60 s'],
  ['a', { loss: 0.05 }, "such as '5%'"],
  ['a', { loss: '101%' }, "up to '100%'"],
  ['a', { loss: '5%', peer: 'a' }, 'peer must be the name of another node'],
  ['a', { loss: '5%', direction: 'up' }, 'direction must be'],
])('refuses %s with %j', (name, options, message) => {
  expect(() => cluster.degrade(name, options as never)).toThrow(message);
});
