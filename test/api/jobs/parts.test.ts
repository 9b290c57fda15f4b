import { fc, test } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { isName } from '../../../src/common/wire/read-fields.ts';
import { electionOf } from '../../../src/api/jobs/items.ts';
import {
  type ScheduleRecord,
  decodeRecord,
  encodeRecord,
} from '../../../src/api/jobs/schedule/schedule-record.ts';
import { planMoves } from '../../../src/api/jobs/distribute/share-plan.ts';
import { votersTime } from '../../../src/api/jobs/schedule/voters-time.ts';

describe("the voters' time", () => {
  const timeOf = (readings: Record<string, number>, hasQuorum = true) =>
    votersTime({
      voters: ['a', 'b', 'c'],
      readings: new Map(Object.entries(readings)),
      hasQuorum,
      ownMs: 7,
    });

  it('is the latest that a majority has reached', () => {
    expect(timeOf({ a: 100, b: 9e12, c: 200 })).toMatchObject({ nowMs: 200, isAgreed: true });
    expect(timeOf({ a: 9e12, b: 0, c: 9e12 + 1 })).toMatchObject({ nowMs: 9e12, isAgreed: true });
  });

  it('is the earlier one of two, and not agreed if they differ by a minute', () => {
    expect(timeOf({ a: 100, b: 60_100 })).toMatchObject({ nowMs: 100, isAgreed: false });
  });

  it('ignores the clock of a node that is no longer a voter', () => {
    expect(timeOf({ a: 100, b: 500, former: 900 }).nowMs).toBe(100);
  });

  it('is unknown while voters that can report their clocks have not done so', () => {
    expect(timeOf({ a: 100 }).nowMs).toBeNull();
  });
});

describe("a schedule's record", () => {
  const record: ScheduleRecord = {
    hash: 'abc',
    upToMs: 2_000,
    formerMs: 9_000,
    open: { dueMs: 2_000, attempts: 3, crashes: 1, isSilent: true },
    last: { dueMs: 1_000, attempt: 1, outcome: 'done' },
    successMs: 1_500,
  };

  it('keeps the format that voters have stored, and ignores what a later release appends', () => {
    const text = '["schedule","abc",2000,9000,[2000,3,1,1],[1000,1,"done"],1500]';
    expect(encodeRecord(record)).toBe(text);
    expect(decodeRecord(text)).toEqual(record);
    expect(decodeRecord(text.replace(/]$/, ',"more"]'))).toEqual(record);
  });

  it('keeps the place of the field that release 0.13 saves before the count of cancellations', () => {
    const start = '["schedule","abc",2000,9000,[2000,3,1,1],[1000,1,"done"],1500,null,null,3000';
    const whole = { ...record, nextMs: 3_000, cancels: 5 };
    expect(decodeRecord(`${start},2,5]`)).toEqual(whole);
    expect(encodeRecord(whole)).toBe(`${start},null,5]`);
  });

  it.each(['', 'offset 12', '42', 'null', '{}', '["schedule","abc",1e99]'])('is not %j', (text) =>
    expect(decodeRecord(text)).toBeNull(),
  );
});

describe("an item's election", () => {
  it('has a name that nodes of all releases agree on', () => {
    expect(electionOf('meters', 'hall-1')).toBe('meters/hall-1');
    expect(electionOf('meters', 'Halle 1 – Süd')).toMatchInlineSnapshot(
      `"meters#2CggcIdiCZWbYTMXTh2bGB"`,
    );
  });

  test.prop([fc.uniqueArray(fc.string({ unit: 'binary', maxLength: 80 }))], { seed: 1 })(
    'has a valid name of its own',
    (items) => {
      const all = new Set([...items, '\ud800', '\ud801', '\ufffd']);
      const names = [...all].map((item) => electionOf('x'.repeat(40), item));
      expect(names.filter((name) => !isName(name))).toEqual([]);
      expect(new Set(names).size).toBe(all.size);
    },
  );
});

test.prop([fc.array(fc.nat(40), { minLength: 1, maxLength: 8 })], { seed: 1 })(
  'the plan evens out the shares with the fewest moves, in any order of the members',
  (counts) => {
    const shares = new Map(counts.map((count, i) => [`n${i}`, count]));
    const published = [...shares].map(([name, count]) => [name, { count, priority: 0 }] as const);
    const moves = planMoves(new Map(published));
    expect(planMoves(new Map(published.toReversed()))).toEqual(moves);
    for (const { from, to } of moves) {
      expect(shares.get(from)! - shares.get(to)!).toBeGreaterThanOrEqual(2);
      shares.set(from, shares.get(from)! - 1).set(to, shares.get(to)! + 1);
    }
    expect(Math.max(...shares.values()) - Math.min(...shares.values())).toBeLessThanOrEqual(1);
    let fewest = 0;
    for (const left = counts.toSorted((a, b) => a - b); left.at(-1)! - left[0]! > 1; fewest += 1) {
      left[0]! += 1;
      left[left.length - 1]! -= 1;
      left.sort((a, b) => a - b);
    }
    expect(moves).toHaveLength(fewest);
  },
);
