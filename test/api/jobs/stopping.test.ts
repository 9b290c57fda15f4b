import { inspect } from 'node:util';
import { describe, expect, it, vi } from 'vitest';
import { stopRequests } from '../../../src/api/jobs/stop-requests.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { localOf } from '../../support/local-node.ts';
import { stateOf } from '../../support/promises.ts';
import { aborted, startCluster } from './cluster.ts';

const never = () => new Promise<void>(() => {});

/** A nightly run that began two seconds ago. Only its first attempt does `work`. */
async function inRun(work, options = {}) {
  const begun = [];
  const cluster = await startCluster(
    (node) =>
      node.schedule(
        'job',
        '10 0 0 * * *',
        (run) => {
          begun.push(run);
          return run.attempt === 1 ? work({ run, node, sleep: (ms) => cluster.sleep(ms) }) : null;
        },
        options,
      ),
    { stateDir: 'state' },
  );
  await cluster.runUntil(12);
  const leader = cluster.node(cluster.leader('job'));
  const other = cluster.running.find(({ node }) => node !== leader).node;
  const outcomes = () => cluster.runEvents.map(({ outcome, reason }) => reason ?? outcome);
  return { cluster, begun, leader, other, outcomes };
}

async function outcomesOfDeploy(work) {
  const { cluster, leader, outcomes } = await inRun(work);
  await cluster.until(leader.close(), 30_000);
  await cluster.run(3_000);
  return outcomes();
}

describe('a closing node', () => {
  it('leaves a run and a lock alone for the grace, and stops other work at once', async () => {
    const { cluster, begun, leader } = await inRun(never);
    const signals = { run: begun[0].signal };
    void leader.lead('worker', ({ signal }) => aborted((signals.worker = signal)));
    void leader.withLock('lock', ({ signal }) => aborted((signals.lock = signal)));
    signals.acquired = (await cluster.until(leader.tryAcquire('acquired'), 2_000)).signal;
    await cluster.run(1_000);
    const stopped = () => Object.keys(signals).filter((name) => signals[name].aborted);
    void leader.close();
    await cluster.run(4_900);
    expect(new Set(stopped())).toEqual(new Set(['worker', 'acquired']));
    await cluster.run(200);
    expect(stopped()).toHaveLength(4);
  });

  it('hands the schedule over as soon as its run has ended', async () => {
    const { cluster, leader, outcomes } = await inRun(({ sleep }) => sleep(3_000));
    await cluster.until(leader.close(), 1_200);
    expect(outcomes()).toEqual(['done']);
    expect(cluster.leader('job')).not.toBe(null);
  });

  it('begins no further run', async () => {
    const nodes = [];
    const cluster = await startCluster((node) =>
      node.schedule('job', '* * * * * *', () => (nodes.push(node.name), cluster.sleep(2_500))),
    );
    await cluster.runUntil(9);
    const [leader, before] = [cluster.leader('job'), nodes.length];
    await cluster.until(cluster.node(leader).close(), 3_000);
    await cluster.run(3_000);
    expect(nodes.slice(before)).not.toContain(leader);
    expect(nodes.length).toBeGreaterThan(before);
  });

  it('serves locks while a run is in progress, also after the grace, and then no longer', async () => {
    const held = [];
    const { cluster, leader, other, outcomes } = await inRun(async ({ node, sleep }) => {
      for (let i = 0; i < 6; i += 1)
        await node.withLock('step', (lease) => sleep(3_000).then(() => held.push(lease.held)));
    });
    void other.withLock('busy', never).catch(() => {});
    await cluster.run(500);
    const waiting = leader.withLock('busy', () => {}).catch(({ code }) => code);
    const closed = leader.close();
    await cluster.run(10_000);
    expect(await stateOf(waiting)).toBe('pending');
    await cluster.until(closed, 10_000);
    expect([await waiting, outcomes()]).toEqual(['ERR_CLOSED', ['done']]);
    expect(held).toEqual(Array(6).fill(true));
  });

  it('serves no lock to a worker and no slot outside a run, although one is in progress', async () => {
    const { cluster, leader } = await inRun(({ node }) => node.withLock('db', never));
    const worker = leader.lead('worker', () => leader.withLock('db', () => {}));
    await cluster.run(1_000);
    void leader.close();
    const slot = leader.acquireSlot('slots', 2);
    expect(await stateOf(slot)).toBe('rejected ERR_CLOSED');
    await cluster.run(200);
    expect(await stateOf(worker)).toBe('resolved');
  });

  it('gives the usual grace with a limit of Infinity', async () => {
    const { cluster, leader } = await inRun(({ run }) => aborted(run.signal));
    await cluster.until(leader.close({ timeoutMs: Infinity }), 5_500);
    expect(leader.isClosed).toBe(true);
  });

  it('tells a lock that a run takes late to stop after a grace of its own', async () => {
    const work = async ({ node, sleep }) => {
      await sleep(9_000);
      await node.withLock('late', ({ signal }) => Promise.race([aborted(signal), sleep(6_000)]));
    };
    expect(await outcomesOfDeploy(work)).toEqual(['interrupted', 'done']);
  });

  it('lets its run be cancelled during the grace', async () => {
    const { cluster, leader, other, outcomes } = await inRun(({ run }) => aborted(run.signal));
    const closed = leader.close();
    expect(await cluster.until(other.cancelRun('job'), 3_000)).toBe(true);
    await cluster.until(closed, 1_000);
    await cluster.run(3_000);
    expect(outcomes()).toEqual(['cancelled']);
  });

  it('keeps the lease of a long run, and its voters stay for it, if all nodes stop', async () => {
    const { cluster, outcomes } = await inRun(({ sleep }) => sleep(40_000));
    await cluster.until(Promise.all(cluster.running.map(({ node }) => node.close())), 40_000);
    expect(outcomes()).toEqual(['done']);
    expect(cluster.warned('slow-to-stop')).toHaveLength(1);
    expect(cluster.warned('votes-for-drain')[0]).toMatchObject({ election: 'job' });
  });

  it('keeps its drain announced when the grace ends', async () => {
    const { cluster, leader, outcomes } = await inRun(({ sleep }) => sleep(12_000));
    const closed = [leader.close()];
    await cluster.run(1_000);
    closed.push(...cluster.running.map(({ node }) => node.close()));
    const { intent } = localOf(leader).driver.election.candidacyOf('job');
    expect(intent.successor).toBe(leader.name);
    const setSuccessor = vi.spyOn(localOf(leader).driver.election, 'setSuccessor');
    await cluster.run(5_000);
    expect(setSuccessor).not.toHaveBeenCalledWith('job', '');
    await cluster.until(Promise.all(closed), 6_000);
    expect(outcomes()).toEqual(['done']);
  });

  it('waits for the release of a lease that the application has taken', async () => {
    const cluster = await startCluster();
    const [a, b] = [cluster.node('a'), cluster.node('b')];
    const lease = await cluster.until(a.tryAcquire('import'), 2_000);
    const next = b.campaign('import');
    const closed = a.close();
    await cluster.run(6_000);
    expect([await stateOf(closed), await stateOf(next)]).toEqual(['pending', 'pending']);
    void lease.release();
    await cluster.until(Promise.all([closed, next]), 200);
  });
});

describe('the limit of close', () => {
  it.each([
    [60_000, 30_000],
    [14_000, 4_000],
    [8_000, 0],
  ])('of %i ms gives a grace of %i ms', async (timeoutMs, graceMs) => {
    const { cluster, begun, leader } = await inRun(never);
    const fromMs = cluster.nowMs;
    const closed = leader.close({ timeoutMs });
    await cluster.until(aborted(begun[0].signal), timeoutMs);
    expect(cluster.nowMs - fromMs).toBeCloseTo(graceMs, -2);
    await cluster.until(closed, 2 * timeoutMs);
    expect(cluster.nowMs - fromMs).toBeCloseTo(timeoutMs, -2);
    expect(begun).toHaveLength(1);
  });

  it('is tightened by a later call, and never loosened', async () => {
    const { cluster, begun, leader } = await inRun(never);
    const closed = leader.close();
    await cluster.run(1_000);
    expect(leader.close({ timeoutMs: 2_000 })).toBe(closed);
    void leader.close({ timeoutMs: 60_000 });
    await cluster.run(10);
    expect(begun[0].signal.aborted).toBe(true);
    await cluster.until(closed, 2_100);
  });

  it('also ends the wait of a voter for the job of another node', async () => {
    const { cluster, leader } = await inRun(never);
    const voters = cluster.running.map(({ node }) => node).filter((node) => node !== leader);
    void leader.close();
    const closed = Promise.all(voters.map((node) => node.close()));
    await cluster.run(30_000);
    expect(await stateOf(closed)).toBe('pending');
    for (const node of voters) void node.close({ timeoutMs: 1_000 });
    await cluster.until(closed, 1_100);
  });

  it('is the grace and the drain for a call from a job, which is then done', async () => {
    let tookMs;
    const { cluster, leader, outcomes } = await inRun(async ({ node, sleep }) => {
      await sleep(3_000);
      const fromMs = cluster.nowMs;
      await node.close();
      tookMs = cluster.nowMs - fromMs;
    });
    await cluster.run(17_000);
    expect(tookMs).toBeCloseTo(15_000, -2);
    expect([leader.isClosed, outcomes()]).toEqual([true, ['done']]);
    expect(cluster.warned('job-not-drained')).toHaveLength(1);
  });
});

describe('a run that outlasts the grace', () => {
  const [DONE, REPEATED] = [['done'], ['interrupted', 'done']];
  const nothing = () => {};

  it.each([
    ['has checked its signal before', ({ signal }) => signal.throwIfAborted(), nothing, DONE],
    ['is copied', (run) => ({ ...run }), (run) => ({ ...run, ...run.signal }), DONE],
    ['is logged', inspect, (run) => [inspect(run), JSON.stringify(run)], DONE],
    ['saves', nothing, (run) => run.save('the end'), DONE],
    ['listens', ({ signal }) => (signal.onabort = nothing), nothing, REPEATED],
    ['has combined its signal', ({ signal }) => AbortSignal.any([signal]), nothing, REPEATED],
    ['combines it late', nothing, ({ signal }) => AbortSignal.any([signal]), REPEATED],
    ['reads it late', nothing, ({ signal }) => signal.aborted, REPEATED],
    ['fails a check', nothing, (run) => run.verify().catch(nothing), REPEATED],
  ])('and %s', async (_, before, after, expected) => {
    const work = async ({ run, sleep }) => {
      before(run);
      await sleep(9_000);
      await after(run);
    };
    expect(await outcomesOfDeploy(work)).toEqual(expected);
  });

  it.each([
    ['never looks at its lock', nothing, DONE],
    ["reads its lock's signal", ({ signal }) => signal.aborted, REPEATED],
    ['asks whether its lock is held', ({ held }) => held, REPEATED],
  ])('and %s', async (_, look, expected) => {
    const work = ({ node, sleep }) =>
      node.withLock('lock', (lease) => sleep(9_000).then(() => look(lease)));
    expect(await outcomesOfDeploy(work)).toEqual(expected);
  });

  it.each(['isHeld', 'leaseOf'])('is repeated if %s has told it to stop', async (method) => {
    const work = async ({ node, sleep }) => {
      while (node[method]('job')) await sleep(1_000);
    };
    expect(await outcomesOfDeploy(work)).toEqual(['interrupted', 'done']);
  });

  it('is repeated if a lease that it has acquired has told it to stop', async () => {
    const work = async ({ node }) => {
      await using lease = await node.tryAcquire('lock');
      await aborted(lease.signal);
    };
    expect(await outcomesOfDeploy(work)).toEqual(REPEATED);
  });
});

describe('a run that throws', () => {
  const fails = ({ sleep }) => sleep(3_000).then(() => Promise.reject(new Error('SIGTERM')));
  const signal = (node) =>
    stopRequests.set(internalsOf(node).backend, { watch() {}, hasJustCome: true });

  it('during the grace is interrupted', async () => {
    expect(await outcomesOfDeploy(fails)).toEqual(['interrupted', 'done']);
  });

  it('after a stop signal is interrupted if its node then closes', async () => {
    const { cluster, leader, outcomes } = await inRun(fails, { retries: 3 });
    signal(leader);
    await cluster.run(9_000);
    expect(outcomes()).toEqual([]);
    await cluster.until(leader.close(), 500);
    await cluster.run(3_000);
    expect(outcomes()).toEqual(['interrupted', 'done']);
  });

  it('and has failed if it does not', async () => {
    const { cluster, leader, outcomes } = await inRun(fails);
    signal(leader);
    await cluster.run(12_000);
    expect(outcomes()).toEqual(['failed']);
  });
});

it('a run that is killed during the grace is reported, and is no crash', async () => {
  const { cluster, leader, other, outcomes } = await inRun(never);
  void leader.close();
  await cluster.run(1_000);
  const { value } = await cluster.until(internalsOf(other).backend.peek('job'), 1_000);
  const [, attempts, crashes] = JSON.parse(new TextDecoder().decode(value))[4];
  expect([attempts, crashes]).toEqual([1, 0]);
  cluster.kill(leader.name);
  await cluster.run(5_000);
  expect(outcomes()).toEqual(['interrupted', 'done']);
});

it('a lease from tryAcquire survives a blocked event loop', async () => {
  const cluster = await startCluster(() => {}, { maxBlockMs: undefined });
  const lease = await cluster.until(cluster.node('a').tryAcquire('backup'), 2_000);
  cluster.machine('a').block(70_000_000);
  await cluster.run(71_000);
  expect(lease.held).toBe(true);
});
