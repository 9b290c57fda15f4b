import { describe, expect, it } from 'vitest';
import { Disk } from '../../sim/world/disk.ts';
import { STATE, whole } from '../platform/storage/helpers.ts';

/** A disk that holds `STATE`, and a write of `highest: 200` that has begun on it. */
function writing(fault: Disk['fault'], draw = 1) {
  const due: [number, () => void][] = [];
  const disk = new Disk({ after: (delayUs, act) => due.push([delayUs, act]), draw: () => draw });
  disk.apply(whole(STATE));
  disk.fault = fault;
  const outcomes: (string | null)[] = [];
  disk.write({ fields: { highest: 200 }, records: new Map() }, (failure) => outcomes.push(failure));
  const run = () => due.splice(0).map(([delayUs, act]) => (act(), delayUs));
  return { disk, outcomes, run, highest: () => disk.read()!.highest };
}

describe('a simulated disk', () => {
  it('makes a write durable when it answers, which a slow one does late', () => {
    const { outcomes, run, highest } = writing({ kind: 'slow', eachUs: 5_000 });
    expect([outcomes, highest()]).toEqual([[], 100]);
    expect(run()).toEqual([5_000]);
    expect([outcomes, highest()]).toEqual([[null], 200]);
  });

  it('answers only when a stall is over', () => {
    const { disk, outcomes, run } = writing({ kind: 'stalled' });
    run();
    expect([run(), outcomes]).toEqual([[], []]);
    disk.fault = null;
    run();
    expect(outcomes).toEqual([null]);
  });

  it.each([
    ['full', 'ENOSPC'],
    ['read-only', 'EROFS'],
    ['flaky', 'EIO'],
  ] as const)('that is %s fails with %s', (kind, code) => {
    const { outcomes, run, highest } = writing({ kind }, 0);
    run();
    expect([outcomes, highest()]).toEqual([[code], 100]);
  });

  it('may keep the write of a process that crashed, but not across a power cut', () => {
    for (const [draw, isPowerCut, found] of [
      [1, false, 200],
      [0, false, 100],
      [1, true, 100],
    ] as const) {
      const { disk, outcomes, run, highest } = writing(null, draw);
      expect(disk.abandon(isPowerCut)).toBe(found === 100);
      run();
      expect([outcomes, highest()]).toEqual([[], found]);
    }
  });
});
