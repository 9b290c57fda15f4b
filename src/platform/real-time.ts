import timers from 'node:timers';

type Timers = Pick<typeof timers, `${'set' | 'clear'}${'Timeout' | 'Interval' | 'Immediate'}`>;

interface RealTime extends Timers {
  queueMicrotask(this: void, callback: () => void): void;
  nextTick(this: void, callback: () => void): void;
  /** `performance.now()` */
  monotonicMs(this: void): number;
  /** `process.hrtime.bigint()`, which is the same in all threads. */
  monotonicNs(this: void): bigint;
  /** `Date.now()` */
  wallMs(this: void): number;
  isFaked: boolean;
}

/** The marks of Sinon's timers, which Jest and Vitest use, and of those of `node:test`. */
const isFake = (one: { readonly name: string }): boolean =>
  'clock' in one || 'isMock' in one || one.name.startsWith('bound #');

function capture(): RealTime {
  const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, clearImmediate } =
    timers;
  const date = Date;
  return {
    setTimeout,
    clearTimeout,
    setInterval,
    clearInterval,
    setImmediate,
    clearImmediate,
    queueMicrotask: queueMicrotask.bind(globalThis),
    nextTick: process.nextTick.bind(process),
    monotonicMs: performance.now.bind(performance),
    monotonicNs: process.hrtime.bigint.bind(process.hrtime),
    wallMs: () => date.now(),
    isFaked: [setTimeout, setImmediate, date, process.hrtime].some(isFake),
  };
}

/**
 * The timers and clocks as they were when the library was loaded. An application's tests may fake
 * the global ones, but a node's socket and peers stay in real time. And a fake timer never fires
 * once the real ones are back, which would stop the node for good.
 */
export const realTime: RealTime = capture();

/** Tries again if the library was loaded under fake timers. */
export function findRealTime(): void {
  if (realTime.isFaked) Object.assign(realTime, capture());
}

/** Whether the application's timers are fake at this moment. */
export const hasFakeTimers = (): boolean => isFake(globalThis.setTimeout);
