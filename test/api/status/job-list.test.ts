import { describe, expect, it } from 'vitest';
import { statusLines } from '../../../cli/status/status-text.ts';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { agentNodeOf } from '../../../src/admin/agent-node.ts';
import { runControl } from '../../../src/admin/commands/control.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { aborted, startCluster } from '../jobs/cluster.ts';

const numbered = (count) => Array.from({ length: count }, (_, i) => `bill-the-customer-${i}`);
const work = ({ signal }) => aborted(signal);
const fail = () => Promise.reject(new Error('no password'));
const statusOn = (cluster, name) => cluster.until(cluster.node(name).status(), 20_000);
const command = (cluster, name, line) =>
  cluster.until(runControl(agentNodeOf(cluster.node(name)), line), 60_000);
const brokenOn = async (cluster, name) =>
  (await statusOn(cluster, name)).brokenJobs.map((job) => job.name);

/** `accepts` sees each message of the history and the lists that reaches these nodes. */
function intercept(cluster, names, accepts) {
  for (const name of names) {
    const { exchange } = cluster.machine(name).local.driver;
    const receive = exchange.receive.bind(exchange);
    exchange.receive = (message, from) => accepts(message) && receive(message, from);
  }
}

async function withWorker() {
  const cluster = await startCluster();
  const [worker] = [cluster.boot('w'), cluster.boot('reader')];
  await cluster.run(2_000);
  return { cluster, worker };
}

it(
  '10,000 jobs reach the voters through loss, cost nothing when idle, and are all missed',
  { tags: 'slow' },
  async () => {
    const { cluster, worker } = await withWorker();
    let [count, isLossy] = [0, true];
    intercept(cluster, 'abc', () => (count += 1) % 23 !== 0 || !isLossy);
    for (const name of numbered(10_000)) internalsOf(worker).jobs.jobRegistry.enter(name);
    await cluster.run(30_000);
    [count, isLossy] = [0, false];
    await cluster.run(30_000);
    expect(count).toBe(0);
    const { backend } = internalsOf(cluster.node('reader'));
    expect(await backend.abandonedJobs()).toEqual([]);
    cluster.kill('w');
    await cluster.run(15_000);
    expect(await backend.abandonedJobs()).toHaveLength(10_000);
    const status = await statusOn(cluster, 'reader');
    expect(status.brokenJobs).toHaveLength(10_000);
    expect(status.warnings).toContainEqual(expect.objectContaining({ code: 'more' }));
    const lines = statusLines(status, false);
    expect(lines[2]).toMatch(/^job-abandoned/);
    expect(lines).toContain('job-abandoned: more; --all lists them');
    expect(lines.length).toBeLessThan(30);
  },
);

it('an answer without the lists says so', async () => {
  const { cluster, worker } = await withWorker();
  void worker.lead('mail', fail);
  intercept(cluster, 'abcw', ({ type }) => type !== 'read');
  await cluster.run(10_000);
  expect(await statusOn(cluster, 'reader')).toMatchObject({
    jobsUnknownOn: ['a', 'b', 'c', 'w'],
    warnings: [{ code: 'incomplete' }],
  });
  await expect(
    cluster.until(cluster.node('a').removeSchedule('bills'), 60_000),
  ).rejects.toMatchObject({ code: 'ERR_TIMEOUT' });
});

it('the text asks for the unknown jobs of a cluster only if that has voters', async () => {
  const { cluster } = await withWorker();
  const status = { ...(await statusOn(cluster, 'reader')), jobsUnknownOn: ['w'] };
  expect(statusLines(status, false).join()).toContain('not all jobs are known of w');
  expect(statusLines({ ...status, voters: [] }, false).join()).not.toContain('not all jobs');
});

it('names a failing worker and item with their errors, until they work on their leader', async () => {
  const { cluster, worker } = await withWorker();
  void worker.lead('mail', fail);
  void worker.distribute('meters', ['tcp://me:secret@roof top'], fail, { onError: 'retry' });
  await cluster.run(10_000);
  void cluster.node('b').lead('mail', work);
  await cluster.run(1_000);
  const { brokenJobs, warnings } = await statusOn(cluster, 'reader');
  const failure = { problem: 'failing', node: 'w', error: 'no password' };
  expect(brokenJobs).toEqual([
    { name: 'mail', item: null, ...failure },
    { name: 'meters', item: 'tcp://me:***@roof top #1fyobl2', ...failure },
  ]);
  expect(warnings[0].advice).toContain('`bellwether handover mail b` on w');
  worker.leaseOf('mail').resign();
  await cluster.run(1_000);
  expect(await brokenOn(cluster, 'reader')).toEqual(['meters']);
});

it('names a worker that fails only after a long timeout', async () => {
  const { cluster, worker } = await withWorker();
  void worker.lead('mail', () => cluster.sleep(65_000).then(fail));
  await cluster.run(230_000);
  expect(await brokenOn(cluster, 'a')).toEqual(['mail']);
});

it('names a job that crashes on each of its candidates in turn', async () => {
  const cluster = await startCluster();
  const enter = (name) => internalsOf(cluster.node(name)).jobs.jobRegistry.enter('mail');
  let leave = enter('a');
  for (const name of 'bab') {
    const next = enter(name);
    await cluster.run(2_000);
    leave(true);
    leave = next;
  }
  await cluster.run(3_000);
  expect(await brokenOn(cluster, 'c')).toEqual(['mail']);
  await cluster.run(10_000);
  expect(await brokenOn(cluster, 'c')).toEqual([]);
});

it('keeps the schedules of an unhealthy node, and lists those that no node has', async () => {
  const { cluster, worker } = await withWorker();
  const [names, stop] = [numbered(30), new AbortController()];
  for (const name of names) void worker.schedule(name, '@daily', () => {}, { signal: stop.signal });
  await cluster.run(2_000);
  stop.abort();
  for (const name of [...names.slice(1), 'never-led'])
    void worker.schedule(name, '@daily', () => {}, { isHealthy: () => false });
  await cluster.run(2_000);
  const reader = cluster.node('reader');
  expect((await statusOn(cluster, 'reader')).leftoverSchedules).toEqual({
    count: 1,
    names: [names[0]],
  });
  await expect(cluster.until(reader.removeSchedule(names[29]), 30_000)).rejects.toMatchObject({
    code: 'ERR_BUSY',
    details: { holder: 'w' },
  });
  await cluster.until(reader.pauseSchedule('never-led'), 30_000);
  expect(await cluster.until(reader.removeSchedule(names[0]), 30_000)).toBe(true);
  expect((await statusOn(cluster, 'a')).leftoverSchedules.count).toBe(0);
});

describe('the report of a crashed job', () => {
  async function site(options = { stateDir: 'state' }) {
    const cluster = createTestCluster({
      voters: ['a', 'b', 'c', 'd', 'e'],
      logger: silentLogger,
      ...options,
    });
    void cluster.node('e').lead('mail', work);
    await cluster.advance('15s');
    cluster.kill('e');
    return cluster;
  }

  it.each([{}, { stateDir: 'state' }])('outlasts a deploy with %j', async (options) => {
    await using cluster = await site(options);
    await cluster.advance('15s');
    for (const name of 'abcd') {
      await cluster.until(cluster.node(name).close());
      await cluster.restart(name);
      await cluster.advance('3s');
    }
    await cluster.advance('40s');
    expect(await brokenOn(cluster, 'a')).toEqual(['mail']);
  });

  it('comes after a power cut, when the machine has had time to start', async () => {
    await using cluster = await site();
    for (const name of 'abcd') cluster.kill(name);
    await Promise.all(['a', 'b', 'c', 'd'].map((name) => cluster.restart(name)));
    await cluster.advance('100s');
    expect(await brokenOn(cluster, 'a')).toEqual([]);
    await cluster.advance('30s');
    expect(await brokenOn(cluster, 'a')).toEqual(['mail']);
  });

  it('does not return with a voter that has missed `forget`', async () => {
    await using cluster = await site();
    await cluster.advance('20s');
    cluster.kill('d');
    expect(await command(cluster, 'a', 'forget mail')).toMatchObject({ ok: true });
    await cluster.advance('20s');
    await cluster.restart('d');
    for (let i = 0; i < 15; i += 1) {
      expect(await brokenOn(cluster, 'd')).toEqual([]);
      await cluster.advance('1s');
    }
  });
});

it('a dismissed member is no longer missed, but its job is, and it may return', async () => {
  const { cluster, worker } = await withWorker();
  void worker.lead('mail', work);
  await cluster.run(1_000);
  const refusal = async (name) => (await command(cluster, 'a', `dismiss ${name}`)).message;
  expect(await refusal('w')).toContain('still counts as running');
  expect(await refusal('raeder')).toContain("knows no member 'raeder'");
  cluster.isolate('w');
  cluster.kill('c');
  await cluster.run(20_000);
  expect(await refusal('c')).toContain('bellwether voters remove c');
  expect(await refusal('w')).toBeUndefined();
  await cluster.run(3_000);
  const stateOf = () => cluster.node('b').members.find(({ name }) => name === 'w').state;
  expect(stateOf()).toBe('left');
  expect((await cluster.until(cluster.node('b').history(), 30_000)).missing).toEqual(['c']);
  expect(await brokenOn(cluster, 'b')).toEqual(['mail']);
  cluster.heal();
  await cluster.run(20_000);
  expect([stateOf(), await brokenOn(cluster, 'b')]).toEqual(['alive', []]);
});

describe('a cordon keeps a job', () => {
  const keptOn = async (cluster, name) =>
    (await cluster.until(cluster.node(name).cordon(), 30_000)).kept;

  async function beside(standby, job = work) {
    const cluster = await startCluster();
    void cluster.node('a').lead('mail', job);
    await cluster.run(1_000);
    void cluster.node('b').lead('mail', (lease) => standby(lease, cluster));
    await cluster.run(1_000);
    return cluster;
  }

  it('that throws on its successor, and every status says so', async () => {
    const cluster = await beside((_, world) => world.sleep(1_500).then(fail));
    expect(await keptOn(cluster, 'a')).toEqual(['mail']);
    expect((await statusOn(cluster, 'c')).members[0].cordon.kept).toEqual(['mail']);
  });

  it('whose successor is cordoned while it stops', async () => {
    const drained = new AbortController();
    const cluster = await beside(work, () => aborted(drained.signal));
    const first = cluster.node('a').cordon();
    await cluster.run(1_000);
    await keptOn(cluster, 'b');
    drained.abort();
    expect(await cluster.until(first, 30_000)).toEqual({ kept: ['mail'] });
  });

  it('that backs off or waits for health, and has no other candidate', async () => {
    const cluster = await startCluster();
    void cluster.node('a').lead('mail', fail, { onError: 'resign' });
    void cluster.node('a').lead('sync', work, { isHealthy: () => false });
    await cluster.run(20_000);
    expect(await keptOn(cluster, 'a')).toEqual(['mail', 'sync']);
  });

  const verdictOf = async (cluster) =>
    (await command(cluster, 'a', 'cordon-strict')).result.verdict;

  it('that has thrown here only once', async () => {
    const blip = new AbortController();
    const cluster = await beside(fail, (lease) =>
      blip.signal.aborted ? work(lease) : aborted(blip.signal).then(fail),
    );
    await cluster.run(30_000);
    blip.abort();
    await cluster.run(5_000);
    expect(await verdictOf(cluster)).toContain('mail fails on b');
  });

  it('whose last try on the standby was cut short, until it passes a long trial', async () => {
    let isBroken = true;
    const cluster = await beside((lease, world) =>
      isBroken ? Promise.race([work(lease), world.sleep(10_000).then(fail)]) : work(lease),
    );
    cluster.node('a').leaseOf('mail').resign();
    await cluster.run(15_000);
    cluster.node('b').leaseOf('mail').resign();
    await cluster.run(30_000);
    expect(await verdictOf(cluster)).toContain('mail fails on b');
    isBroken = false;
    expect(await verdictOf(cluster)).toContain('may be switched off');
  });

  it('whose runs fail on the successor', async () => {
    const cluster = await startCluster();
    void cluster.node('a').schedule('bills', '* * * * * *', () => {}, { priority: 1 });
    await cluster.run(1_000);
    void cluster.node('b').schedule('bills', '* * * * * *', fail);
    await cluster.run(1_000);
    expect(await verdictOf(cluster)).toContain('bills fails on b');
  });

  it('that a blocked successor has not begun', async () => {
    await using cluster = createTestCluster({
      voters: ['a', 'b', 'c'],
      maxBlockMs: 60_000,
      logger: silentLogger,
    });
    for (const name of 'ab') {
      void cluster.node(name).lead('mail', work);
      await cluster.advance('1s');
    }
    cluster.block('b', '40s');
    expect(await verdictOf(cluster)).toContain('mail fails on b: its event loop is blocked');
  });

  it('and a refused reboot brings it back', async () => {
    const cluster = await beside(fail);
    const { result } = await command(cluster, 'a', 'cordon-strict');
    expect(result).toMatchObject({
      kept: ['mail'],
      verdict: expect.stringContaining('mail fails on b: no password'),
    });
    expect([cluster.leader('mail'), result.notBack]).toEqual(['a', undefined]);
    intercept(cluster, 'b', ({ type }) => type !== 'reclaim');
    expect((await command(cluster, 'a', 'cordon-strict')).result.notBack).toEqual(['mail']);
  });
});

it('status shows a cordon that is not stored only until its write has ended', async () => {
  const cluster = await startCluster();
  let end;
  cluster
    .machine('a')
    .local.cordon.keepIn({ stored: null, write: () => new Promise((done) => (end = done)) });
  await cluster.until(cluster.node('a').cordon(), 10_000);
  const codes = async (name) => (await statusOn(cluster, name)).warnings.map(({ code }) => code);
  expect(await codes('b')).toEqual(['cordoned', 'cordon-not-stored']);
  end(null);
  expect(await codes('a')).toEqual(['cordoned']);
});
