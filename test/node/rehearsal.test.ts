import { expect, it } from 'vitest';
import { privateNode, rehearseInThread, skippingRuntime } from '../../src/startup/private-node.ts';
import { rehearse } from '../../src/startup/rehearsal.ts';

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

it("the rehearsal in the node's thread leads and closes", async () => {
  const local = privateNode(skippingRuntime((step) => void setImmediate(step)));
  expect(await rehearseInThread(local)).toBeGreaterThan(0);
  expect(local.isClosed).toBe(true);
});
