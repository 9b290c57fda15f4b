import { expect, it } from 'vitest';
import { gapText } from '../../web/timeline/format.ts';

it.each([
  ['both leaders were seen', {}, 100, false],
  ['the successor has measured it', { isGapKnown: true }, null, false],
  ['the agent has only heard of it', {}, null, true],
])('the length of a failover where %s', (_, from, marginMs, isEstimate) => {
  expect(gapText({ from, marginMs, lengthMs: 1_500 }).includes('estimate')).toBe(isEstimate);
});
