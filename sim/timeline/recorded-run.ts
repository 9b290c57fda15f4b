import { runJobs } from '../jobs/run-jobs.ts';
import type { Plan } from '../plan/plan.ts';
import type { RunResult } from '../run/run-result.ts';
import { type RunOptions, runPlan } from '../run/run.ts';
import type { World } from '../world/world.ts';
import type { Report } from './page-data.ts';
import { Recorder } from './recorder.ts';
import { type Subject, reportOf } from './report.ts';

export interface Recorded {
  readonly result: RunResult;
  readonly report: Report;
}

interface Options extends Pick<RunOptions, 'codec'> {
  readonly trace?: 'hash' | 'story';
  readonly workload?: 'jobs' | undefined;
}

/** Executes a plan and makes its report. */
export async function recordRun(
  plan: Plan,
  subject: Subject,
  { workload, ...options }: Options = {},
): Promise<Recorded> {
  let recorder: Recorder | undefined;
  const onWorld = (world: World): void => void (recorder = new Recorder(world));
  const result =
    workload === 'jobs'
      ? await runJobs(plan, options.trace, onWorld)
      : runPlan(plan, { ...options, onWorld });
  return { result, report: reportOf(result, recorder!, subject) };
}
