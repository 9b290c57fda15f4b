import { expect, it } from 'vitest';
import { SHORT_RUN } from '../../sim/harness/mutant.ts';
import { planOf } from '../../sim/plan/generate.ts';
import { runPlan } from '../../sim/run/run.ts';

const plans = Array.from({ length: 200 }, (_, i) => planOf(i + 1, SHORT_RUN))
  .filter(({ features }) => features.includes('many-names'))
  .slice(0, 6);

it.each(plans)('seed $seed passes if each step handles a single name', (plan) =>
  expect(runPlan({ ...plan, namesAtOnce: 1 })).toMatchObject({ verdict: 'pass', violations: [] }),
);
