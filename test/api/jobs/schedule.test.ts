import { describe, expect, it } from 'vitest';
import type { Run, ScheduleOptions } from '../../../src/api/jobs/schedule/schedule.ts';
import { voters } from '../../support/machines.ts';
import { stateOf } from '../../support/promises.ts';
import { EPOCH_MS, type JobCluster, aborted, startCluster } from './cluster.ts';
import { localOf } from '../../support/local-node.ts';

const TEN_SECONDS = '*/10 * * * * *';
const HOUR = 3_600_000;
const YEAR = 365 * 24 * HOUR;
const never = () => new Promise<void>(() => {});
const secondsOf = (date: Date) => (date.getTime() - EPOCH_MS) / 1_000;

interface Begun {
  readonly node: string;
  /** Seconds after the start of the cluster. */
  readonly due: number;
  readonly attempt: number;
  readonly lateMs: number;
}

/** Three nodes that run the schedule 'job'. */
async function scheduled(
  work: (run: Run, cluster: JobCluster, node: string) => unknown = () => {},
  options: ScheduleOptions = {},
  first = TEN_SECONDS,
) {
  const begun: Begun[] = [];
  const config = { cron: first };
  const cluster: JobCluster = await startCluster(
    (node) =>
      node.schedule(
        'job',
        config.cron,
        (run) => {
          const { due, attempt } = run;
          const lateMs = cluster.nowMs - due.getTime();
          begun.push({ node: node.name, due: secondsOf(due), attempt, lateMs });
          return work(run, cluster, node.name);
        },
        options,
      ),
    { stateDir: 'state', drainTimeoutMs: 3_000 },
  );
  return {
    cluster,
    config,
    begun,
    /** `due` or `due#attempt` of each run that began. */
    runs: () => begun.map(({ due, attempt }) => (attempt === 1 ? due : `${due}#${attempt}`)),
    outcomes: () =>
      cluster.runEvents.map(({ due, outcome, reason }) =>
        [secondsOf(due), outcome, reason ?? []].flat().join(' '),
      ),
    leader: () => cluster.leader('job')!,
    moveClocks: (ms: number, names: readonly string[] = voters) =>
      names.forEach((name) => cluster.machine(name).moveWallClock(ms)),
  };
}

describe('a schedule', () => {
  it('is not at work for `onOverrun` while it only waits for a save without a quorum', async () => {
    const { cluster, leader } = await scheduled(async ({ signal }, machines) => {
      await aborted(signal);
      await machines.sleep(50);
      throw signal.reason;
    });
    await cluster.runUntil(11);
    const local = localOf(cluster.node(leader()));
    const term = local.termOf('job');
    let isLost = false;
    local.events.on('lost', () => (isLost = true));
    cluster.isolate(local.name);
    await cluster.find(() => isLost || null, 3_000);
    expect(local.isRunning('job', term)).toBe(true);
    await cluster.run(100);
    expect([local.termOf('job'), local.isRunning('job', term)]).toEqual([term, false]);
  });

  it(
    'runs each due time once and on time, and none from before its start',
    { tags: 'slow' },
    async () => {
      const { cluster, begun, runs, outcomes, leader } = await scheduled();
      await cluster.runUntil(35);
      expect(runs()).toEqual([10, 20, 30]);
      expect(begun.filter(({ lateMs }) => lateMs < 0 || lateMs > 10)).toEqual([]);
      expect(outcomes()).toEqual(['10 done', '20 done', '30 done']);
      expect(cluster.warnings).toEqual([]);
      expect(cluster.lines).toContain(`${leader()} ran 'job', due at 2026-01-01T00:00:30.000Z`);
    },
  );

  it('says when it last ran and runs next, also on the next leader', async () => {
    const { cluster, leader } = await scheduled();
    await cluster.runUntil(12);
    cluster.kill(leader());
    await cluster.runUntil(16);
    const node = cluster.node(leader());
    expect(node.explain('job').join(' ')).toContain(
      'The last run was due at 2026-01-01T00:00:10.000Z, and was done. The next run is due at 2026-01-01T00:00:20.000Z.',
    );
    expect(node.schedules).toMatchObject([{ name: 'job', isLeader: true, running: null }]);
    expect(secondsOf(node.schedules[0]!.lastSuccess!)).toBeCloseTo(10, 1);
  });

  it('is overdue on a node that knows no leader', async () => {
    const { cluster, leader } = await scheduled();
    const follower = voters.find((name) => name !== leader())!;
    const next = () => secondsOf(cluster.node(follower).schedules[0]!.next!);
    await cluster.runUntil(12);
    expect(next()).toBe(20);
    for (const name of voters) if (name !== follower) cluster.kill(name);
    await cluster.runUntil(45);
    expect(next()).toBe(20);
  });

  it('gives the job no means to release the lease', async () => {
    let keys: string[] = [];
    const { cluster } = await scheduled((run) => (keys = Object.keys(run).sort()));
    await cluster.runUntil(11);
    expect(keys.join(' ')).toBe(
      'assertHeld attempt deleteSaved due exclusive inspectSaved manual name save saved signal term token verify',
    );
  });

  it('runs only the latest time that passed during a long run, and never two at once', async () => {
    const { cluster, begun, runs, outcomes } = await scheduled(({ due }) =>
      secondsOf(due) === 10 ? cluster.sleep(33_000) : null,
    );
    await cluster.runUntil(55);
    expect(runs()).toEqual([10, 40, 50]);
    expect(begun[1]!.lateMs).toBeCloseTo(3_000, -2);
    expect(outcomes().slice(1, 3)).toEqual(['20 skipped superseded', '30 skipped superseded']);
  });

  it.each([
    [{}, [10, 30, 40], []],
    [{ maxLateMs: 2_000 }, [10, 40], ['too-late']],
  ])('makes up for the latest time after an outage, with %j', async (options, dues, reasons) => {
    const { cluster, runs } = await scheduled(undefined, options);
    await cluster.runUntil(12);
    for (const name of voters) cluster.kill(name);
    await cluster.runUntil(32);
    for (const name of voters) cluster.boot(name);
    await cluster.runUntil(45);
    expect(runs()).toEqual(dues);
    expect(cluster.warned('run-skipped').map(({ reason }) => reason)).toEqual(reasons);
    expect(cluster.warned('record-doubtful')).toEqual([]);
  });

  it('begins no run whose save took until after maxLateMs', async () => {
    const { cluster, runs, outcomes, leader } = await scheduled(undefined, { maxLateMs: 200 });
    await cluster.runUntil(9.99);
    cluster.isolate(leader());
    await cluster.runUntil(10.3);
    cluster.heal();
    await cluster.runUntil(21);
    expect(runs()).toEqual([20]);
    expect(outcomes()).toEqual(['10 skipped too-late', '20 done']);
  });

  it('warns of a job that throws, and does not run that time again', async () => {
    const { cluster, runs, outcomes } = await scheduled(() => Promise.reject(new Error('no luck')));
    await cluster.runUntil(25);
    expect(runs()).toEqual([10, 20]);
    expect(outcomes()).toEqual(['10 failed', '20 failed']);
    expect(cluster.warned('job-failed')[0]).toMatchObject({ election: 'job', message: 'no luck' });
    expect(cluster.lines.join('\n')).toContain('is not repeated');
  });

  it('starts anew, with a warning, when voters without state directories were all down', async () => {
    const cluster = await startCluster((node) => node.schedule('job', TEN_SECONDS, () => {}));
    await cluster.runUntil(12);
    for (const name of voters) cluster.kill(name);
    await cluster.runUntil(22);
    cluster.warnings.length = 0;
    for (const name of voters) cluster.boot(name);
    await cluster.runUntil(35);
    expect(cluster.runEvents.map(({ due }) => secondsOf(due))).toEqual([10, 30]);
    expect(cluster.warned('record-doubtful')).toMatchObject([{ election: 'job' }]);
  });

  it('starts anew, with a warning, if its name holds the text of another job', async () => {
    const cluster = await startCluster();
    const a = cluster.node('a');
    await cluster.until(
      a.withLock('job', (lease) => lease.save('offset 12')),
      1_000,
    );
    void a.schedule('job', TEN_SECONDS, () => {});
    await cluster.runUntil(11);
    expect(cluster.warned('record-replaced')).toHaveLength(1);
    expect(cluster.runEvents).toMatchObject([{ outcome: 'done' }]);
  });

  it('ends with its signal once the job has ended, and can then begin again', async () => {
    const cluster = await startCluster();
    const [a, stop] = [cluster.node('a'), new AbortController()];
    const job = ({ signal }: Run) => aborted(signal).then(() => cluster.sleep(500));
    const ended = a.schedule('job', TEN_SECONDS, job, { signal: stop.signal });
    await expect(a.schedule('job', TEN_SECONDS, job)).rejects.toMatchObject({ code: 'ERR_BUSY' });
    await cluster.runUntil(11);
    expect(a.schedules[0]!.running).toEqual({ due: new Date(EPOCH_MS + 10_000), attempt: 1 });
    stop.abort();
    await cluster.run(400);
    expect(await stateOf(ended)).toBe('pending');
    await cluster.run(200);
    expect(await stateOf(ended)).toBe('resolved');
    expect(a.schedules).toEqual([]);
    expect(await stateOf(a.schedule('job', TEN_SECONDS, job))).toBe('pending');
  });

  it.each([
    [['job', '0 0 30 2 *', never], 'never due'],
    [['job', '61 * * * *', never], 'minute cannot be "61"'],
    [['job', 5, never], 'cron must be a string'],
    [['job', '@daily'], 'job must be a function'],
    [['a job', '@daily', never], 'without spaces'],
    [['job', '@daily', never, { timeZone: 'Mars/Olympus' }], 'IANA'],
    [['job', '@daily', never, { timezone: 'Europe/Berlin' }], 'did you mean timeZone'],
    [['job', '@daily', never, { guarantee: 'once' }], 'guarantee must be one of'],
    [['job', '@daily', never, { maxLateMs: -1 }], 'maxLateMs'],
  ])('with %j is refused, also by a node that may not lead', async (args, cause) => {
    const cluster = await startCluster();
    const observer = cluster.boot('d', { role: 'observer' });
    await cluster.run(100);
    for (const node of [cluster.node('a'), observer])
      await expect(node.schedule(...(args as Parameters<typeof node.schedule>))).rejects.toEqual(
        expect.objectContaining({ code: 'ERR_OPTIONS', message: expect.stringContaining(cause) }),
      );
  });
});

describe('a run that is interrupted', () => {
  const hangsFirst = ({ due, attempt }: Run) =>
    secondsOf(due) === 10 && attempt === 1 ? never() : null;

  it('is repeated by the next leader before any later time', async () => {
    const { cluster, runs, outcomes, leader } = await scheduled(hangsFirst);
    await cluster.runUntil(19.5);
    cluster.kill(leader());
    await cluster.runUntil(25);
    expect(runs()).toEqual([10, '10#2', 20]);
    expect(outcomes()).toEqual(['10 interrupted', '10 done', '20 done']);
  });

  it('is dropped with a warning under at-most-once', async () => {
    const { cluster, runs, outcomes, leader } = await scheduled(hangsFirst, {
      guarantee: 'at-most-once',
    });
    await cluster.runUntil(11);
    cluster.kill(leader());
    await cluster.runUntil(25);
    expect(runs()).toEqual([10, 20]);
    expect(outcomes()).toEqual(['10 interrupted', '10 skipped at-most-once', '20 done']);
    expect(cluster.warned('run-skipped')).toHaveLength(1);
  });

  it('is not repeated later than maxLateMs', async () => {
    const { cluster, runs, leader } = await scheduled(hangsFirst, { maxLateMs: 1_000 });
    await cluster.runUntil(11);
    cluster.kill(leader());
    await cluster.runUntil(25);
    expect(runs()).toEqual([10, 20]);
  });

  it.each([
    ['returns', [10, '10#2', 20], ['10 interrupted', '10 done', '20 done']],
    ['throws', [10, '10#2', 20], ['10 interrupted', '10 done', '20 done']],
  ])('by a shutdown, and whose job then %s', async (how, expectedRuns, expectedOutcomes) => {
    const { cluster, runs, outcomes, leader } = await scheduled(async (run) => {
      if (hangsFirst(run) === null) return;
      await aborted(run.signal);
      if (how === 'throws') run.signal.throwIfAborted();
    });
    await cluster.runUntil(11);
    void cluster.node(leader()).close();
    await cluster.runUntil(25);
    expect(runs()).toEqual(expectedRuns);
    expect(outcomes()).toEqual(expectedOutcomes);
    expect(cluster.warned('job-failed')).toEqual([]);
  });

  const SIX_ATTEMPTS = [20, '20#2', '20#3', '20#4', '20#5', '20#6', 80];

  it('is given up after it has crashed its node six times', async () => {
    const { cluster, runs, outcomes } = await scheduled(
      ({ due }, _, node) => (secondsOf(due) === 20 ? cluster.restart(node).then(never) : null),
      {},
      '20 * * * * *',
    );
    await cluster.runUntil(85);
    expect(runs()).toEqual(SIX_ATTEMPTS);
    expect(outcomes().slice(-2)).toEqual(['20 skipped given-up', '80 done']);
  });

  it('is given up after six blocks past the lease, and the warning names maxBlockMs', async () => {
    const { cluster, runs } = await scheduled(
      async ({ due }, _, node) => {
        if (secondsOf(due) !== 20) return;
        cluster.pause(node);
        await cluster.sleep(3_000);
        cluster.resume(node);
      },
      {},
      '20 * * * * *',
    );
    await cluster.runUntil(85);
    expect(runs()).toEqual(SIX_ATTEMPTS);
    expect(cluster.lines.filter((line) => line.startsWith('run-skipped'))).toEqual([
      expect.stringContaining('maxBlockMs'),
    ]);
  });

  it('by clean shutdowns is never given up, even if its job ignores the signal', async () => {
    const { cluster, runs, leader } = await scheduled(
      ({ attempt }) => (attempt < 6 ? never() : null),
      {},
      '10 0 * * * *',
    );
    await cluster.runUntil(11);
    for (let i = 0; i < 5; i += 1) {
      const name = leader();
      await cluster.until(cluster.node(name).close({ timeoutMs: 1_000 }), 10_000);
      await cluster.restart(name);
      await cluster.run(7_000);
    }
    expect(runs().at(-1)).toBe('10#6');
    expect(cluster.warned('run-skipped')).toEqual([]);
  });
});

describe('another expression', () => {
  it('counts from when its node leads, and runs nothing for the past', async () => {
    const { cluster, config, runs, leader } = await scheduled(undefined, {}, '*/20 * * * * *');
    const old = leader();
    config.cron = '5-59/10 * * * * *';
    for (const name of voters.filter((one) => one !== old)) {
      await cluster.restart(name);
      await cluster.run(3_000);
    }
    await cluster.runUntil(37);
    void cluster.node(old).close();
    await cluster.runUntil(58);
    expect(runs()).toEqual([20, 45, 55]);
  });
});

describe('with wrong clocks', () => {
  it.each([
    ['leader', YEAR],
    ['leader', -YEAR],
    ['follower', YEAR],
    ['leader', 300],
  ])('of the %s by %d ms, no run is early or doubled', async (who, byMs) => {
    const { cluster, begun, runs, leader, moveClocks } = await scheduled();
    const wrong = voters.find((name) => (name === leader()) === (who === 'leader'))!;
    moveClocks(byMs, [wrong]);
    await cluster.runUntil(22);
    cluster.kill(voters.find((name) => name !== wrong && (who === 'leader' || name === leader()))!);
    await cluster.runUntil(45);
    expect(runs()).toEqual([10, 20, 30, 40]);
    expect(Math.min(...begun.map(({ lateMs }) => lateMs))).toBeGreaterThanOrEqual(0);
    const reported = new Set(cluster.warned('clock-wrong').map(({ member }) => member));
    expect([...reported]).toEqual(byMs === 300 ? [] : [wrong]);
  });

  it('a new schedule waits until a majority agrees on the time', async () => {
    const cluster = await startCluster();
    cluster.machine('a').moveWallClock(-YEAR);
    cluster.machine('b').moveWallClock(YEAR);
    await cluster.run(1_000);
    void cluster.node('c').schedule('job', TEN_SECONDS, () => {});
    await cluster.runUntil(22);
    expect(cluster.node('c').explain('job').join(' ')).toContain('No majority');
    expect(cluster.runEvents).toEqual([]);
    cluster.machine('a').moveWallClock(YEAR);
    await cluster.runUntil(35);
    const outcomes = cluster.runEvents.map(({ due, outcome }) => `${secondsOf(due)} ${outcome}`);
    expect(outcomes).toEqual(['10 skipped', '20 done', '30 done']);
  });

  it('that were all a year ahead, runs go on when they are right again', async () => {
    const { cluster, runs, moveClocks } = await scheduled();
    await cluster.runUntil(12);
    moveClocks(YEAR);
    await cluster.runUntil(15);
    moveClocks(-YEAR);
    await cluster.runUntil(35);
    expect(runs()).toEqual([10, YEAR / 1_000 + 10, 20, 30]);
    expect(cluster.warned('clock-wrong')).toContainEqual(
      expect.objectContaining({ election: 'job' }),
    );
  });

  it('that were all just over an hour ahead, the following hour is not lost', async () => {
    const { cluster, runs, moveClocks } = await scheduled();
    await cluster.runUntil(12);
    moveClocks(HOUR + 20_000);
    await cluster.runUntil(15);
    moveClocks(-HOUR - 20_000);
    await cluster.runUntil(55);
    expect(runs().slice(2)).toEqual([20, 30, 40, 50]);
  });

  it('that were all a year behind, no real due time runs twice', async () => {
    const { cluster, runs, moveClocks } = await scheduled(undefined, {}, '10 * * * * *');
    await cluster.runUntil(12);
    moveClocks(-YEAR);
    await cluster.runUntil(20);
    moveClocks(YEAR);
    await cluster.runUntil(75);
    expect(runs()).toEqual([10, 70]);
  });
});
