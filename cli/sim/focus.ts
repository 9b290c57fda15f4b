import { featuresOf, focusedSeed } from '../../sim/plan/focus.ts';
import { type Wanted, planOf } from '../../sim/plan/generate.ts';
import type { Plan } from '../../sim/plan/plan.ts';
import { SimUsage } from './options.ts';

/** The seeds of a swarm, or those that stand for them under `--focus`. @throws SimUsage */
export function focusedSeeds(
  from: number,
  to: number,
  focus: string | undefined,
  wanted: (seed: number) => Wanted,
): readonly number[] {
  const seeds = Array.from({ length: to - from + 1 }, (_, i) => from + i);
  if (focus === undefined) return seeds;
  const plan = (seed: number): Plan => planOf(seed, wanted(seed));
  const features = focus.split(',').map((feature) => feature.trim());
  const known = featuresOf(plan);
  const unknown = features.find((feature) => !known.includes(feature));
  if (unknown !== undefined)
    throw new SimUsage(`--focus: no plan has '${unknown}'; the features are ${known.join(', ')}`);
  return seeds.map((seed) => {
    const focused = focusedSeed(seed, features, plan);
    if (focused === null) throw new SimUsage(`--focus: too few plans have all of ${focus}`);
    return focused;
  });
}
