import { Dice } from '../kernel/keyed-random.ts';
import { Part } from './features.ts';
import type { Plan } from './plan.ts';

/** A combination that is rarer than this would take longer to find than to run. */
const TRIES = 5_000;
/** Number of plans to sample, enough to show every feature. */
const SAMPLE = 500;

/**
 * The seed that stands for `seed` in a swarm that concentrates on plans with all of these features.
 * It is an ordinary seed, so a run is repeated and shrunk without the focus.
 *
 * @returns Null if no plan has them all.
 */
export function focusedSeed(
  seed: number,
  features: readonly string[],
  planOf: (seed: number) => Plan,
): number | null {
  const dice = new Dice(seed, Part.focus);
  for (let tries = 0; tries < TRIES; tries += 1) {
    const drawn = dice.between(0, 0x7fff_ffff);
    const present = planOf(drawn).features;
    if (features.every((feature) => present.includes(feature))) return drawn;
  }
  return null;
}

/** The features that these plans can have, in alphabetical order. */
export function featuresOf(planOf: (seed: number) => Plan): readonly string[] {
  const all = Array.from({ length: SAMPLE }, (_, seed) => planOf(seed).features);
  return [...new Set(all.flat())].sort();
}
