import { expect, it } from 'vitest';
import { rehearse, skippingRuntime } from '../../src/startup/rehearsal.ts';

it('the rehearsal of a handover leads and closes in a few turns, and leaves no timer', async () => {
  let turns = 0;
  const later = (step) => {
    turns += 1;
    setImmediate(() => step());
  };
  expect(await rehearse(skippingRuntime(later))).toBeGreaterThan(0);
  const untilClosed = turns;
  for (let i = 0; i < 5; i += 1) await new Promise(setImmediate);
  expect(untilClosed).toBeLessThan(20);
  expect(turns).toBe(untilClosed);
});
