import { expect, it } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { printWarnings } from '../../../src/startup/print-warnings.ts';

/** The first run of a schedule blocks its event loop for this long. */
async function blockedFor(time: string) {
  const cluster = createTestCluster({ voters: ['a', 'b', 'c'], now: '2027-01-01T00:00:50Z' });
  const [runs, overdue, printed] = [[], [], []];
  for (const node of cluster.nodes) {
    node.on('warning', ({ code }) => code === 'schedule-overdue' && overdue.push(node.name));
    printWarnings(node, (line) => printed.push(`${node.name} ${line}`));
    void node.schedule('report', '* * * * *', async ({ due, signal }) => {
      if (runs.push(due.getUTCMinutes()) > 1) return;
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
    });
  }
  await cluster.advance('12s');
  const leader = await cluster.leader('report');
  const standbys = ['a', 'b', 'c'].filter((name) => name !== leader);
  expect(runs).toEqual([1]);
  cluster.block(leader, time);
  return { cluster, runs, overdue, printed, leader, standbys };
}

it.each(['0s', '1s', '30s'])(
  'a cancellation %s into an endless loop fails, with advice that works',
  async (after) => {
    const { cluster, runs, leader, standbys } = await blockedFor('1h');
    await cluster.advance(after);
    await expect(
      cluster.until(cluster.node(standbys[0]).cancelRun('report')),
    ).rejects.toMatchObject({
      code: 'ERR_TIMEOUT',
      message: expect.stringMatching(`${leader} does not answer.*blocked.*kill that process`),
    });
    cluster.kill(leader);
    await cluster.advance('65s');
    expect(runs).toEqual([1, 2]);
  },
);

it('a cancellation waits for a short block', async () => {
  const { cluster, overdue, standbys } = await blockedFor('6s');
  await cluster.advance('3s');
  expect(await cluster.until(cluster.node(standbys[0]).cancelRun('report'))).toBe(true);
  await cluster.advance('3m');
  expect(overdue).toEqual([]);
});

it('the standbys warn once the next run is due', async () => {
  const { cluster, overdue, printed, standbys } = await blockedFor('1h');
  await cluster.advance('50s');
  expect(overdue).toEqual([]);
  await cluster.advance('15s');
  expect(new Set(overdue)).toEqual(new Set(standbys));
  await cluster.advance('1m');
  expect(printed).toContainEqual(expect.stringMatching(`^${standbys[0]} .*schedule-overdue`));
});
