import { describe, expect, it } from 'vitest';
import { restMsOf } from '../../../src/api/jobs/schedule/repetitions.ts';
import { decodeRecord, encodeRecord } from '../../../src/api/jobs/schedule/schedule-record.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { pause } from '../../../src/node/waiting.ts';
import { aborted, startCluster } from './cluster.ts';

const NIGHTLY = '10 0 0 * * *';

/** Cuts off the node of a run, `times` times. @returns The outcomes of the run. */
async function afterCuts(times, cursorOf, cron = NIGHTLY) {
  let [attempts, running] = [0, null];
  const job = (node) => async (run) => {
    if (run.attempt === 1 && attempts > 0) return;
    if ((attempts += 1) > times) return;
    await run.save(cursorOf(run.attempt));
    running = node.name;
    await aborted(run.signal);
  };
  const cluster = await startCluster((node) => node.schedule('job', cron, job(node)));
  for (let cut = 0; cut < times; cut += 1) {
    if ((await cluster.find(() => running, 20_000)) === null) break;
    await cluster.run(200);
    cluster.isolate(running);
    running = null;
    await cluster.run(2_500);
    cluster.heal();
  }
  await cluster.run(15_000);
  return cluster;
}

const endOf = (cluster) => {
  const { attempt, outcome, reason } = cluster.runEvents.find((e) => e.outcome !== 'interrupted');
  return [attempt, reason ?? outcome];
};

describe('a run that keeps losing its node', () => {
  it('never waits, and is never given up, while it saves new values', async () => {
    const cluster = await afterCuts(8, String);
    expect(endOf(cluster)).toEqual([9, 'done']);
    expect(cluster.warned('run-interrupted')).toEqual([]);
  });

  it('is given up after six attempts if it only saves the same value again', async () => {
    expect(endOf(await afterCuts(7, () => 'the same'))).toEqual([6, 'given-up']);
  });

  it('is replaced by the next due time while it waits', async () => {
    const cluster = await afterCuts(4, () => 'the same', '*/5 * * * * *');
    expect(endOf(cluster)).toEqual([4, 'superseded']);
    expect(cluster.warned('run-interrupted')).toHaveLength(1);
  });
});

it('a run that crashes its process takes no long neighbour with it', async () => {
  const cluster = await startCluster();
  cluster.program = (node) => {
    // These timers end with their process.
    const sleep = (ms) => pause(internalsOf(node).backend, ms);
    const crash = () => sleep(6_000).then(() => cluster.restart('a'));
    void node.schedule('import', NIGHTLY, () => crash().then(() => new Promise(() => {})));
    void node.schedule('invoices', NIGHTLY, () => sleep(10_000));
  };
  cluster.program(cluster.node('a'));
  await cluster.run(120_000);
  const ends = cluster.runEvents.filter(({ outcome }) => outcome !== 'interrupted');
  expect(Object.fromEntries(ends.map((e) => [e.election, e.reason ?? e.outcome]))).toEqual({
    import: 'given-up',
    invoices: 'done',
  });
});

it('runs that were interrupted together wait for different times', () => {
  const open = { dueMs: 0, attempts: 5, crashes: 0, isSilent: false };
  const waitsMs = ['import', 'invoices', 'backup'].map((name) => restMsOf(open, name));
  expect(new Set(waitsMs).size).toBe(3);
  expect(waitsMs.filter((ms) => ms < 2_000 || ms >= 4_000)).toEqual([]);
});

it.each([
  [2, 2],
  [3, 2],
  [5, 2],
  [6, 3],
])('of %i crashes, a leader of the previous release reads %i', (crashes, seen) => {
  const open = { dueMs: 1_000, attempts: 9, crashes, isSilent: true, forgiven: 2 };
  const record = { hash: 'ab', upToMs: 1_000, formerMs: null, open, last: null, successMs: null };
  expect(JSON.parse(encodeRecord(record))[4][2]).toBe(seen);
  expect(decodeRecord(encodeRecord(record))).toEqual(record);
});
