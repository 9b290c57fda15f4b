import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { runPlan } from '../../sim/index.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';

/** Failures of the swarm, as `sim shrink` has left them. A mutant shows that each still finds its fault. */
const runOf = (name: string) => {
  const text = readFileSync(new URL(`shrunk/${name}.json`, import.meta.url), 'utf8');
  return runPlan(planOfScenario(JSON.parse(text)).plan);
};

it(
  'with many leases, a hold that comes just before their end reaches shared memory',
  { tags: 'slow' },
  () => {
    expect(runOf('late-hold')).toMatchObject({ verdict: 'pass', violations: [] });
  },
);
