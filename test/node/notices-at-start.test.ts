import { describe, expect, it, vi } from 'vitest';
import { createTestCluster } from '../../sim/testing/index.ts';

describe.each([undefined, 60_000])('a greeting to a newcomer with maxBlockMs %s', (maxBlockMs) => {
  async function greeted() {
    const cluster = createTestCluster({ voters: ['a'], stateDir: '/state', maxBlockMs });
    const a = cluster.node('a');
    const report = new Promise((resolve) =>
      a.on('joined', () => resolve(a.broadcast('hello', 'v42', { to: ['b'] }))),
    );
    cluster.degrade('a', { delay: '5ms' });
    return { b: await cluster.add('b'), report: () => cluster.until(report) };
  }

  it('is heard by each listener that is added at once', async () => {
    const { b, report } = await greeted();
    const listener = vi.fn();
    b.subscribe('other', () => {});
    b.subscribe('hello', listener);
    expect(await report()).toEqual({ reached: ['b'], heard: ['b'], missed: [] });
    expect(listener.mock.calls).toEqual([[{ from: 'a', text: 'v42' }]]);
  });

  it('is confirmed as unheard if there is none', async () => {
    const { report } = await greeted();
    expect(await report()).toEqual({ reached: ['b'], heard: [], missed: [] });
  });
});
