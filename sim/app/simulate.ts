import { Observer } from '../invariants/observer.ts';
import type { Violation } from '../invariants/invariants.ts';
import { Trace } from '../kernel/trace.ts';
import { planOf } from '../plan/generate.ts';
import { counted } from '../run/numbers.ts';
import type { Plan } from '../plan/plan.ts';
import { byReference } from '../run/transports.ts';
import { clusterNode } from '../world/cluster-node.ts';
import { World } from '../world/world.ts';
import { type JobRun, Jobs, type SimulatedLeadership } from './jobs.ts';
import type { Resource } from './resources.ts';

export interface SimulateOptions<R extends Record<string, Resource<unknown>>> {
  /** A shipped scenario's name, a seed of the swarm, or a plan. */
  readonly scenario: string | number | Plan;
  /** A seed that replaces the scenario's own. */
  readonly seed?: number;
  /** The resources that jobs write to. Make new ones for each call. */
  readonly resources: R;
  /** The leader-only job, as you would pass it to `node.lead`. */
  readonly job: (leadership: SimulatedLeadership<R>) => Promise<void>;
}

/** The result of running a job only on leaders. */
export interface SimulateReport {
  readonly runs: readonly JobRun[];
  /** Pairs of runs that overlapped, and for how long. */
  readonly overlaps: readonly {
    readonly first: JobRun;
    readonly second: JobRun;
    readonly ms: number;
  }[];
  /**
   * Runs that went on after their node reported `lost`, and for how long. Times in which the
   * process was stopped are included.
   */
  readonly ranAfterLost: readonly { readonly run: JobRun; readonly ms: number }[];
  /** The longest time between two runs in which no job ran. */
  readonly longestGapMs: number;
  /** The problems that the resources report, in words. */
  readonly problems: readonly string[];
  /** Broken invariants of Bellwether itself. There should be none. */
  readonly violations: readonly Violation[];
  /** One sentence. */
  readonly verdict: string;
  readonly safe: boolean;
}

/**
 * Runs a leader-only job on every node of a simulated cluster while faults happen. The report says
 * whether two runs of the job overlapped, whether one went on after its node lost the election, and
 * which problems the resources saw.
 *
 * @throws ScenarioError if there is no scenario of that name.
 */
export async function simulate<R extends Record<string, Resource<unknown>>>(
  options: SimulateOptions<R>,
): Promise<SimulateReport> {
  const planned = await planFor(options.scenario, options.seed);
  // The job runs in one election.
  const plan: Plan = { ...planned, elections: planned.elections.slice(0, 1) };
  const observer = new Observer(plan);
  let jobs: Jobs<R> | null = null;
  const world = new World({
    plan,
    node: clusterNode,
    messagePath: byReference,
    trace: new Trace(),
    observer,
    application: (made) => (jobs = new Jobs(made, options.job, options.resources)),
  });
  const untilUs = plan.calmUs + 2_000_000;
  while (world.step(untilUs)) await microtasks();
  for (const run of jobs!.runs) if (run.end === 'running') run.toUs = untilUs;
  const report = reportOf(jobs!.runs, Object.values(options.resources), observer.violations.list);
  jobs!.end();
  return report;
}

async function planFor(scenario: string | number | Plan, seed: number | undefined): Promise<Plan> {
  if (typeof scenario === 'number') return planOf(scenario);
  if (typeof scenario !== 'string') return scenario;
  const { readScenario } = await import('../runner/files.ts'); // only this module reads files
  return readScenario(scenario, seed).plan;
}

/**
 * Lets the jobs run between two events of the world, at one moment of simulated time. The number of
 * turns is fixed, so that a seed always gives the same run.
 */
async function microtasks(): Promise<void> {
  for (let i = 0; i < 16; i += 1) await Promise.resolve();
}

function reportOf(
  runs: readonly JobRun[],
  resources: readonly Resource<unknown>[],
  violations: readonly Violation[],
): SimulateReport {
  const overlaps: { first: JobRun; second: JobRun; ms: number }[] = [];
  const ordered = [...runs].sort((a, b) => a.fromUs - b.fromUs);
  for (const [i, first] of ordered.entries()) {
    for (const second of ordered.slice(i + 1)) {
      const us = togetherUs(first, second);
      if (us > 0) overlaps.push({ first, second, ms: us / 1_000 });
    }
  }
  const ranAfterLost = runs
    .filter((run) => run.toUs > run.lostUs)
    .map((run) => ({ run, ms: (run.toUs - run.lostUs) / 1_000 }));
  const problems = [...mistakesOf(runs), ...resources.flatMap((resource) => resource.problems())];
  let [longestGapUs, endUs] = [0, Infinity];
  for (const { fromUs, toUs } of runs.flatMap(active).sort((a, b) => a.fromUs - b.fromUs)) {
    longestGapUs = Math.max(longestGapUs, fromUs - endUs);
    endUs = endUs === Infinity ? toUs : Math.max(endUs, toUs);
  }
  const safe = problems.length === 0 && violations.length === 0;
  const [worst] = [...overlaps].sort((a, b) => b.ms - a.ms);
  const overlap =
    worst === undefined
      ? 'never two at once'
      : `${worst.first.node} (term ${worst.first.term}) and ${worst.second.node} (term ${worst.second.term}) ran at once for ${worst.ms.toFixed(1)} ms`;
  return {
    runs,
    overlaps,
    ranAfterLost,
    longestGapMs: longestGapUs / 1_000,
    problems,
    violations,
    safe,
    verdict: `${counted(runs.length, 'run')} of the job, ${overlap}; ${problems.length === 0 ? 'no problem' : problems[0]!}${problems.length > 1 ? ` (and ${problems.length - 1} more)` : ''}`,
  };
}

/**
 * Mistakes in the job itself, each once. Other errors are part of the test: a job may throw because
 * its lease is lost, or because a resource refuses it.
 */
function mistakesOf(runs: readonly JobRun[]): string[] {
  const mistakes = runs.flatMap(({ error }) =>
    error instanceof TypeError || error instanceof ReferenceError ? [String(error)] : [],
  );
  return [...new Set(mistakes)].map((mistake) => `the job threw a ${mistake}`);
}

/** How long both runs overlapped while neither process was stopped. */
function togetherUs(a: JobRun, b: JobRun): number {
  let us = 0;
  for (const x of active(a))
    for (const y of active(b))
      us += Math.max(0, Math.min(x.toUs, y.toUs) - Math.max(x.fromUs, y.fromUs));
  return us;
}

function active(run: JobRun): { fromUs: number; toUs: number }[] {
  const pieces: { fromUs: number; toUs: number }[] = [];
  let fromUs = run.fromUs;
  for (const stop of run.stops) {
    pieces.push({ fromUs, toUs: Math.min(stop.fromUs, run.toUs) });
    fromUs = stop.toUs;
  }
  pieces.push({ fromUs, toUs: run.toUs });
  return pieces.filter((piece) => piece.toUs > piece.fromUs);
}
