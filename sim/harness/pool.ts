import type { Worker } from 'node:worker_threads';
import type { Wanted } from '../plan/generate.ts';
import type { Plan } from '../plan/plan.ts';
import type { Mutant } from './mutant.ts';
import type { Report } from '../../src/admin/page/page-data.ts';
import type { Subject } from '../timeline/report.ts';
import { type RunSummary, internalError } from './summary.ts';
import { startThread } from './threads.ts';

/** A task for one worker: plans made from `seeds`, or `plans` as they are. */
export interface Task {
  readonly id: number;
  readonly seeds: readonly number[];
  readonly wanted: Wanted;
  /** `jobs`: the nodes run `schedule`, `distribute` and `withLock`. Default: plain elections. */
  readonly workload?: 'jobs' | undefined;
  /** Plans to run instead of seeds. */
  readonly plans?: readonly Plan[];
  /** One seed in this many runs again through the codec, and both hashes must be equal; 0: none. */
  readonly codecEvery: number;
  /** Whether datagrams are sealed, while an attacker replays recorded ones. */
  readonly replays?: boolean;
  /** Whether each plan runs twice, and both hashes must be equal. */
  readonly twice?: boolean;
  /** With a mutant: runs all scripts, or the one with this id, instead of plans. */
  readonly directed?: 'all' | { readonly id: string };
  /** Makes the report of the first plan, about this subject, and runs no other. */
  readonly reportOn?: Subject;
  /** Whether to stop at the first failure. */
  readonly untilFailure: boolean;
}

export interface TaskResult {
  readonly id: number;
  readonly rows: readonly RunSummary[];
  readonly report?: Report;
}

/** Tasks are small, so that progress is reported often and all workers finish together. */
export const SEEDS_PER_TASK = 4;

export interface PoolOptions {
  readonly jobs: number;
  /**
   * A task that takes longer is aborted, because a bug may cause an endless loop. Default: two
   * minutes, plus the length of the chaos in all its runs if the task sets one.
   */
  readonly timeoutMs?: number;
  /** A bug to plant in the protocol. */
  readonly mutant?: Mutant | undefined;
  onRows?(rows: readonly RunSummary[]): void;
  /** Whether these rows are enough to stop. */
  enough?(rows: readonly RunSummary[]): boolean;
}

const startWorker = (mutant: Mutant | null): Worker => startThread('worker', { mutant });

/** Opens one worker that runs plans on request. */
export function openWorker(mutant: Mutant | null): {
  run(plans: readonly Plan[], workload?: 'jobs'): Promise<readonly RunSummary[]>;
  /** The result has no report if the simulator itself threw. */
  record(plan: Plan, subject: Subject, workload?: 'jobs'): Promise<TaskResult>;
  [Symbol.asyncDispose](): Promise<void>;
} {
  const worker = startWorker(mutant);
  let id = 0;
  const task = (plans: readonly Plan[], workload?: 'jobs'): Task => {
    id += 1;
    return { id, seeds: [], wanted: {}, plans, workload, codecEvery: 0, untilFailure: false };
  };
  return {
    run: async (plans, workload) => (await ask(worker, task(plans, workload))).rows,
    record: (plan, reportOn, workload) => ask(worker, { ...task([plan], workload), reportOn }),
    [Symbol.asyncDispose]: () => worker[Symbol.asyncDispose](),
  };
}

/** Runs tasks on worker threads. The results do not depend on the number of threads. */
export async function runTasks(
  tasks: readonly Task[],
  options: PoolOptions,
): Promise<RunSummary[]> {
  const waiting = [...tasks];
  const rows: RunSummary[] = [];
  let stopped = false;
  const timeoutMs = ({ seeds, wanted: { chaosUs = 0 } }: Task): number =>
    options.timeoutMs ?? 120_000 + (seeds.length * chaosUs) / 1_000;
  const work = async (): Promise<void> => {
    let worker = startWorker(options.mutant ?? null);
    try {
      for (let task = waiting.shift(); task !== undefined && !stopped; task = waiting.shift()) {
        let found: readonly RunSummary[];
        try {
          ({ rows: found } = await ask(worker, task, timeoutMs(task)));
        } catch (error) {
          found = [internalError(task.plans?.[0]?.seed ?? task.seeds[0] ?? 0, error)];
          await worker.terminate();
          worker = startWorker(options.mutant ?? null);
        }
        rows.push(...found);
        options.onRows?.(found);
        if (options.enough?.(found) === true) stopped = true;
      }
    } finally {
      await worker.terminate();
    }
  };
  await Promise.all(
    Array.from({ length: Math.max(1, Math.min(options.jobs, tasks.length)) }, work),
  );
  return rows;
}

function ask(worker: Worker, task: Task, timeoutMs = Infinity): Promise<TaskResult> {
  return new Promise((resolve, reject) => {
    const [cpuBefore, loopBefore] = [process.cpuUsage(), worker.performance.eventLoopUtilization()];
    const check = (): void => {
      // On a busy machine, a worker that computes may have had little of that time.
      const { user, system } = process.cpuUsage(cpuBefore);
      const leftMs = timeoutMs - (user + system) / 1_000;
      if (leftMs > 0 && worker.performance.eventLoopUtilization(loopBefore).utilization > 0.5)
        timer = setTimeout(check, leftMs);
      else
        settle(() => reject(new Error(`it did not come to an end within ${timeoutMs / 1_000} s`)));
    };
    let timer = timeoutMs === Infinity ? undefined : setTimeout(check, timeoutMs);
    const settle = (act: () => void): void => {
      clearTimeout(timer);
      worker.off('message', onMessage).off('error', onError).off('exit', onExit);
      act();
    };
    const onMessage = (result: TaskResult): void => settle(() => resolve(result));
    const onError = (error: unknown): void => settle(() => reject(error));
    const onExit = (code: number): void =>
      settle(() => reject(new Error(`a worker ended with code ${code}`)));
    worker.on('message', onMessage).on('error', onError).on('exit', onExit);
    worker.postMessage(task);
  });
}

export function seedTasks(
  from: number,
  to: number,
  wanted: Wanted,
  codecEvery: number,
  untilFailure = false,
): Task[] {
  const tasks: Task[] = [];
  for (let seed = from; seed <= to; seed += SEEDS_PER_TASK) {
    const seeds = Array.from(
      { length: Math.min(SEEDS_PER_TASK, to - seed + 1) },
      (_, i) => seed + i,
    );
    tasks.push({ id: tasks.length, seeds, wanted, codecEvery, untilFailure });
  }
  return tasks;
}
