import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Registry } from 'prom-client';
import { expect, it, vi } from 'vitest';
import { registerMetrics } from '../../../src/api/metrics/metrics.ts';
import { byName } from '../../../src/common/text/words.ts';
import { BLOCKING } from '../../../src/node/backend.ts';
import { BackendServer } from '../../../src/node/thread/backend-server.ts';
import { untilAborted } from '../../../src/node/waiting.ts';
import { threeVoters } from '../../support/machines.ts';
import { ROOT, filesBelow } from '../../support/source.ts';

/** Each of these is a synchronous call of the user, or serves an operator's request with one. */
const CALLERS = {
  'src/admin/commands/control.ts': 'explain metrics setTags',
  'src/admin/commands/tags-control.ts': 'setTags',
  'src/admin/commands/voters-control.ts': 'forceVoters voters',
  'src/admin/control-server.ts': 'explain health voters',
  'src/admin/live/agent-history.ts': 'health',
  'src/admin/views/health-view.ts': 'health',
  'src/admin/views/rollout-view.ts': 'health',
  'src/api/cluster-node.ts': 'explain forceVoters health metrics setTags voters',
  'src/api/leadership/lease.ts': 'setPayload',
  'src/api/leadership/per-partition.ts': 'leaderInPartition',
  'src/api/metrics/mishaps.ts': 'metrics',
  'src/startup/exit/release-in-exit-hook.ts': 'releaseAtExit',
};

it('at most ten calls wait for the thread, and only known places make them', () => {
  const calls = Object.keys(BLOCKING);
  expect(calls.length).toBeLessThanOrEqual(10);
  const use = new RegExp(`\\b(?:backend|node)\\s*\\.(${calls.join('|')})\\b`, 'g');
  const found = ['src/admin', 'src/api', 'src/startup'].flatMap(filesBelow).flatMap((file) => {
    const code = readFileSync(join(ROOT, file), 'utf8').replace(/^\s*(\*|\/[/*]).*/gm, '');
    const used = new Set([...code.matchAll(use)].map(([, call]) => call));
    return used.size === 0 ? [] : [[file, [...used].sort(byName).join(' ')]];
  });
  expect(Object.fromEntries(found)).toEqual(CALLERS);
});

it('no job, report or fault makes the library wait for its thread', async () => {
  const { world, a, b, c } = await threeVoters();
  const registry = new Registry();
  registerMetrics(a, registry);
  const answer = vi.spyOn(BackendServer.prototype, 'answer');
  const untilStopped = ({ signal }) => untilAborted(signal);
  let [isHealthy, runs] = [true, 0];
  for (const node of [a, b, c]) {
    const options = { isHealthy: () => isHealthy || node !== a };
    void node.schedule('often', '* * * * * *', () => void (runs += 1), options);
    void node.schedule('nightly', '0 3 * * *', () => {});
    void node.lead('worker', untilStopped, options);
    void node.distribute('items', ['1', '2', '3', '4'], (_, lease) => untilStopped(lease));
    void node.perPartition.lead('cache', untilStopped);
    node.subscribe('news', () => {});
    node.observe('worker');
  }
  await world.run(8_000);
  const lease = await world.until(b.campaign('lock'), 1_000);
  expect(await world.until(a.tryAcquire('lock', { waitMs: 0 }), 1_000)).toBeNull();
  await lease.release();
  isHealthy = false;
  await world.until(a.locate('worker'), 1_000);
  await world.until(a.pauseSchedule('nightly'), 5_000);
  await world.until(a.status(), 5_000);
  expect(await world.until(registry.metrics(), 100)).toContain('bellwether_ready 1');
  await world.until(b.cordon(), 10_000);
  world.link = () => false;
  await world.run(25_000);
  world.link = () => true;
  world.kill('c');
  await world.run(5_000);
  await world.until(a.close(), 10_000);
  expect(runs).toBeGreaterThan(5);
  expect(answer.mock.calls.map(([[, method]]) => method)).toEqual([]);
});

it('idle schedules cost no message between the threads', async () => {
  const { world, a, b, c } = await threeVoters();
  for (const node of [a, b, c])
    for (let i = 0; i < 9; i += 1) void node.schedule(`nightly-${i}`, '0 3 * * *', () => {});
  await world.run(120_000);
  const clone = vi.spyOn(globalThis, 'structuredClone');
  await world.run(30_000);
  expect(clone.mock.calls).toEqual([]);
});
