import { expect, it } from 'vitest';
import { createTestCluster } from '../../sim/testing/index.ts';

it.each([
  [{ maxBlockMs: 60_000 }, [1]],
  [{}, [1]],
  [{ maxBlockMs: false }, [1, 2, 3, 4, 5, 6]],
])(
  'with %j, a scheduled job that blocks for 10 s has the attempts %j',
  async (options, expected) => {
    const cluster = createTestCluster({
      voters: ['a', 'b', 'c'],
      now: '2026-03-01T02:59:50Z',
      ...options,
    });
    const attempts: number[] = [];
    for (const node of cluster.nodes)
      void node.schedule('job', '0 3 * * *', async ({ attempt }) => {
        attempts.push(attempt);
        cluster.block(node.name, '10s');
        await cluster.advance('10s');
      });
    await cluster.advance('40s');
    expect(attempts).toEqual(expected);
    await cluster.close();
  },
);
