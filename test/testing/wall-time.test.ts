import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  type TestCluster,
  type TestClusterOptions,
  createTestCluster,
} from '../../sim/testing/index.ts';
import type { Run } from '../../src/index.ts';

let cluster: TestCluster;
afterEach(async () => {
  await cluster.close();
  vi.useRealTimers();
});

function start(options: Partial<TestClusterOptions> = {}) {
  cluster = createTestCluster({ voters: ['a', 'b', 'c'], now: '2026-03-26T12:00:00Z', ...options });
  const dues: string[] = [];
  const job = ({ due }: Run) => dues.push(due.toISOString().slice(8, 16));
  return { dues, job };
}

describe('fastForward', () => {
  it('runs each night of a week on time, across summer time, and ends no lease', async () => {
    let simulatedMs = 0;
    const { dues, job } = start({ stateDir: 'state', advanceTimers: (ms) => (simulatedMs += ms) });
    const lost: unknown[] = [];
    for (const node of cluster.nodes) {
      node.on('lost', (event) => lost.push(event));
      node.on('warning', (event) => lost.push(event));
      void node.schedule('job', '30 2 * * *', job, { timeZone: 'Europe/Berlin', maxLateMs: 100 });
    }
    await cluster.fastForward('7d');
    expect(dues.join(' ')).toBe('27T01:30 28T01:30 29T01:00 30T00:30 31T00:30 01T00:30 02T00:30');
    expect(cluster.now.toISOString()).toMatch(/^2026-04-02T12:00:0/);
    expect(lost).toEqual([]);
    expect(simulatedMs).toBeLessThan(20_000);
  });

  it('waits for a long run, and for a failover', async () => {
    vi.useFakeTimers();
    const { dues, job } = start({ advanceTimers: (ms) => vi.advanceTimersByTimeAsync(ms) });
    for (const node of cluster.nodes)
      void node.schedule('job', '0 3 * * *', async (run) => {
        await new Promise((resolve) => setTimeout(resolve, 20_000));
        job(run);
      });
    await cluster.fastForward('1d');
    cluster.kill(await cluster.leader('job'));
    await cluster.fastForward('2d');
    expect(dues).toEqual(['27T03:00', '28T03:00', '29T03:00']);
  });

  it('ends although nobody can lead', async () => {
    const { dues, job } = start();
    void cluster.node('a').schedule('job', '@daily', job);
    cluster.kill('b');
    cluster.kill('c');
    await cluster.fastForward('7d');
    expect(dues).toEqual([]);
  });
});

it('setTime passes over due times as an outage does, and refuses what is no time', async () => {
  const { dues, job } = start();
  for (const node of cluster.nodes) void node.schedule('job', '0 3 * * *', job);
  await cluster.advance('1s');
  await cluster.setTime('2026-03-30T12:00:00Z');
  expect(dues).toEqual(['30T03:00']);
  await expect(cluster.setTime('soon')).rejects.toMatchObject({ code: 'ERR_OPTIONS' });
});

it('with stateDir, a schedule makes up for the night in which all nodes were down', async () => {
  const { dues, job } = start({ stateDir: 'state' });
  for (const node of cluster.nodes) void node.schedule('job', '0 3 * * *', job);
  await cluster.fastForward('1d');
  for (const name of ['a', 'b', 'c']) cluster.kill(name);
  await cluster.fastForward('1d');
  for (const node of await Promise.all(['a', 'b', 'c'].map((name) => cluster.restart(name))))
    void node.schedule('job', '0 3 * * *', job);
  await cluster.fastForward('1d');
  expect(dues).toEqual(['27T03:00', '28T03:00', '29T03:00']);
});

it('many jobs with one signal raise no warning about listeners', async () => {
  const { job } = start();
  const warned = vi.spyOn(process, 'emitWarning');
  const [a, { signal }] = [cluster.node('a'), new AbortController()];
  const locks = Array.from({ length: 30 }, (_, i) => {
    void a.schedule(`job-${i}`, '@daily', job, { signal });
    return a.withLock('lock', () => i, { signal });
  });
  void a.distribute(
    'meters',
    Array.from({ length: 30 }, (_, i) => `${i}`),
    () => {},
    { signal },
  );
  expect(await cluster.until(Promise.all(locks))).toHaveLength(30);
  expect(warned).not.toHaveBeenCalled();
  warned.mockRestore();
});
