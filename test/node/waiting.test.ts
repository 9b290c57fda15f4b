import { getEventListeners } from 'node:events';
import { describe, expect, it, vi } from 'vitest';
import { Timers } from '../../src/node/driver/timers.ts';
import { LinkedStop, Stop, onAbort, waitFor } from '../../src/node/waiting.ts';

function setUp() {
  const heap = new Timers();
  const timers = { setTimer: (afterMs, callback) => heap.set(afterMs, callback) };
  const stop = new AbortController();
  const unsubscribe = vi.fn();
  const leftovers = () => ({
    timer: heap.nextDeadlineUs !== Infinity,
    listeners: getEventListeners(stop.signal, 'abort').length,
    unsubscribed: unsubscribe.mock.calls.length,
  });
  const limits = { signal: stop.signal, timeoutMs: 100 };
  return { heap, timers, stop, limits, unsubscribe, leftovers };
}

const CLEAN = { timer: false, listeners: 0, unsubscribed: 1 };
const settled = (promise) => promise.catch((error) => `rejected: ${error}`);

describe('waitFor', () => {
  const ENDS = {
    done: [({ done }) => done('value'), 'value'],
    fail: [({ fail }) => fail('reason'), 'rejected: reason'],
    abort: [({ stop }) => stop.abort(), 'limit'],
    timeout: [({ heap }) => heap.advance(100), 'limit'],
  };

  it.each(Object.keys(ENDS))(
    'cleans up at once after %s, and ignores what follows',
    async (how) => {
      const world = setUp();
      const orElse = vi.fn(() => 'limit');
      const subscribe = (done, fail) => (Object.assign(world, { done, fail }), world.unsubscribe);
      const wait = settled(waitFor(world.timers, world.limits, subscribe, orElse));
      world.heap.advance(99);
      expect(world.leftovers()).toEqual({ timer: true, listeners: 1, unsubscribed: 0 });
      const [end, expected] = ENDS[how];
      end(world);
      expect(world.leftovers()).toEqual(CLEAN);
      for (const [other] of Object.values(ENDS)) other(world);
      expect(await wait).toBe(expected);
      expect(world.leftovers()).toEqual(CLEAN);
      expect(orElse).toHaveBeenCalledTimes(expected === 'limit' ? 1 : 0);
    },
  );

  it.each(['done', 'fail', 'abort'])('cleans up if %s comes while it subscribes', async (how) => {
    const { timers, limits, stop, unsubscribe, leftovers } = setUp();
    const [end, expected] = ENDS[how];
    const subscribe = (done, fail) => (end({ done, fail, stop }), unsubscribe);
    const wait = settled(waitFor(timers, limits, subscribe, () => 'limit'));
    expect(leftovers()).toEqual(CLEAN);
    expect(await wait).toBe(expected);
  });

  it('does not subscribe if the signal has aborted already', async () => {
    const { timers, limits, stop, leftovers } = setUp();
    const subscribe = vi.fn();
    stop.abort('why');
    expect(await waitFor(timers, limits, subscribe)).toBeUndefined();
    const orElse = () => stop.signal.throwIfAborted();
    await expect(waitFor(timers, limits, subscribe, orElse)).rejects.toBe('why');
    expect(subscribe).not.toHaveBeenCalled();
    expect(leftovers()).toEqual({ ...CLEAN, unsubscribed: 0 });
  });

  it('rejects with what its callbacks throw, and never throws into a timer', async () => {
    const { heap, timers, limits, leftovers } = setUp();
    const boom = () => {
      throw new Error('boom');
    };
    await expect(waitFor(timers, limits, boom)).rejects.toThrow('boom');
    expect(leftovers()).toEqual({ ...CLEAN, unsubscribed: 0 });
    const wait = waitFor(timers, limits, () => {}, boom);
    heap.advance(100);
    await expect(wait).rejects.toThrow('boom');
  });

  it('sets no timer without a limit, and shares one listener among all waits', async () => {
    const { timers, stop, leftovers } = setUp();
    const waits = Array.from({ length: 20 }, () =>
      waitFor(timers, { signal: stop.signal }, () => {}),
    );
    expect(leftovers()).toMatchObject({ timer: false, listeners: 1 });
    stop.abort();
    expect(await Promise.all(waits)).toEqual(Array(20).fill(undefined));
  });
});

it('a LinkedStop aborts with any of its signals, and then frees the others', () => {
  const [first, second] = [new AbortController(), new AbortController()];
  const stop = new LinkedStop(first.signal, undefined, second.signal);
  expect(stop.aborted).toBe(false);
  second.abort();
  expect(stop.aborted).toBe(true);
  expect(new LinkedStop(first.signal, second.signal).aborted).toBe(true);
  expect(getEventListeners(first.signal, 'abort')).toEqual([]);
});

// If each change copied all callbacks, the largest count would take many minutes.
it.for([4, 20, 200_000])('a Stop with %i callbacks calls those that remain, in order', (count) => {
  const stop = new Stop();
  const called: number[] = [];
  const cancels = Array.from({ length: count }, (_, i) =>
    onAbort(stop, () => {
      called.push(i);
      cancels[2]!();
    }),
  );
  cancels[0]!();
  stop.abort();
  expect(called.slice(0, 2)).toEqual([1, 3]);
  expect([called.length, called.at(-1)]).toEqual([count - 2, count - 1]);
});
