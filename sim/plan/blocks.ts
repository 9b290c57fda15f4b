import { Dice } from '../kernel/keyed-random.ts';
import { HALF, MS, Part } from './features.ts';
import type { Plan, Step } from './plan.ts';

interface Drawn {
  readonly features: readonly string[];
  readonly steps: readonly Step[];
  readonly options: Pick<Plan, 'maxBlockUs'>;
}

/**
 * In one plan of four the nodes have `maxBlockMs`, and applications block for up to twice that and a
 * lease. The feature `blocked-loops` adds short blocks to plans with and without it.
 */
export function blocksOf(seed: number, leaseUs: number, calmUs: number): Drawn {
  const dice = new Dice(seed, Part.blocks);
  if (!dice.chance(HALF / 2)) return { features: [], steps: [], options: {} };
  const maxBlockUs = MS * dice.between(Math.floor(leaseUs / MS), Math.floor((4 * leaseUs) / MS));
  const steps = Array.from({ length: dice.between(1, 6) }, (): Step => ({
    atUs: dice.between(0, calmUs - 1),
    do: 'pause',
    node: dice.pick(['leader', 'leader', 'follower', 'old-leader'] as const),
    forUs: dice.between(5 * MS, 2 * maxBlockUs + leaseUs),
    wakeFirst: 'timers',
    why: 'blocked',
  }));
  return { features: ['threads'], steps, options: { maxBlockUs } };
}
