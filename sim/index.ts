/**
 * The deterministic simulator. It runs the shipped protocol in virtual time with all kinds of
 * faults, while an observer with true time checks the invariants.
 *
 * `runPlan(planOf(seed))` is a whole run. A seed gives the same run on every machine.
 */

/** Makes a plan from a seed. */
export { type Wanted, planOf } from './plan/generate.ts';
/** A plan is plain data. You can write one by hand, or keep it in a file. */
export type {
  ApplicationPlan,
  Cut,
  NodePlan,
  Noise,
  Plan,
  Step,
  Target,
  Tuning,
} from './plan/plan.ts';
export { CALM_APPLICATION, NO_NOISE } from './plan/plan.ts';
/** Executes a plan and judges it. */
export { type RunOptions, runPlan } from './run/run.ts';
export type { Convergence, RunResult } from './run/run-result.ts';
export type { Detection } from './world/detections.ts';
export { tellRun } from './run/report.ts';
/** The invariants that are checked at every transition. */
export { INVARIANTS, type InvariantId, type Violation } from './invariants/invariants.ts';
export type { CloseCall } from './invariants/leases.ts';
export { type StoryLine, type TraceLevel, Trace, firstDifference } from './kernel/trace.ts';

/** Runs your own leader-only job on simulated nodes while faults happen. */
export { simulate } from './app/simulate.ts';
export type {
  ServiceTools,
  SimulateDistributeOptions,
  SimulateLockOptions,
  SimulateOptions,
  SimulateScheduleOptions,
  SimulateServiceOptions,
  SimulatedLeadership,
  SimulatedRun,
} from './app/options.ts';
export type { SimulateReport } from './app/report.ts';
export type { JobRun } from './app/jobs.ts';
/** Simulated resources for jobs to write to. */
export {
  type Resource,
  type Write,
  counter,
  cron,
  fencedStore,
  plainStore,
} from './app/resources.ts';
