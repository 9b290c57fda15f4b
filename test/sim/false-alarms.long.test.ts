import { expect, it } from 'vitest';
import { planOf, runPlan } from '../../sim/index.ts';
import { runJobs } from '../../sim/jobs/run-jobs.ts';

it('a node that is given other voters on purpose does not count as a second quorum', () => {
  const { violations, marks } = runPlan(planOf(1247414990));
  expect(marks['other-voters']).toBeGreaterThan(0);
  expect(violations).toEqual([]);
});

it('a run that hangs on purpose ends before a deploy is rehearsed', async () => {
  const { violations, marks } = await runJobs(planOf(1247414297));
  expect(violations).toEqual([]);
  expect(marks['deploy-repeated-run'] ?? marks['deploy-kept-run']).toBe(1);
});
