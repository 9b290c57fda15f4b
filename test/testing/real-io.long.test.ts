import { setTimeout as query } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createTestCluster } from '../../sim/testing/index.ts';

async function firstRun(job, advanceTimers?) {
  const lines = [];
  const keep = (_, text) => void lines.push(text);
  const logger = { debug() {}, info() {}, warn: keep, error: keep };
  const options = { voters: ['a'], now: '2027-01-01T02:00:00Z', logger, advanceTimers };
  await using cluster = createTestCluster(options);
  const [node] = cluster.nodes;
  const ended = new Promise((resolve) => node.on('run', resolve));
  void node.schedule('report', '0 3 * * *', job, { timeZone: 'UTC', timeoutMs: 30_000 });
  await cluster.fastForward('2h');
  return { run: await ended, log: lines.join('\n') };
}

it('the timeout of a run that waits for real I/O names a remedy that works', async () => {
  const { run, log } = await firstRun(({ signal }) => query(3_600_000, null, { signal }));
  expect(run).toMatchObject({ outcome: 'failed', reason: 'timeout' });
  const remedy = (ms) => new Promise((go) => setTimeout(go, ms));
  expect(log).toMatch(/outruns real I\/O/);
  expect(log).toContain('advanceTimers: (ms) => new Promise((go) => setTimeout(go, ms))');
  expect((await firstRun(() => query(300), remedy)).run).toMatchObject({ outcome: 'done' });
});
