import { runJobs } from '../jobs/run-jobs.ts';
import type { Plan } from '../plan/plan.ts';
import { type Recorded, recordPlan } from './record-plan.ts';
import { Recorder } from './recorder.ts';
import { type Subject, reportOf } from './report.ts';

interface Options {
  readonly codec?: boolean;
  readonly trace?: 'hash' | 'story';
  readonly workload?: 'jobs' | undefined;
}

/** Executes a plan with either workload, and makes its report. */
export async function recordRun(
  plan: Plan,
  subject: Subject,
  { workload, ...options }: Options = {},
): Promise<Recorded> {
  if (workload !== 'jobs') return recordPlan(plan, subject, options);
  let recorder: Recorder | undefined;
  const result = await runJobs(plan, options.trace, (world) => (recorder = new Recorder(world)));
  return { result, report: reportOf(result, recorder!, subject) };
}
