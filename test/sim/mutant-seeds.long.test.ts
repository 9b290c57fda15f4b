/** @module-tag release */
import { expect, it } from 'vitest';
import { runJobs } from '../../sim/jobs/run-jobs.ts';
import { MUTANTS } from '../mutants/index.ts';
import { SHORT_RUN, shortRunOf } from '../../sim/harness/mutant.ts';
import { planOf } from '../../sim/plan/generate.ts';
import { runPlan } from '../../sim/run/run.ts';

const seedsOf = (workload?: 'jobs' | 'replicas') => [
  ...new Set(MUTANTS.filter((it) => it.workload === workload).flatMap(({ seed }) => seed ?? [])),
];

// A run that fails by itself would seem to find every mutant that names it.
it.each(seedsOf('jobs'))(
  'the short run of seed %i with jobs passes without a planted bug',
  async (seed) => expect((await runJobs(planOf(seed, SHORT_RUN))).verdict).toBe('pass'),
);

it.each(seedsOf('replicas'))(
  'the short run of seed %i with replicas passes without a planted bug',
  (seed) => expect(runPlan(planOf(seed, { ...SHORT_RUN, hasReplicas: true })).verdict).toBe('pass'),
);

it.each(seedsOf())('the short run of seed %i passes without a planted bug', (seed) =>
  expect(runPlan(planOf(seed, SHORT_RUN)).verdict).toBe('pass'),
);

it.each(MUTANTS.filter(({ nodes }) => nodes !== undefined))(
  'the larger run of $id passes without it',
  async (mutant) => {
    const plan = planOf(mutant.seed!, shortRunOf(mutant));
    expect((mutant.workload === 'jobs' ? await runJobs(plan) : runPlan(plan)).verdict).toBe('pass');
  },
);
