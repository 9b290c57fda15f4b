import { parentPort } from 'node:worker_threads';
import { runJobs } from '../jobs/run-jobs.ts';
import { planOf } from '../plan/generate.ts';
import type { Plan } from '../plan/plan.ts';
import { runPlan } from '../run/run.ts';
import { recordRun } from '../timeline/recorded-run.ts';
import type { Subject } from '../timeline/report.ts';
import type { Task, TaskResult } from './pool.ts';
import { replaying } from './replays.ts';
import { type RunSummary, internalError, summaryOf } from './summary.ts';

/** Runs a task in a worker thread, and posts its result. */
export function runTask(task: Task): void {
  if (task.reportOn !== undefined) void record(task, task.reportOn);
  else if (task.workload === 'jobs') void runJobsOf(task);
  else run(task);
}

async function record(task: Task, subject: Subject): Promise<void> {
  const plan = plansOf(task)[0]!;
  const outcome = await recordRun(plan, subject, { workload: task.workload }).then(
    ({ result, report }) => ({ rows: [summaryOf(result)], report }),
    (error: unknown) => ({ rows: [internalError(plan.seed, error)] }),
  );
  parentPort!.postMessage({ id: task.id, ...outcome } satisfies TaskResult);
}

async function runJobsOf(task: Task): Promise<void> {
  const rows: RunSummary[] = [];
  for (const plan of plansOf(task)) {
    const row = await runJobs(plan).then(summaryOf, (error: unknown) =>
      internalError(plan.seed, error),
    );
    rows.push(row);
    if (task.untilFailure && row.verdict !== 'pass') break;
  }
  parentPort!.postMessage({ id: task.id, rows } satisfies TaskResult);
}

const plansOf = ({ plans, seeds, wanted }: Task): readonly Plan[] =>
  plans ?? seeds.map((seed) => planOf(seed, wanted));

function run(task: Task): void {
  const rows: RunSummary[] = [];
  for (const plan of plansOf(task)) {
    let row: RunSummary;
    try {
      row = summaryOf(
        runPlan(plan, task.replays === true ? { carriage: replaying(plan.seed) } : {}),
      );
      if (task.twice === true) {
        const again = runPlan(plan).traceHash;
        if (again !== row.traceHash)
          row = {
            ...row,
            verdict: 'internal',
            words: `run again, the trace is ${again}, not ${row.traceHash}`,
          };
      }
      if (task.codecEvery > 0 && plan.seed % task.codecEvery === 0) {
        const again = runPlan(plan, { codec: true }).traceHash;
        if (again !== row.traceHash)
          row = {
            ...row,
            verdict: 'internal',
            words: `through the codec the trace is ${again}, not ${row.traceHash}`,
          };
      }
    } catch (error) {
      row = internalError(plan.seed, error);
    }
    rows.push(row);
    if (task.untilFailure && row.verdict !== 'pass') break;
  }
  parentPort!.postMessage({ id: task.id, rows } satisfies TaskResult);
}
