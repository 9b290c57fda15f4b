import { describe, expect, it } from 'vitest';
import { replaying } from '../../sim/harness/replays.ts';
import { planOf, runPlan } from '../../sim/index.ts';

describe('sealed datagrams in the simulator', () => {
  it.each([1, 2, 3])(
    'keep the run of seed %i safe from an attacker who replays recorded ones of all instances',
    (seed) => {
      const messagePath = replaying(seed);
      const { verdict, violations } = runPlan(planOf(seed), { carriage: messagePath });
      expect(violations).toEqual([]);
      expect(verdict).toBe('pass');
      expect(messagePath.replayed()).toBeGreaterThan(1_000);
    },
  );
});
