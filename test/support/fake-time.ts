import { onTestFinished, vi } from 'vitest';
import { findRealTime, realTime } from '../../src/platform/real-time.ts';

/** Does what `vi.useFakeTimers` does, but also to `realTime`, until the test ends. */
export function fakeAllTimers(options?): void {
  const real = { ...realTime };
  onTestFinished(() => void Object.assign(realTime, real));
  vi.useFakeTimers(options);
  realTime.isFaked = true;
  findRealTime();
  for (const name of Object.keys(real))
    if (/^(set|clear)/.test(name)) realTime[name] = globalThis[name];
  realTime.isFaked = false;
}
