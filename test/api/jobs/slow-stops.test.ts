import { describe, expect, it } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { runControl } from '../../../src/admin/commands/control.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { stateOf } from '../../support/promises.ts';
import { aborted, startCluster } from './cluster.ts';

const never = () => new Promise<void>(() => {});

/** The job of a takes no signal, and ends when the test says so. The node b stands by. */
async function slowJob(options = {}, nodeOptions = {}) {
  const cluster = await startCluster(() => {}, { stateDir: 'state', ...nodeOptions });
  const [a, b] = [cluster.node('a'), cluster.node('b')];
  const job = { lease: null, end: () => {}, hasMoved: false };
  const work = (lease) => new Promise((end) => Object.assign(job, { lease, end }));
  const leading = a.lead('job', work, options);
  await cluster.run(3_000);
  const standBy = ({ signal }) => ((job.hasMoved = true), aborted(signal));
  void b.lead('job', standBy, { priority: options.preemptAfterMs === undefined ? 0 : 5 });
  await cluster.run(1_000);
  return { cluster, a, b, job, leading };
}

async function expectKept({ cluster, job }) {
  await cluster.run(60_000);
  expect([job.lease.signal.aborted, job.hasMoved]).toEqual([true, false]);
  expect(cluster.warnings.map(({ code }) => code)).toEqual(['slow-to-stop']);
  job.end();
  await cluster.run(200);
  expect(job.hasMoved).toBe(true);
}

async function expectReplaced({ cluster, job }, withinMs = 11_000) {
  await cluster.run(withinMs);
  expect(job.hasMoved).toBe(true);
}

describe('a job that is slow to stop keeps its lease', () => {
  it('when its node closes', async () => {
    const it = await slowJob();
    void it.a.close();
    await expectKept(it);
  });

  it('when the signal of its caller aborts', async () => {
    const stop = new AbortController();
    const it = await slowJob({ signal: stop.signal });
    stop.abort();
    await expectKept(it);
  });

  it('when its node is cordoned', async () => {
    const it = await slowJob();
    it.a.cordon().catch(() => {});
    await expectKept(it);
  });

  it.each([{ maxTenureMs: 8_000 }, { preemptAfterMs: 3_000, minTenureMs: 0 }])(
    'with %j',
    async (options) => {
      await expectKept(await slowJob(options));
    },
  );

  it('when an operator sets its value, which then fails', async () => {
    const it = await slowJob();
    const setting = internalsOf(it.a).jobs.values.replace('job', '7');
    setting.catch(() => {});
    await it.cluster.run(11_000);
    expect(await stateOf(setting)).toBe('rejected ERR_TIMEOUT');
    await expectKept(it);
  });

  it('as the holder of a lock, whose call then resolves', async () => {
    const cluster = await startCluster();
    let end;
    const first = cluster.node('a').withLock('lock', () => new Promise((done) => (end = done)));
    await cluster.run(3_000);
    const second = cluster.node('b').withLock('lock', () => 'second');
    void cluster.node('a').close();
    await cluster.run(60_000);
    expect(await stateOf(second)).toBe('pending');
    end('first');
    await cluster.run(200);
    expect([await first, await second]).toEqual(['first', 'second']);
  });

  it('as an item that moves to a new node', async () => {
    const cluster = await startCluster();
    const owners = { x: 0, y: 0 };
    let most = 0;
    const hold = async (item, { signal }) => {
      most = Math.max(most, (owners[item] += 1));
      await aborted(signal);
      await cluster.sleep(25_000);
      owners[item] -= 1;
    };
    void cluster.node('a').distribute('items', ['x', 'y'], hold);
    await cluster.run(10_000);
    void cluster.node('b').distribute('items', ['x', 'y'], hold);
    await cluster.run(60_000);
    expect(most).toBe(1);
    const leaders = ['x', 'y'].map((item) => cluster.leader(`items/${item}`));
    expect(new Set(leaders)).toEqual(new Set(['a', 'b']));
  });

  it('as a run, which is saved as done and not repeated', async () => {
    const runs = [];
    const cluster = await startCluster((node) =>
      node.schedule('report', '10 0 * * * *', async (run) => {
        runs.push(run.attempt);
        await cluster.sleep(25_000);
        await run.save('the end');
      }),
    );
    await cluster.runUntil(12);
    const leader = cluster.node(cluster.leader('report'));
    await cluster.until(leader.close(), 24_000);
    await cluster.run(40_000);
    expect(runs).toEqual([1]);
    expect(await cluster.until(cluster.running[0].node.saved('report'), 5_000)).toBe('the end');
  });

  it('and `status` names it until it has ended', async () => {
    const { cluster, a, b, job } = await slowJob();
    const slow = async () =>
      (await cluster.until(b.status(), 5_000)).warnings.filter(
        ({ code }) => code === 'slow-to-stop',
      );
    void a.close();
    await cluster.run(5_000);
    expect(await slow()).toEqual([]);
    await cluster.run(10_000);
    expect(await slow()).toMatchObject([{ message: expect.stringMatching(/'job' on a/) }]);
    job.end();
    await cluster.run(3_000);
    expect(await slow()).toEqual([]);
  });
});

it('a job that awaits the cordon of its own node is named as kept, and then moves', async () => {
  const cluster = await startCluster();
  const [a, b] = [cluster.node('a'), cluster.node('b')];
  const answers = [];
  void a.lead('job', async () => {
    await cluster.sleep(5_000);
    answers.push(await a.cordon());
  });
  await cluster.run(3_000);
  void b.lead('job', ({ signal }) => aborted(signal));
  await cluster.run(16_000);
  expect([answers, cluster.leader('job')]).toEqual([[{ kept: ['job'] }], 'b']);
});

it('the test cluster says that such a job is why nobody leads', async () => {
  const cluster = createTestCluster({ voters: ['a', 'b', 'c'] });
  for (const node of cluster.nodes) void node.lead('job', never);
  const first = await cluster.leader('job');
  void cluster.node(first).close();
  await expect(cluster.leader('job')).rejects.toThrow(`its job on ${first} is still stopping`);
  await cluster.close();
});

describe('beside such a job, close', () => {
  it('waits, as do the event `closed` and the promise of the job', async () => {
    const { cluster, a, b, job, leading } = await slowJob();
    let events = 0;
    a.on('closed', () => (events += 1));
    const closed = a.close();
    const seen = async () => [a.isClosed, events, await stateOf(leading), await stateOf(closed)];
    await cluster.run(60_000);
    expect(await seen()).toEqual([false, 0, 'pending', 'pending']);
    job.end();
    await cluster.run(500);
    expect(await seen()).toEqual([true, 1, 'resolved', 'resolved']);
    expect(b.members.find(({ name }) => name === 'a').state).toBe('left');
  });

  it('may be awaited by the job itself', async () => {
    const cluster = await startCluster();
    const a = cluster.node('a');
    void a.lead('job', () => a.close());
    await cluster.run(15_000);
    expect(internalsOf(a).backend.isClosed).toBe(true);
  });

  it('leaves the cluster at the exit of the process', async () => {
    const { cluster, a, b } = await slowJob();
    void a.close();
    await cluster.run(10_500);
    internalsOf(a).backend.releaseAtExit();
    cluster.kill('a');
    await cluster.run(15_000);
    expect(b.members.find(({ name }) => name === 'a').state).toBe('left');
    expect(cluster.leader('job')).toBe('b');
  });
});

describe('such a job loses its lease after the drain', () => {
  it('if its node is unhealthy', async () => {
    let isWell = true;
    const it = await slowJob({ isHealthy: () => isWell });
    isWell = false;
    await expectReplaced(it, 13_000);
  });

  it('if its node turns unhealthy while the job drains', async () => {
    let isWell = true;
    const it = await slowJob({ isHealthy: () => isWell, maxTenureMs: 8_000 });
    await it.cluster.run(30_000);
    expect(it.job.hasMoved).toBe(false);
    isWell = false;
    await expectReplaced(it, 5_000);
  });

  it.each(['resign', 'handover', 'release'])('after a call of %s', async (method) => {
    const it = await slowJob();
    void it.job.lease[method]();
    await expectReplaced(it);
  });

  it('if an operator resigns while it drains', async () => {
    const it = await slowJob({ maxTenureMs: 8_000 });
    await it.cluster.run(30_000);
    const on = { ...internalsOf(it.a), node: it.a, leading: new Map() };
    expect(await runControl(on, 'resign job')).toMatchObject({ ok: true });
    await expectReplaced(it, 3_000);
  });

  it.each([{ drainTimeoutMs: 10_000 }, { onOverrun: 'exit' }])('with %j', async (options) => {
    const it = await slowJob({}, options);
    void it.a.close();
    await expectReplaced(it);
    expect(it.cluster.warned('job-not-drained')).toHaveLength(1);
  });

  it('or at the timeout of close, also if it was told to stop before', async () => {
    const it = await slowJob({ maxTenureMs: 8_000 });
    await it.cluster.run(30_000);
    const closed = it.a.close({ timeoutMs: 60_000 });
    await it.cluster.run(59_000);
    expect([it.job.hasMoved, await stateOf(closed)]).toEqual([false, 'pending']);
    await expectReplaced(it, 4_000);
    expect(await stateOf(closed)).toBe('resolved');
  });

  it('if its node loses the quorum, and then closes', async () => {
    const it = await slowJob();
    void it.a.close();
    await it.cluster.run(10_500);
    it.cluster.isolate('a');
    await expectReplaced(it, 3_000);
    await it.cluster.run(12_000);
    expect(internalsOf(it.a).backend.isClosed).toBe(true);
  });

  it('if it is a lease from campaign, whose work the node cannot see', async () => {
    const cluster = await startCluster();
    await cluster.until(cluster.node('a').campaign('job'), 5_000);
    void cluster.node('b').lead('job', never);
    void cluster.node('a').close();
    await cluster.run(9_000);
    expect(cluster.leader('job')).toBe(null);
    await cluster.run(4_000);
    expect(cluster.leader('job')).toBe('b');
  });
});
