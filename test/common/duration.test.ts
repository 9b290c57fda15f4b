import { expect, it } from 'vitest';
import { parseDurationUs } from '../../src/common/duration.ts';

it.each([
  ['7us', 7],
  ['250ms', 250_000],
  ['1.1s', 1_100_000],
  ['.5s', 500_000],
  ['10min', 600_000_000],
  ['2h', 7_200_000_000],
  ['1d', 86_400_000_000],
])('reads %s', (text, us) => expect(parseDurationUs(text)).toBe(us));

it.each(['', 's', '3', '-1s', '1.2.3s', '1e3s', '3 s', '3w', '3s\n'])('refuses %j', (text) =>
  expect(parseDurationUs(text)).toBe(null),
);

it('gives a number without a unit the one that the caller names', () => {
  expect(['3', '3ms', ''].map((text) => parseDurationUs(text, 's'))).toEqual([3e6, 3e3, null]);
});
