import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { TestMachines } from './machines.ts';

it('time stops when the test ends, even if a caller still waits', async () => {
  // These hooks run in reverse order, so this one follows that of the machines.
  onTestFinished(async () => {
    await setImmediate();
    const { nowUs } = world;
    for (let turn = 0; turn < 20; turn++) await setImmediate();
    expect(world.nowUs).toBe(nowUs);
  });
  const world = new TestMachines();
  world.start('a', { voters: ['a'] });
  void world.run(60_000);
  await world.run(100);
  expect(world.nowUs).toBe(100_000);
});
