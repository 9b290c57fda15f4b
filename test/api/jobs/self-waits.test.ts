import { describe, expect, it, vi } from 'vitest';
import { startCluster } from './cluster.ts';

describe('a call of withLock inside the same lock', () => {
  const deep = async (levels, call) => await (levels === 0 ? call() : deep(levels - 1, call));

  it.each([
    ['directly', (take) => take()],
    ['through 50 functions', (take) => deep(50, take)],
    ['with Promise.all', async (take) => void (await Promise.all([take(), Promise.resolve()]))],
  ])('fails if it is awaited %s, and frees the lock', async (_, body) => {
    const cluster = await startCluster();
    const [a, inner] = [cluster.node('a'), vi.fn()];
    const { stackTraceLimit, prepareStackTrace } = Error;
    const outer = a.withLock('ledger', () => body(() => a.withLock('ledger', inner)));
    await expect(cluster.until(outer, 12_000)).rejects.toMatchObject({ code: 'ERR_BUSY' });
    expect(
      await cluster.until(
        cluster.node('b').withLock('ledger', () => 1),
        1_000,
      ),
    ).toBe(1);
    expect(inner).not.toHaveBeenCalled();
    expect([Error.stackTraceLimit, Error.prepareStackTrace]).toEqual([
      stackTraceLimit,
      prepareStackTrace,
    ]);
  });

  it('runs afterwards if it is not awaited, however long that takes', async () => {
    const cluster = await startCluster();
    const a = cluster.node('a');
    let inner;
    const outer = a.withLock('ledger', async () => {
      inner = deep(3, () => a.withLock('ledger', () => 'ran'));
      await cluster.sleep(45_000);
    });
    await cluster.until(outer, 50_000);
    expect(await cluster.until(inner, 1_000)).toBe('ran');
  });

  it('is left to its own signal', async () => {
    const cluster = await startCluster();
    const [a, stop] = [cluster.node('a'), new AbortController()];
    const outer = a.withLock('ledger', () =>
      a.withLock('ledger', () => {}, { signal: stop.signal }),
    );
    void cluster.sleep(25_000).then(() => stop.abort('enough'));
    await expect(cluster.until(outer, 30_000)).rejects.toBe('enough');
  });

  it('is called nested if it is awaited for a minute', async () => {
    const cluster = await startCluster();
    const a = cluster.node('a');
    void a.withLock('ledger', () => a.withLock('ledger', () => {}, { waitMs: 600_000 }));
    await cluster.run(62_000);
    expect(cluster.warned('lock-nested')).toMatchObject([{ election: 'ledger' }]);
  });

  it('keeps its own waitMs', async () => {
    const cluster = await startCluster();
    const a = cluster.node('a');
    const outer = a.withLock('ledger', () => a.withLock('ledger', () => {}, { waitMs: 25_000 }));
    await expect(cluster.until(outer, 30_000)).rejects.toMatchObject({ code: 'ERR_TIMEOUT' });
  });

  it.each([
    ['a callback', (a) => new Promise((done) => void a.withLock('ledger', done))],
    ['another lock', (a) => a.withLock('other', () => a.withLock('ledger', () => {}))],
  ])('stays in status if %s hides that it is awaited', async (_, body) => {
    const cluster = await startCluster();
    const a = cluster.node('a');
    void a.withLock('ledger', () => body(a));
    await cluster.run(62_000);
    expect(cluster.warned('lock-wait')).toMatchObject([{ election: 'ledger' }]);
    await cluster.run(310_000);
    const { warnings } = await cluster.until(a.status(), 5_000);
    expect(warnings.map(({ code }) => code)).toContain('lock-wait');
  });
});

it.each([
  ['awaits close', (node) => node.close(), [{ election: 'job', others: 0 }]],
  ['only calls it', (node) => void node.close(), []],
])('a node closes, and says why it took long, if its job %s', async (_, job, warnings) => {
  const cluster = await startCluster();
  const a = cluster.node('a');
  void a.lead('job', () => job(a));
  await cluster.run(13_000);
  expect(a.isClosed).toBe(true);
  expect(cluster.warned('job-not-drained')).toEqual(warnings);
});
