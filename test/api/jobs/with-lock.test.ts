import { describe, expect, it } from 'vitest';
import type { ClusterNode } from '../../../src/api/cluster-node.ts';
import type { Unavailable } from '../../../src/api/jobs/locks/wait-limit.ts';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { stateOf, tolerate } from '../../support/promises.ts';
import { JobCluster, aborted, startCluster } from './cluster.ts';

async function three() {
  const cluster = await startCluster(undefined, { drainTimeoutMs: 3_000 });
  const [a, b, c] = [cluster.node('a'), cluster.node('b'), cluster.node('c')];
  /** The result or the error of a call, and how long it took. */
  const outcomeOf = async <T>(call: Promise<T>) => {
    const startMs = cluster.nowMs;
    const [settled] = await cluster.until(Promise.allSettled([call]), 60_000);
    return { ...settled, ms: cluster.nowMs - startMs };
  };
  return { cluster, a, b, c, outcomeOf };
}

const mustNotRun = () => expect.unreachable('the function ran');

describe('withLock', () => {
  it('runs the function once, passes on its result or error, and releases the lock', async () => {
    const { a, b, outcomeOf } = await three();
    const error = new Error('mine');
    let calls = 0;
    const throws = () => {
      calls += 1;
      throw error;
    };
    expect(await outcomeOf(a.withLock('x', throws))).toMatchObject({ reason: error });
    const second = await outcomeOf(b.withLock('x', async ({ name }) => name));
    expect(second).toMatchObject({ value: 'x' });
    expect(second.ms).toBeLessThan(100);
    expect([calls, a.elections, b.elections]).toEqual([1, [], []]);
  });

  it('serves the callers of one node in order, each with a higher term', async () => {
    const { cluster, a } = await three();
    const turns: [number, number][] = [];
    const calls = [0, 1, 2, 3].map((i) => a.withLock('x', ({ term }) => turns.push([i, term])));
    await cluster.until(Promise.all(calls), 1_000);
    expect(turns.map(([i]) => i)).toEqual([0, 1, 2, 3]);
    expect(turns.filter(([, term], i) => i > 0 && term <= turns[i - 1]![1])).toEqual([]);
  });

  it('gives each node its turn, and never two at once', async () => {
    const { cluster } = await three();
    for (const name of ['d', 'e']) cluster.boot(name);
    await cluster.run(1_000);
    let [holders, mostHolders, left] = [0, 0, 100];
    const work = async () => {
      mostHolders = Math.max(mostHolders, (holders += 1));
      await cluster.sleep(10);
      holders -= 1;
    };
    const turns = cluster.running.map(async ({ node }) => {
      let count = 0;
      for (; (left -= 1) >= 0; count += 1) await node.withLock('x', work);
      return count;
    });
    expect(Math.min(...(await cluster.until(Promise.all(turns), 60_000)))).toBeGreaterThan(16);
    expect(mostHolders).toBe(1);
  });

  it.each([0, 300, 5_000])('says who holds the lock when waitMs %d has passed', async (waitMs) => {
    const { cluster, a, b, outcomeOf } = await three();
    void a.withLock('x', ({ signal }) => aborted(signal));
    await cluster.run(100);
    for (const node of [a, b]) {
      const outcome = await outcomeOf(node.withLock('x', mustNotRun, { waitMs }));
      const details = { reason: 'held', holder: 'a' };
      expect(outcome).toMatchObject({ reason: { code: 'ERR_TIMEOUT', details } });
      expect(outcome.ms - waitMs).toSatisfy((lateMs: number) => lateMs >= 0 && lateMs < 200);
    }
    expect(b.elections).toEqual([]);
  });

  it('takes a free lock with waitMs 0, again and again', async () => {
    const { cluster, a } = await three();
    for (let i = 0; i < 3; i += 1)
      expect(
        await cluster.until(
          a.withLock('x', () => i, { waitMs: 0 }),
          1_000,
        ),
      ).toBe(i);
  });

  it("rejects with its signal's reason, and the next caller moves up", async () => {
    const { cluster, a, b } = await three();
    const lease = await cluster.until(b.campaign('x'), 1_000);
    const [stop, reason] = [new AbortController(), new Error('enough')];
    const given = [1, 2].map(() => a.withLock('x', mustNotRun, { signal: stop.signal }));
    const last = a.withLock('x', () => 'mine');
    await cluster.run(100);
    stop.abort(reason);
    given.push(a.withLock('x', mustNotRun, { signal: stop.signal }));
    expect(await Promise.allSettled(given)).toEqual(Array(3).fill({ status: 'rejected', reason }));
    await lease.release();
    expect(await cluster.until(last, 1_000)).toBe('mine');
  });

  it('ignores waitMs and its signal once the function runs', async () => {
    const { cluster, a, outcomeOf } = await three();
    const stop = new AbortController();
    const call = a.withLock(
      'x',
      async (lease) => {
        stop.abort();
        await cluster.sleep(3_000);
        return lease.held;
      },
      { waitMs: 100, signal: stop.signal },
    );
    expect(await outcomeOf(call)).toMatchObject({ value: true });
  });

  it('rejects if the lease ran out before the function returned', async () => {
    const { cluster, a, outcomeOf } = await three();
    const call = a.withLock('x', ({ signal }) => (cluster.isolate('a'), aborted(signal)));
    expect(await outcomeOf(call)).toMatchObject({ reason: { code: 'ERR_LEASE_LOST' } });
  });

  it('rejects if the function blocked the event loop past the lease', async () => {
    const { cluster, a, outcomeOf } = await three();
    const call = a.withLock('x', () => cluster.skip(5_000));
    expect(await outcomeOf(call)).toMatchObject({ reason: { code: 'ERR_LEASE_LOST' } });
  });

  it('returns the result of a function that released the lock itself', async () => {
    const { a, outcomeOf } = await three();
    const call = a.withLock('x', (lease) => lease.release().then(() => 'done'));
    expect(await outcomeOf(call)).toMatchObject({ value: 'done' });
  });

  it.each([
    [2_500, { value: 'done' }],
    [3_500, { reason: { code: 'ERR_LEASE_LOST' } }],
  ])('at close keeps the lock for a function that stops in %d ms', async (stopMs, expected) => {
    const { cluster, a, b, outcomeOf } = await three();
    const running = a.withLock('x', async ({ signal }) => {
      await aborted(signal);
      await cluster.sleep(stopMs);
      return 'done';
    });
    const queued = a.withLock('x', mustNotRun);
    await cluster.run(100);
    void a.close();
    expect(await stateOf(queued)).toBe('rejected ERR_CLOSED');
    expect(await stateOf(a.withLock('y', mustNotRun))).toBe('rejected ERR_CLOSED');
    const [next, first] = await Promise.all([b.withLock('x', () => {}), running].map(outcomeOf));
    expect(first).toMatchObject(expected);
    expect(next!.ms).toBeCloseTo(Math.min(stopMs, 3_000), -2);
  });

  it('rejects a caller that waits for another node when its own closes', async () => {
    const { cluster, a, b } = await three();
    await cluster.until(b.campaign('x'), 1_000);
    const waiting = a.withLock('x', mustNotRun);
    await cluster.run(100);
    void a.close();
    await expect(waiting).rejects.toMatchObject({ code: 'ERR_CLOSED' });
  });

  it('waits for itself if the function takes the same lock', async () => {
    const { a, outcomeOf } = await three();
    const call = a.withLock('x', () => a.withLock('x', mustNotRun, { waitMs: 2_000 }));
    expect(await outcomeOf(call)).toMatchObject({ reason: { code: 'ERR_TIMEOUT' } });
  });

  it('refuses wrong arguments, and a name that the node campaigns for', async () => {
    const { cluster, a } = await three();
    await cluster.until(a.campaign('taken'), 1_000);
    const calls = [
      a.withLock('a lock', mustNotRun),
      a.withLock('x', undefined as never),
      a.withLock('x', mustNotRun, { waitMs: NaN }),
      a.withLock('x', mustNotRun, { timeoutMs: 5 } as never),
      a.withLock('taken', mustNotRun),
    ];
    const errors = (await Promise.allSettled(calls)) as PromiseRejectedResult[];
    expect(errors.map(({ reason }) => reason.code)).toEqual([
      ...Array(4).fill('ERR_OPTIONS'),
      'ERR_BUSY',
    ]);
  });
});

it.each<[string, (node: ClusterNode, cluster: JobCluster) => Promise<void>]>([
  ['maxTenureMs', (node) => node.lead('x', () => {}, { maxTenureMs: 500 })],
  [
    'campaign',
    async (node, cluster) => {
      while (cluster.nowUs < 20_000_000) {
        const lease = await node.campaign('x');
        await cluster.sleep(500);
        await lease.release();
      }
    },
  ],
])('with %s, five nodes get equally many turns', async (_, takeTurns) => {
  const { cluster } = await three();
  for (const name of ['d', 'e']) cluster.boot(name);
  await cluster.runUntil(5);
  const turns = cluster.running.map(() => 0);
  for (const [i, { node }] of cluster.running.entries()) {
    node.on('elected', () => (turns[i]! += 1));
    void takeTurns(node, cluster);
  }
  await cluster.runUntil(19);
  expect(Math.min(...turns)).toBeGreaterThan(3);
  expect(Math.max(...turns) - Math.min(...turns)).toBeLessThanOrEqual(1);
});

describe('tryAcquire', () => {
  it.each([0, 1])('with waitMs %d takes a free name', async (waitMs) => {
    const { a, outcomeOf } = await three();
    expect(await outcomeOf(a.tryAcquire('x', { waitMs }))).toMatchObject({ value: { held: true } });
  });

  it('with waitMs 0 takes a free name right after the node has joined', async () => {
    const { cluster } = await three();
    const lease = new Promise((resolve) => {
      cluster.program = (node) => resolve(node.tryAcquire('x', { waitMs: 0 }));
    });
    cluster.boot('d');
    expect(await cluster.until(lease, 2_000)).toMatchObject({ held: true });
  });

  it('with waitMs 0 names the holder at once, and takes the name when it is free', async () => {
    const { cluster, a, b, outcomeOf } = await three();
    const lease = await cluster.until(b.campaign('x'), 1_000);
    const whys: Unavailable[] = [];
    const attempt = () =>
      outcomeOf(a.tryAcquire('x', { waitMs: 0, onUnavailable: (why) => whys.push(why) }));
    for (const outcome of [await attempt(), await attempt()]) {
      expect(outcome).toMatchObject({ value: null });
      expect(outcome.ms).toBeLessThan(200);
    }
    await cluster.run(100);
    await lease.release();
    await cluster.run(100);
    expect(await attempt()).toMatchObject({ value: { held: true } });
    expect(whys).toEqual(Array(2).fill({ reason: 'held', holder: 'b' }));
  });

  it('says that there is no quorum, though it once knew a holder', async () => {
    const { cluster, a, b, outcomeOf } = await three();
    await cluster.until(b.campaign('x'), 1_000);
    a.leader('x');
    await cluster.run(100);
    cluster.isolate('a');
    const whys: Unavailable[] = [];
    const options = { waitMs: 1_500, onUnavailable: (why: Unavailable) => whys.push(why) };
    expect(await outcomeOf(a.tryAcquire('x', options))).toMatchObject({ value: null });
    await cluster.run(1_000);
    const atOnce = await outcomeOf(a.tryAcquire('x', { ...options, waitMs: 0 }));
    expect(atOnce).toMatchObject({ value: null, ms: 0 });
    expect(whys).toEqual(Array(2).fill({ reason: 'no-quorum', holder: null }));
    expect(cluster.warned('no-quorum')).toHaveLength(1);
  });
});

describe('a node without a quorum', () => {
  it('is warned once a minute while a caller waits, and not while none does', async () => {
    const cluster = new JobCluster();
    const a = cluster.boot('a');
    await cluster.run(10_000);
    expect(cluster.warned('no-quorum')).toEqual([]);
    void a.campaign('x').catch(tolerate('ERR_CLOSED'));
    void a.withLock('y', () => {});
    await cluster.run(70_000);
    const warning = { election: 'x', others: 1, missing: 'b, c' };
    expect(cluster.warned('no-quorum')).toEqual([warning, warning]);
    cluster.boot('b');
    await cluster.run(70_000);
    expect(cluster.warned('no-quorum')).toHaveLength(2);
  });
});

it.each([700, 1_000, 1_003])(
  'in a burst, all who give up after %i ms hear that the lock is held',
  async (waitMs) => {
    await using cluster = createTestCluster({ voters: ['a', 'b', 'c'] });
    const outcomes = [];
    for (let i = 0; i < 600; i += 1) {
      const call = cluster.nodes[i % 3].withLock('busy', () => 'got', { waitMs });
      outcomes.push(
        call.catch(({ details }) => (details.holder === null ? 'nobody' : details.reason)),
      );
      if (i % 20 === 0) await cluster.advance(1);
    }
    expect(new Set(await cluster.until(Promise.all(outcomes)))).toEqual(new Set(['got', 'held']));
  },
);
