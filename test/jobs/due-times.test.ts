import { fc, test } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { DueTimes } from '../../src/jobs/due-times.ts';

function timesOf(cron: string, zone: string, from: string, count: number): string[] {
  const times = new DueTimes(cron, zone);
  let ms = Date.parse(from);
  return Array.from({ length: count }, () =>
    new Date((ms = times.next(ms))).toISOString().slice(5, 16),
  );
}

describe('a cron expression', () => {
  it.each([
    ['@daily', ['01-02T00:00', '01-03T00:00']],
    ['@HOURLY', ['01-01T01:00', '01-01T02:00']],
    ['  0\t3  *  * * ', ['01-01T03:00', '01-02T03:00']],
    ['0 3 * Feb mON', ['02-02T03:00', '02-09T03:00']],
    ['0 3 * february Monday', ['02-02T03:00', '02-09T03:00']],
    ['0 3 * * 7', ['01-04T03:00', '01-11T03:00']],
    ['0 3 * * 6-7', ['01-03T03:00', '01-04T03:00']],
    ['0 3 2 * mon', ['01-02T03:00', '01-05T03:00']],
    ['0 3 */2 * mon', ['01-05T03:00', '01-19T03:00']],
    ['0 30 3 * * *', ['01-01T03:30', '01-02T03:30']],
  ])('%j is due as in a crontab', (cron, expected) => {
    expect(timesOf(cron, 'UTC', '2026-01-01T00:00Z', 2)).toEqual(expected);
  });

  it.each([
    ['', 'it is empty'],
    ['* * * *', 'it has 4'],
    ['0 0 3 * * * 2030', 'it has 7'],
    ['0 3 * * * /usr/bin/backup', 'is wrong'],
    ['61 * * * *', 'minute: 61'],
    ['0 3 * * monkey', 'monkey'],
    ['@reboot', 'use withLock'],
    ['@every 5m', 'the nicknames are'],
    ['2030-01-01T00:00:00', 'it has 1'],
    ['0 3:30 * * *', 'colon'],
  ])('%j is refused with the cause', (cron, cause) => {
    expect(() => new DueTimes(cron, 'UTC')).toThrow(
      expect.objectContaining({ code: 'ERR_OPTIONS', message: expect.stringContaining(cause) }),
    );
  });

  it.each(['Europe/Nowhere', ''])('in the zone %j is refused', (zone) => {
    expect(() => new DueTimes('0 3 * * *', zone)).toThrow(/timeZone must be an IANA name/);
  });

  it('has a hash that depends on what it means, and that stored records rely on', () => {
    const hashOf = (cron: string, zone = 'UTC') => new DueTimes(cron, zone).hash;
    expect(hashOf('0 3 * * mon')).toMatchInlineSnapshot(`"1kbgs6l18vvtvq"`);
    expect(hashOf(' 0  3 * * MON')).toBe(hashOf('0 3 * * mon'));
    expect(hashOf('0 4 * * mon')).not.toBe(hashOf('0 3 * * mon'));
    expect(hashOf('0 3 * * mon', 'Europe/Berlin')).not.toBe(hashOf('0 3 * * mon'));
  });
});

describe('in summer time', () => {
  const BERLIN = 'Europe/Berlin';

  it('a time that is skipped is due when the gap ends', () => {
    expect(timesOf('30 2 * * *', BERLIN, '2026-03-28T00:00Z', 3)).toEqual([
      '03-28T01:30',
      '03-29T01:00',
      '03-30T00:30',
    ]);
  });

  it('a time that is repeated is due the first time, also if asked during the second', () => {
    expect(timesOf('30 2 * * *', BERLIN, '2026-10-25T00:00Z', 2)).toEqual([
      '10-25T00:30',
      '10-26T01:30',
    ]);
    expect(timesOf('30 2 * * *', BERLIN, '2026-10-25T01:10Z', 1)).toEqual(['10-26T01:30']);
    expect(timesOf('30 2,14 * * *', BERLIN, '2026-10-25T00:30Z', 1)).toEqual(['10-25T13:30']);
  });

  it.each(['2026-03-28T23:00Z', '2026-10-24T23:00Z'])('an interval keeps its pace: %s', (from) => {
    const times = new DueTimes('*/15 * * * *', BERLIN);
    for (let i = 0, ms = Date.parse(from); i < 20; i += 1, ms += 900_000)
      expect(times.next(ms)).toBe(ms + 900_000);
  });
});

describe('the latest due time', () => {
  test.prop(
    [
      fc.constantFrom('30 2 * * *', '*/15 * * * *', '0 1-3 * * *', '7 */20 2 * * 0'),
      fc.constantFrom('2026-03-28T20:00Z', '2026-10-24T20:00Z'),
      fc.nat(30_000_000),
      fc.nat(30_000_000),
    ],
    { seed: 1, numRuns: 60 },
  )('is the one that stepping through all of them finds', (cron, day, startMs, spanMs) => {
    const times = new DueTimes(cron, 'Europe/Berlin');
    const afterMs = Date.parse(day) + startMs;
    let expected = null;
    for (let ms = times.next(afterMs); ms <= afterMs + spanMs; ms = times.next(ms)) expected = ms;
    expect(times.latest(afterMs, afterMs + spanMs)).toBe(expected);
  });

  it('is found among a billion', () => {
    const nowMs = Date.parse('2026-06-01T12:00:00.700Z');
    expect(new DueTimes('* * * * * *', 'UTC').latest(0, nowMs)).toBe(nowMs - 700);
  });
});
