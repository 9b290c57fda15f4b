import { describe, expect, it } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import type { JobErrorEvent } from '../../../src/index.ts';
import { untilAborted } from '../../../src/node/waiting.ts';
import { MODE, voters } from '../../support/machines.ts';

const DUE = new Date('2026-03-02T03:00:00Z');
const nightly = (job, options?) => (node) => void node.schedule('bills', '0 3 * * *', job, options);
const untilStopped = ({ signal }) => untilAborted(signal);
const AT_MOST_ONCE = { guarantee: 'at-most-once' };
const fail = () => Promise.reject(new Error('no'));

/** A cluster that has run `app` on each node until ten seconds after `DUE`. */
async function running(app) {
  const logged: string[] = [];
  const keep = (_, text) => void logged.push(text);
  const cluster = createTestCluster({
    voters,
    stateDir: 'state',
    now: '2026-03-02T02:59:40Z',
    logger: { ...silentLogger, warn: keep, error: keep },
    ...MODE,
  });
  cluster.nodes.forEach(app);
  await cluster.advance('30s');
  const status = () => cluster.until(cluster.nodes[0]!.status());
  const lastRun = async () =>
    (await status()).warnings.find(({ code }) => code === 'run-not-done')!;
  return { cluster, logged, status, lastRun };
}

it('under at-most-once, a run that returns after it was told to stop is reported everywhere', async () => {
  const { cluster, logged, status, lastRun } = await running(
    nightly((run) => run.manual || untilStopped(run), AT_MOST_ONCE),
  );
  await cluster.until(cluster.node(await cluster.leader('bills')).close());
  await cluster.advance('20s');
  const node = cluster.nodes[0]!;
  const stopped = { outcome: 'done', reason: 'stopped' };
  const doubt = expect.stringContaining('may be incomplete: it was told to stop');
  const { entries } = await cluster.until(node.history());
  expect(entries.filter(({ kind }) => kind === 'run')).toMatchObject([{ ...stopped, text: doubt }]);
  expect(await status()).toMatchObject({
    schedules: [{ last: stopped, running: null }],
    jobs: { failed: 1 },
  });
  expect(await lastRun()).toMatchObject({
    message: doubt,
    advice: expect.stringMatching(/^first check.*run --due/),
  });

  await cluster.until(node.runSchedule('bills', { due: DUE }));
  await cluster.advance('5s');
  expect((await status()).jobs.failed).toBe(0);
  expect(logged.filter((line) => line.startsWith('run-cut-short'))).toEqual([doubt]);
});

describe('no rerun is advised', () => {
  const waiting = (why: string) => new RegExp(`^(?!.*schedule run).*${why}.*start no other run`);

  it('while the next leader repeats the run', async () => {
    const { cluster, lastRun } = await running(nightly(untilStopped));
    cluster.kill(await cluster.leader('bills'));
    await cluster.advance('20s');
    expect((await lastRun()).advice).toMatch(waiting('attempt 2 is in progress'));
  });

  it('until the last retry has failed', async () => {
    const { cluster, lastRun } = await running(nightly(fail, { retries: 5 }));
    expect((await lastRun()).advice).toMatch(waiting('attempt 5 follows'));
    await cluster.advance('1min');
    expect((await lastRun()).advice).toContain('schedule run --due');
  });

  it.each([{ due: DUE }, {}])('once somebody has asked for a run with %j', async (options) => {
    const { cluster, lastRun } = await running(
      nightly((run) => (run.manual ? untilStopped(run) : fail())),
    );
    await cluster.until(cluster.node('a').runSchedule('bills', options));
    await cluster.advance('5s');
    expect((await lastRun()).advice).toMatch(waiting('in progress'));
  });

  it('while a rerun waits behind the run of a later time', async () => {
    const job = (run) => (run.due > DUE ? untilStopped(run) : fail());
    const { cluster, lastRun } = await running(
      (node) => void node.schedule('bills', '* * * * *', job),
    );
    await cluster.advance('1min');
    expect((await lastRun()).advice).toContain('schedule run --due');
    await cluster.until(cluster.node('a').runSchedule('bills', { due: DUE }));
    expect((await lastRun()).advice).toMatch(waiting('a requested run is waiting'));
  });
});

it.each([
  { isCordoned: true, isKilled: true },
  { isCordoned: true, isKilled: false },
  { isCordoned: false, isKilled: false },
])('the advice is to wait for a voter that reboots with %j', async ({ isCordoned, isKilled }) => {
  const { cluster, logged, status } = await running(() => {});
  if (isCordoned) await cluster.until(cluster.node('c').cordon({ reason: 'reboot' }));
  await cluster.advance('2s');
  if (isKilled) cluster.kill('c');
  else await cluster.until(cluster.node('c').close());
  await cluster.advance('1min');
  for (const said of [JSON.stringify((await status()).warnings), logged.join()]) {
    expect(said).toContain('wait if it is rebooting');
    expect(said).not.toContain('replace');
  }
});

it.each(['retry', 'resign', 'throw'])(
  'job-error has what each kind of job threw, with onError %s',
  async (onError) => {
    const thrown = { message: 'no', cause: new Error('GET /?token=abc') };
    const events: JobErrorEvent[] = [];
    let throws = 0;
    const job = () => {
      throws += 1;
      return Promise.reject(thrown);
    };
    const { logged, status } = await running((node) => {
      node.on('job-error', (event) => events.push(event));
      void Promise.allSettled([
        node.lead('worker', job, { onError }),
        node.schedule('bills', '0 3 * * *', job, { onError }),
        node.distribute('meters', ['m1'], job, { onError }),
        node.withLock('lock', fail),
      ]);
    });
    expect(events.map(({ error }) => error === thrown)).toEqual(Array(throws).fill(true));
    expect(Object.fromEntries(events.map(({ election, due }) => [election, due]))).toEqual({
      worker: null,
      bills: DUE,
      'meters/m1': null,
    });
    for (const said of [events[0]!.message, logged.join(), JSON.stringify(await status())]) {
      expect(said).toContain('no: GET /?token=***');
      expect(said).not.toContain('=abc');
    }
  },
);

it.each([
  ['never looks', () => {}, undefined],
  ['reads its due time', ({ due, term }) => [due, term], undefined],
  ['reads its signal late', (run) => run.signal.aborted, 'stopped'],
  ['copies its argument', (run) => ({ ...run }), undefined],
  ['wraps its signal', (run) => (run.signal = AbortSignal.any([run.signal])), 'stopped'],
  ['catches assertHeld', (run) => expect(run.assertHeld).toThrow('not held'), 'stopped'],
  ['catches verify', (run) => expect(run.verify()).rejects.toThrow('not held'), 'stopped'],
])(
  'a drained run is in doubt only if it could know of the stop: it %s',
  async (_, last, reason) => {
    let finish;
    const { cluster, status } = await running(
      nightly((run) => new Promise((done) => (finish = done)).then(() => last(run)), AT_MOST_ONCE),
    );
    const closed = cluster.node(await cluster.leader('bills')).close();
    await cluster.advance('6s');
    finish();
    await cluster.until(closed);
    await cluster.advance('5s');
    const { schedules, summary } = await status();
    expect([schedules[0]!.last!.outcome, schedules[0]!.last!.reason]).toEqual(['done', reason]);
    expect(summary.includes('may be incomplete')).toBe(reason !== undefined);
    expect(summary).not.toContain('did not succeed');
  },
);
