import { expect, it } from 'vitest';
import { IDLE_TAG } from '../../../src/common/tags/reserved-tags.ts';
import { JobCluster, aborted, startCluster } from '../jobs/cluster.ts';

const work = ({ signal }) => aborted(signal);
async function reported(cluster, wanted) {
  const { warnings } = await cluster.until(cluster.node('c').status(), 5_000);
  return warnings.filter(({ code }) => code === wanted).map(({ message }) => message);
}

it('a worker is reported for as long as none of its nodes is healthy', async () => {
  const healthy = new Set();
  const cluster = await startCluster(
    (node) =>
      node.name !== 'c' && node.lead('mail', work, { isHealthy: () => healthy.has(node.name) }),
  );
  await cluster.run(15_000);
  expect(await reported(cluster, 'no-healthy-leader')).toEqual([
    "nobody leads 'mail', and its health check fails on a and b",
  ]);
  healthy.add('b');
  await cluster.run(2_000);
  expect(cluster.leader('mail')).toBe('b');
  expect(await reported(cluster, 'no-healthy-leader')).toEqual([]);
  await cluster.run(30_000);
  expect(cluster.warned('no-healthy-leader')).toHaveLength(2);
  cluster.kill('b');
  await cluster.run(15_000);
  expect(await reported(cluster, 'no-healthy-leader')).toEqual([expect.stringMatching(/on a$/)]);
});

it('an agent that leads without a program is reported only while a real job waits', async () => {
  const cluster = await startCluster();
  for (const name of ['a', 'c']) {
    void cluster.node(name).lead('mail', work);
    const { driver } = cluster.machine(name).local;
    driver.changeTags((tags) => void (tags.hints = { [IDLE_TAG]: 'mail' }));
    await cluster.run(2_000);
  }
  expect(await reported(cluster, 'idle-leader')).toEqual([]);
  const stop = new AbortController();
  void cluster.node('b').lead('mail', work, { signal: stop.signal });
  await cluster.run(2_000);
  expect(await reported(cluster, 'idle-leader')).toEqual([
    expect.stringContaining('agent a leads'),
  ]);
  stop.abort();
  await cluster.run(2_000);
  expect(await reported(cluster, 'idle-leader')).toEqual([]);
});

it('the first voter of a cluster counts itself among those that are starting', async () => {
  const cluster = new JobCluster();
  const node = cluster.boot('a', { stateDir: 'state' });
  await cluster.run(10_000);
  const { summary } = await cluster.until(node.status(), 5_000);
  expect(summary).toBe('no quorum: 0 of 3 voters can vote, 2 needed; 1 is starting: a');
});
