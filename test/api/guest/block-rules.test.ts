import { describe, expect, it, onTestFinished } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { internalsOf } from '../../../src/api/internals.ts';
import { settingsOf } from '../../../src/node/options/options.ts';
import { untilAborted } from '../../../src/node/waiting.ts';

/** Three voters with the default times. The clocks show a few seconds before 03:00. */
function three(options = {}) {
  const voters = ['a', 'b', 'c'];
  const cluster = createTestCluster({ voters, now: '2026-03-01T02:59:40Z', ...options });
  onTestFinished(() => cluster.close());
  const warnings: string[] = [];
  for (const node of cluster.nodes) node.on('warning', ({ code }) => warnings.push(code));
  const [a, b] = voters.map((name) => cluster.node(name));
  const untilClock = (time: string) =>
    cluster.advance(Date.parse(`2026-03-01T${time}Z`) - cluster.now.getTime());
  return { cluster, a, b, warnings, untilClock };
}

/** Work that lasts until the test ends it. */
function work() {
  let end = (): void => {};
  const ended = new Promise<void>((resolve) => (end = resolve));
  return { ended, end };
}

describe('by default, while the event loop is blocked', () => {
  it('a lock lasts until its function ends', async () => {
    const { cluster, a, b } = three();
    const { ended, end } = work();
    const first = a.withLock('migrate', () => ended.then(() => 'done'));
    await cluster.leader('migrate');
    let hasBegun = false;
    const second = b.withLock('migrate', () => (hasBegun = true));
    cluster.block('a', '3m');
    await cluster.advance('3m');
    expect(hasBegun).toBe(false);
    end();
    expect(await cluster.until(Promise.all([first, second]))).toEqual(['done', true]);
  });

  it('a run lasts until it ends, and can still save', async () => {
    const { cluster, a, untilClock } = three();
    const { ended, end } = work();
    const attempts: number[] = [];
    for (const node of cluster.nodes)
      void node.schedule('backup', '0 3 * * *', async ({ attempt, save }) => {
        attempts.push(attempt);
        await save('begun');
        cluster.block(node.name, '3m');
        await ended;
        await save('done');
      });
    await untilClock('03:03:05');
    end();
    await cluster.advance('10s');
    expect([attempts, await cluster.until(a.saved('backup'))]).toEqual([[1], 'done']);
    expect(cluster.nodes.map((node) => node.metrics()['overruns.count'])).toEqual([0, 0, 0]);
  });

  it('a lock that drains lasts too', async () => {
    const { cluster, a, b } = three();
    const { ended, end } = work();
    void a.withLock('migrate', () => ended);
    await cluster.leader('migrate');
    let hasBegun = false;
    void b.withLock('migrate', () => (hasBegun = true));
    void a.close();
    await cluster.advance('1s');
    cluster.block('a', '2m');
    await cluster.advance('2m');
    expect(hasBegun).toBe(false);
    end();
    await cluster.advance('3s');
    expect(hasBegun).toBe(true);
  });

  it.for(['lead', 'distribute', 'campaign'])('a lease of %s lasts for a minute', async (method) => {
    const { cluster, a, b } = three();
    const begun: string[] = [];
    const take = (node): void => {
      const job = ({ signal }) => begun.push(node.name) && untilAborted(signal);
      if (method === 'lead') void node.lead('job', job);
      else if (method === 'distribute') void node.distribute('job', ['x'], (_, its) => job(its));
      else node.campaign('job').then(job, () => {});
    };
    take(a);
    await cluster.advance('10s');
    take(b);
    await cluster.advance('1s');
    cluster.block('a', '70s');
    await cluster.advance('60s');
    expect(begun).toEqual(['a']);
    await cluster.advance('4s');
    expect(begun).toEqual(['a', 'b']);
  });

  it.for([0, 130, 260, 390])(
    'a standby begins a run on time if the block began a lease and %i ms earlier',
    async (earlierMs) => {
      const { cluster, untilClock } = three();
      const runs: [string, number][] = [];
      for (const node of cluster.nodes)
        void node.schedule('mail', '*/10 0 3 * * *', ({ due }) => {
          runs.push([node.name, cluster.now.getTime() - due.getTime()]);
        });
      await untilClock('03:00:07');
      await cluster.advance(950 - earlierMs);
      const [[leader]] = runs;
      cluster.block(leader, '30s');
      await untilClock('03:00:11');
      expect(runs).toHaveLength(2);
      expect(runs[1][0]).not.toBe(leader);
      expect(runs[1][1]).toBeLessThan(100);
    },
  );

  it('an idle schedule bears a block of a second, and promises no time beyond its release', async () => {
    const { cluster, a, b } = three();
    void a.schedule('mail', '0 4 * * *', () => {});
    await cluster.leader('mail');
    void b.schedule('mail', '0 4 * * *', () => {});
    await cluster.advance('1s');
    const lease = a.leaseOf('mail')!;
    cluster.block('a', 1_400);
    await cluster.advance('3s');
    expect(lease.held).toBe(true);
    cluster.block('a', '10s');
    await cluster.advance(1_400);
    await cluster.advance(lease.remainingMs() - 1);
    expect(b.isHeld('mail')).toBe(false);
    await cluster.advance('1s');
    expect(b.isHeld('mail')).toBe(true);
  });

  it('a waiter does not keep a lock from others, and bids again as soon as its loop turns', async () => {
    const { cluster, a, b } = three();
    const holders: string[] = [];
    const lease = await cluster.until(b.campaign('lock'));
    void a.withLock('lock', () => holders.push('a'));
    await cluster.advance('1s');
    cluster.block('a', '20s');
    await lease.release();
    await cluster.advance('1s');
    void b.withLock('lock', () => holders.push('b'));
    await cluster.advance('2s');
    expect(holders).toEqual(['b']);
    await cluster.advance(17_020);
    expect(holders).toEqual(['b', 'a']);
  });

  it('a lock that is lent to another program is soon free', async () => {
    const { cluster, a, b } = three();
    const lend = ({ signal }) => untilAborted(signal);
    const lent = internalsOf(a).jobs.withLock('lock', lend, {}, null, { work: 'lent' });
    lent.catch(() => {});
    await cluster.leader('lock');
    cluster.block('a', '20s');
    b.campaign('lock').catch(() => {});
    await cluster.advance(2_100);
    expect(b.isHeld('lock')).toBe(true);
  });

  it('`status` on another node names a long block for as long as it lasts', async () => {
    const { cluster, a, b, warnings } = three();
    const blocks = async () =>
      (await cluster.until(b.status())).warnings.filter(({ code }) => code === 'long-block');
    void a.lead('job', ({ signal }) => untilAborted(signal));
    await cluster.leader('job');
    cluster.block('a', '20s');
    await cluster.advance('9s');
    expect(await blocks()).toEqual([]);
    await cluster.advance('3s');
    expect((await blocks()).map(({ message }) => message)).toEqual([
      expect.stringMatching(/^the event loop of a has been blocked .* 10\.0 s.* can take job/),
    ]);
    await cluster.advance('10s');
    expect([await blocks(), warnings]).toEqual([[], ['long-block']]);
  });
});

it('an explicit `maxBlockMs` ends a lock too, and keeps an idle schedule until then', async () => {
  const { cluster, a, b } = three({ maxBlockMs: 20_000 });
  a.withLock('lock', ({ signal }) => untilAborted(signal)).catch(() => {});
  void a.schedule('mail', '0 4 * * *', () => {});
  await cluster.advance('1s');
  void b.withLock('lock', ({ signal }) => untilAborted(signal));
  void b.schedule('mail', '0 4 * * *', () => {});
  cluster.block('a', '30s');
  await cluster.advance('19s');
  expect([b.isHeld('lock'), b.isHeld('mail')]).toEqual([false, false]);
  await cluster.advance('5s');
  expect([b.isHeld('lock'), b.isHeld('mail')]).toEqual([true, true]);
});

it.for([
  [{ voters: ['a'] }, 60_000, true],
  [{ stateDir: 'state' }, 60_000, true],
  [{ minReplicas: 3 }, 60_000, true],
  [{ voters: ['a'], preset: 'fast' }, 2_000, true],
  [{ voters: ['a'], preset: 'fast', onOverrun: 'exit' }, 2_000, false],
  [{ voters: ['a'], preset: 'fast', maxBlockMs: false }, undefined, false],
  [{ voters: ['a'], onOverrun: 'exit' }, undefined, false],
  [{ voters: ['a'], role: 'witness' }, undefined, false],
  [{ voters: ['a'], role: 'observer', maxBlockMs: 500 }, 500, false],
  [{}, undefined, false],
] as const)('the options %j give the thread and its limits', ([options, limitMs, hasRules]) => {
  const { maxBlockMs, idleBlockMs } = settingsOf(options, 'a', '127.0.0.1:1', null);
  expect([maxBlockMs, idleBlockMs !== undefined]).toEqual([limitMs, hasRules]);
});
