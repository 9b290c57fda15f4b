import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createRuntime } from '../../../src/platform/runtime.ts';

it('the runtime tells an event loop that waits from one that only turns', async () => {
  const runtime = createRuntime(1);
  runtime.hasIdled();
  for (let turn = 0; turn < 100; turn += 1) await setImmediate();
  expect(runtime.hasIdled()).toBe(false);
  await expect.poll(() => runtime.hasIdled()).toBe(true);
});
