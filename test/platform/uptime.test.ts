import { describe, expect, it } from 'vitest';
import { LeaderClock } from '../../src/common/leader-clock.ts';
import { reusing, steadyUptime } from '../../src/platform/process/uptime.ts';

/** A host whose uptime has hundredths of a second, or whole seconds while `isCoarse`. */
function host() {
  const state = { monotonicUs: 0, suspendedUs: 0, isCoarse: false };
  const clock = new LeaderClock();
  const uptimeUs = steadyUptime(
    () => {
      const hundredths = Math.floor((123_456_789 + state.monotonicUs + state.suspendedUs) / 10_000);
      return state.isCoarse ? Math.floor(hundredths / 100) : hundredths / 100;
    },
    () => state.monotonicUs,
  );
  // The wall clock shows no suspend here, so only the uptime can.
  const gainUs = () =>
    clock.read(state.monotonicUs, state.monotonicUs + 1_000, uptimeUs()) - state.monotonicUs;
  return { state, gainUs };
}

describe('an uptime that has whole seconds now and then', () => {
  it("does not move the leader's clock ahead", () => {
    const { state, gainUs } = host();
    for (let step = 0; step < 2_000; step += 1) {
      state.monotonicUs += 7_000;
      state.isCoarse = step % 50 >= 30;
      expect(gainUs()).toBe(0);
    }
  });

  it('still shows a suspend, to the second while it is coarse and fully afterwards', () => {
    const { state, gainUs } = host();
    for (; state.monotonicUs < 100_000; state.monotonicUs += 7_000) gainUs();
    Object.assign(state, { isCoarse: true, suspendedUs: 5_300_000 });
    expect(gainUs()).toBeGreaterThan(4_300_000);
    state.isCoarse = false;
    expect(gainUs()).toBeGreaterThan(5_300_000 - 34_000);
    expect(gainUs()).toBeLessThanOrEqual(5_300_000);
  });
});

it('a reading is repeated for a millisecond, but not after a suspend', () => {
  const clocks = { uptime: 1, monotonic: 0, wall: 0 };
  const read = reusing(
    () => clocks.uptime,
    () => clocks.monotonic,
    () => clocks.wall,
  );
  const after = (change) => (Object.assign(clocks, change), read());
  expect(read()).toBe(1);
  expect(after({ uptime: 2, monotonic: 0.5, wall: 1 })).toBe(1);
  expect(after({ uptime: 3, monotonic: 1, wall: 1 })).toBe(3);
  expect(after({ uptime: 60_003, monotonic: 1.1, wall: 60_001 })).toBe(60_003);
});
