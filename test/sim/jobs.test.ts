import { expect, it } from 'vitest';
import { runJobs } from '../../sim/jobs/run-jobs.ts';
import { planOf } from '../../sim/plan/generate.ts';

it(
  'a run with jobs checks their invariants, and is the same each time',
  { tags: 'slow' },
  async () => {
    const plan = planOf(1, { nodes: 3, timing: 'loopback', chaosUs: 8_000_000 });
    const { verdict, checks, traceHash } = await runJobs(plan);
    expect(verdict).toBe('pass');
    for (const id of ['jobs.J1', 'jobs.J2', 'jobs.J4', 'jobs.J5'] as const)
      expect(checks[id], id).toBeGreaterThan(0);
    expect((await runJobs(plan)).traceHash).toBe(traceHash);
  },
);
