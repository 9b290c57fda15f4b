import { expect, it } from 'vitest';
import { at, ElectionWorld } from '../directed/election/world.ts';

it('an idle voter with a short lease tests its disk once in 30 s (restart.R7)', () => {
  const fast = { isDurable: true, leaseUs: at(400), renewUs: at(100), stopBeforeUs: at(40) };
  const world = new ElectionWorld(['a'], fast).start('a').run(5_000);
  const before = world.writes;
  expect(world.run(60_000).writes - before).toBe(2);
});
