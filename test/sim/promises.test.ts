import { expect, it } from 'vitest';
import { Violations } from '../../sim/invariants/invariants.ts';
import { PromiseCheck } from '../../sim/invariants/promises.ts';
import type { Process } from '../../sim/world/machine.ts';

const processOf = (boot: number) =>
  ({ boot, clock: { peek: (leaderUs: number) => ({ leaderUs }) } }) as unknown as Process;

it.each([
  ['its first lease', 1_000_000, ['safety.S13']],
  ['no later renewal', 2_500_000, []],
])('a leader that is told to stop as it is elected was promised %s', (_, nextUs, broken) => {
  const violations = new Violations();
  const check = new PromiseCheck('job', 0, violations);
  const [first, next] = [processOf(1), processOf(2)];
  check.lost(first, 7);
  check.asked('a', first, 7, 2_000_000, 0);
  check.asked('a', first, 7, 2_900_000, 900_000);
  check.asked('b', next, 8, nextUs + 2_000_000, nextUs);
  expect(violations.list.map(({ id }) => id)).toEqual(broken);
});
