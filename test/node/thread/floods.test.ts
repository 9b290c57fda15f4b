import { MessageChannel } from 'node:worker_threads';
import { expect, it, vi } from 'vitest';
import { OPEN_MAX } from '../../../src/node/thread/request-window.ts';
import { receiveInBatches } from '../../../src/platform/thread/channel.ts';
import { threeVoters } from '../../support/machines.ts';

async function leading() {
  const { world, a, b } = await threeVoters();
  const lease = await world.until(a.campaign('import'), 2_000);
  const fill = () => Array.from({ length: OPEN_MAX + 500 }, (_, row) => lease.save(`${row}`));
  return { world, a, b, lease, fill };
}

it('of the saves that wait behind a flood, only the last travels, and all resolve', async () => {
  const { world, lease, fill } = await leading();
  const save = vi.spyOn(world.machine('a').local, 'save');
  await world.until(Promise.all(fill()), 1_000);
  expect(save).toHaveBeenCalledTimes(OPEN_MAX + 1);
  expect(await world.until(lease.saved(), 1_000)).toBe(`${OPEN_MAX + 499}`);
});

it('a read does not overtake a save that waits, and a signal ends only its own wait', async () => {
  const { world, lease, fill } = await leading();
  const saves = fill();
  const cancel = new AbortController();
  const cancelled = lease.save('last', { signal: cancel.signal }).catch((error) => error);
  cancel.abort('enough');
  expect(await world.until(lease.saved(), 1_000)).toBe('last');
  expect(await cancelled).toBe('enough');
  await world.until(Promise.all(saves), 1_000);
});

it('other requests wait for their turn, and all end if the thread dies', async () => {
  const { world, a } = await leading();
  const untilOwner = vi.spyOn(world.machine('a').local, 'untilOwner');
  const codes = Array.from({ length: OPEN_MAX + 10 }, () => a.locate('none').catch((e) => e.code));
  await world.run(10);
  expect(untilOwner).toHaveBeenCalledTimes(OPEN_MAX);
  world.machine('a').thread.die('out of memory');
  expect(new Set(await Promise.all(codes))).toEqual(new Set(['ERR_CLOSED']));
});

it('a port that has thousands of messages lets the event loop turn between them', async () => {
  const { port1, port2 } = new MessageChannel();
  for (let i = 0; i < 3_000; i += 1) port1.postMessage([i]);
  const got: number[] = [];
  receiveInBatches<number>(port2, true, (list) => got.push(...list));
  let most = 0;
  while (got.length < 3_000) {
    const before = got.length;
    await new Promise(setImmediate);
    most = Math.max(most, got.length - before);
  }
  port1.close();
  expect(got).toEqual(got.map((_, i) => i));
  expect(most).toBeLessThanOrEqual(256);
});

it('more than a batch is taken ahead of a question, but not a whole flood, and each only once', async () => {
  const { port1, port2 } = new MessageChannel();
  const sent = Array.from({ length: 5_000 }, (_, i) => i);
  const got: number[] = [];
  const take = receiveInBatches<number>(port2, true, (list) => got.push(...list));
  for (let i = 0; i < sent.length; i += 100) port1.postMessage(sent.slice(i, i + 100));
  take();
  take();
  const taken = got.length;
  while (got.length < sent.length) await new Promise(setImmediate);
  port1.close();
  expect(taken).toBe(1_100);
  expect(got).toEqual(sent);
});
