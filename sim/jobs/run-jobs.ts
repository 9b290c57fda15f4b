import { isControls, isNote } from '../../src/common/names/controls-name.ts';
import { excuseFor } from '../invariants/excuses.ts';
import { Observer } from '../invariants/observer.ts';
import { Trace, type TraceLevel } from '../kernel/trace.ts';
import type { Plan } from '../plan/plan.ts';
import { convergenceUs, timingOf } from '../plan/timings.ts';
import { gapsOf } from '../run/gaps.ts';
import type { RunResult } from '../run/run-result.ts';
import type { Process } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { watchBlockLimits } from './block-limits.ts';
import { JobChecks, UNEVEN_SHARES } from './checks.ts';
import { LOCK_OF_RUN } from './deployed-run.ts';
import { Maintenance } from './maintenance.ts';
import { Pollers, hasPoller, isOfPoller } from './poller.ts';
import { observePrograms, worldWithPrograms } from './program-world.ts';
import { Program, isPlanned } from './program.ts';
import { LOCK, workloadOf } from './workload.ts';

/** Saved before a test replaces it with a fake. */
const { setImmediate } = globalThis;

/** How often recovery is checked. */
const PIECE_US = 100_000;
/** Beyond the recovery of members and leaders: time for two turns of each caller, and two runs. */
const RECOVERY_LEASES = 30;

class JobsObserver extends Observer {
  /** The nodes that have crashed in the latest event. Promises from before that still go on. */
  readonly justCrashed = new Set<string>();

  /** Notes and the poller are not among the plan's elections, each of which slows every event. */
  override onChange(...args: Parameters<Observer['onChange']>): void {
    const [, , change] = args;
    const isApart = 'name' in change && (isNote(change.name) || isOfPoller(change.name));
    if (!isApart) super.onChange(...args);
  }

  /** A closing node grants locks while a run is in progress, and leaves the cluster after that. */
  protected override hasLeft(process: Process, name: string): boolean {
    const mayServeRun = name === LOCK || name === LOCK_OF_RUN || isControls(name);
    return mayServeRun ? process.node.membership.self.state === 'left' : process.isLeaving;
  }

  override crashed(...args: Parameters<Observer['crashed']>): void {
    this.justCrashed.add(args[0].name);
    super.crashed(...args);
  }

  override sent(node: string, bytes: number, isOver: boolean, nowUs: number): void {
    super.sent(node, bytes, isOver && !this.justCrashed.has(node), nowUs);
  }
}

/**
 * Executes the faults of a plan while every node runs `schedule`, `distribute` and `withLock`. Unlike
 * `runPlan` it is asynchronous, because these are. Equal plans still give equal hashes.
 */
export async function runJobs(
  base: Plan,
  traceLevel?: TraceLevel,
  onWorld?: (world: World) => void,
): Promise<RunResult> {
  const workload = workloadOf(base);
  const { plan } = workload;
  const trace = new Trace(traceLevel);
  const observer = new JobsObserver(plan);
  const checks = new JobChecks(workload, observer.violations);
  const world: World = worldWithPrograms({
    plan,
    trace,
    observer,
    start: (machine, node, local) => {
      maintenance.started(machine, node, local);
      watchBlockLimits(world, machine.process!, local, checks.owners);
      new Program(world, workload, checks, machine, node).start();
      if (hasPoller(plan.seed)) pollers.start(machine, node);
    },
    isExpected: isPlanned,
    hasThreads: true,
    hasGrace: true,
    application: {
      onChange: (_, process, change) => {
        if (change.type === 'lost')
          checks.owners.lost(process, change.name, change.leaseEndUs, world.nowUs);
        if (change.type === 'voters') checks.noteVoters(change.configuration.voters.length);
      },
    },
  });
  const maintenance = new Maintenance(world, workload.hasCordons);
  const pollers = new Pollers(world);
  onWorld?.(world);
  const isBroken = (): boolean => observer.violations.list.length > 0;
  const runUntil = async (untilUs: number): Promise<void> => {
    while (!isBroken() && world.step(untilUs)) {
      // The programs go on at this moment of simulated time, until all of them wait.
      await new Promise((resolve) => setImmediate(resolve));
      observer.justCrashed.clear();
      observePrograms(world);
      checks.owners.observe(world.nowUs);
    }
    if (!isBroken()) world.nowUs = Math.max(world.nowUs, untilUs);
  };

  await runUntil(plan.calmUs);
  const { viewUs, leaderUs } = convergenceUs(plan);
  const { leaseUs } = timingOf(plan).election;
  const boundUs = viewUs + leaderUs + RECOVERY_LEASES * leaseUs + checks.backoffUs;
  let missing = checks.missing(world);
  while (!isBroken() && missing.length > 0 && world.nowUs < plan.calmUs + boundUs) {
    // All else must recover without that help, because standing back may stop no work.
    if (missing.every((one) => one.startsWith(UNEVEN_SHARES))) maintenance.endWaits();
    await runUntil(world.nowUs + PIECE_US);
    missing = checks.missing(world);
  }
  const excuse = isBroken() || missing.length === 0 ? null : excuseFor(world);
  const isLate = missing.length > 0 && excuse === null;
  const us = missing.length === 0 ? world.nowUs - plan.calmUs : null;
  if (!isBroken() && missing.length === 0 && workload.sick === null) {
    // If the schedules may stall, a run can still hang, and `close` would rightly wait for it.
    checks.endHangs();
    await maintenance.rehearse(runUntil);
  }
  return {
    plan,
    verdict: isBroken() ? 'safety' : isLate ? 'liveness' : 'pass',
    missed: [],
    excuse,
    excusedChecks: [...observer.violations.excused],
    violations: observer.violations.list,
    checks: observer.violations.checks,
    views: { us, boundUs, missing: [] },
    leaders: { us, boundUs, missing },
    hits: world.hits,
    closing: null,
    failoverUs: null,
    detections: world.detections.list,
    acquisitions: observer.acquisitions,
    takeovers: observer.takeovers,
    ...gapsOf(world, null),
    closest: observer.closest,
    marks: world.marks.all,
    network: world.network.counters,
    events: trace.count,
    simulatedUs: world.nowUs,
    traceHash: trace.hash,
    story: trace.story,
  };
}
