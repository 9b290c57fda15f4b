import { describe, expect, it } from 'vitest';
import { aborted, startCluster } from './cluster.ts';

/** A nightly run that is due ten seconds after the start. */
async function nightly(work, options = {}) {
  const begun = [];
  const cluster = await startCluster(
    (node) =>
      node.schedule(
        'job',
        '10 0 0 * * *',
        (run) => {
          begun.push({ node: node.name, atMs: cluster.nowMs });
          return work(run, cluster);
        },
        options,
      ),
    { stateDir: 'state' },
  );
  await cluster.runUntil(12);
  const redeploy = async () => {
    const { node } = begun.at(-1);
    await cluster.until(cluster.node(node).close(), 11_000);
    const stoppedMs = cluster.nowMs;
    await cluster.restart(node);
    return stoppedMs;
  };
  const outcomes = () => cluster.runEvents.map(({ outcome, reason }) => reason ?? outcome);
  return { cluster, begun, redeploy, outcomes };
}

describe('a run that returns after it was told to stop', () => {
  const untilStopped = ({ signal, attempt }) => (attempt === 1 ? aborted(signal) : undefined);

  it('is repeated, without a warning', async () => {
    const { cluster, redeploy, outcomes } = await nightly(untilStopped);
    await redeploy();
    await cluster.run(5_000);
    expect(outcomes()).toEqual(['interrupted', 'done']);
    expect(cluster.warnings).toEqual([]);
  });

  it('is only reported under at-most-once', async () => {
    const { cluster, redeploy, outcomes } = await nightly(untilStopped, {
      guarantee: 'at-most-once',
    });
    await redeploy();
    await cluster.run(5_000);
    expect(outcomes()).toEqual(['stopped']);
    expect(cluster.warned('run-cut-short')).toHaveLength(1);
  });

  it('has finished if it never looked at its signal', async () => {
    const { cluster, redeploy, outcomes } = await nightly((_, its) => its.sleep(5_000));
    await redeploy();
    await cluster.run(5_000);
    expect(outcomes()).toEqual(['done']);
  });
});

describe('a run that keeps being interrupted', () => {
  async function interrupted(times) {
    const run = await nightly(({ signal }) => aborted(signal));
    const waitsS = [];
    for (let i = 1; i <= times; i += 1) {
      const stoppedMs = await run.redeploy();
      await run.cluster.find(() => run.begun[i] ?? null, 600_000);
      waitsS.push(Math.floor((run.begun[i].atMs - stoppedMs) / 1_000 + 0.3));
      await run.cluster.run(3_000);
    }
    return { ...run, waitsS };
  }

  it('is repeated at once in one rolling deploy, and then waits longer each time', async () => {
    const { cluster, waitsS } = await interrupted(9);
    const { attempts, restMs } = cluster.warned('run-interrupted').at(-1) ?? {};
    expect([attempts, Math.floor(restMs / 32_000)]).toEqual([9, 1]);
    const doubled = [32, 16, 8, 4, 2, 1].map((part) => Math.floor(restMs / part / 1_000 + 0.3));
    expect(waitsS).toEqual([0, 0, 0, ...doubled]);
  });

  it('shows its next attempt in `status`, and can be cancelled', async () => {
    const { cluster, begun, redeploy } = await interrupted(9);
    await redeploy();
    await cluster.run(5_000);
    const { schedules } = await cluster.until(cluster.node('a').status(), 5_000);
    expect(schedules).toMatchObject([{ running: null, retry: { attempt: 11 } }]);
    expect(await cluster.until(cluster.node('a').cancelRun('job'), 15_000)).toBe(true);
    await cluster.run(120_000);
    expect(begun).toHaveLength(10);
  });
});
