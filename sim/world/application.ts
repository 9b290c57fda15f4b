import type { ElectionChange } from '../../src/election/host.ts';
import type { MembershipChange } from '../../src/membership/host.ts';
import type { PartitionChange } from '../../src/election/per-partition/partition-claim.ts';
import { Domain, chance, keyed } from '../kernel/keyed-random.ts';
import { StepDownPolicy } from '../../src/api/leadership/step-down-policy.ts';
import { type Plan, orderOf } from '../plan/plan.ts';
import { priorityInPartition } from '../plan/reseed.ts';
import { stableAfterMs, timingOf } from '../plan/timings.ts';
import type { Machine, Process } from './machine.ts';
import type { SimulatedApplication } from './simulated-application.ts';
import type { Controls } from './controls.ts';
import type { RecordUsers } from './record-users.ts';

type WithRecords = Controls & { readonly records: RecordUsers };

/** How soon a supervisor restarts a process that the cluster refused. */
const START_AGAIN_US = 1_000_000;

/**
 * The application on every node. It works while the node leads, and stops some time after the node
 * lost the election: at once, late, or only when the lease is over. Then the node is a candidate
 * again.
 */
export class Application implements SimulatedApplication {
  readonly #world: WithRecords;
  #decisions = 0;
  /** The policies by which leaders step down, by process and election. */
  readonly #stepDowns = new WeakMap<
    Process,
    Map<string, { readonly policy: StepDownPolicy; end: () => void }>
  >();

  constructor(world: WithRecords) {
    this.#world = world;
  }

  onChange(machine: Machine, process: Process, change: MembershipChange | ElectionChange): void {
    const { marks, plan, records } = this.#world;
    if (records.onChange(machine, process, change)) return;
    switch (change.type) {
      case 'elected':
        marks.hit('elected');
        if (this.#isOutranked(machine)) marks.hit('lower-priority-elected');
        this.#watchStepDown(machine, process, change.name);
        break;
      case 'lost':
        marks.hit(`lost-${change.reason}`);
        this.#stepDowns.get(process)?.get(change.name)?.end();
        this.#endJob(machine, process, change);
        break;
      case 'ended': {
        if (process.isLeaving) break;
        const draw = this.#draw(machine);
        const delayUs =
          plan.application.standMaxUs === 0 || this.#world.isCalm
            ? 0
            : draw % plan.application.standMaxUs;
        this.#campaignLater(machine, process, change.name, delayUs);
        break;
      }
      case 'terms-from-clock':
        marks.hit(change.type);
        break;
      case 'voter':
        marks.hit(change.isServing ? 'voter-serves' : 'voter-stops');
        if (!change.isServing || change.isRegistered || !this.#hasTwin(machine)) break;
        marks.hit('twins-apart');
        this.#startAgain(machine, process);
        break;
      case 'rival':
        marks.hit(change.gaveUp ? 'rival-gave-up' : 'rival-refuted');
        if (change.gaveUp) this.#startAgain(machine, process);
        break;
      case 'other-voters':
        if (!change.leaves) break;
        marks.hit('other-voters');
        this.#world.after(0, () => machine.process === process && this.#world.crash(machine));
        break;
      case 'refused':
        if ('name' in change) {
          marks.hit('names-full');
          this.#campaignLater(machine, process, change.name, START_AGAIN_US);
          break;
        }
        marks.hit('refused');
        this.#startAgain(machine, process);
        break;
      case 'warning':
        marks.hit(`warning-${change.code}`);
        break;
      case 'member':
        if (change.after.state === 'failed') marks.hit('held-failed');
        if (change.after.state === 'suspect') marks.hit('held-suspect');
        break;
      default:
    }
  }

  #campaignLater(machine: Machine, process: Process, name: string, delayUs: number): void {
    const world = this.#world;
    world.later(machine, process, delayUs, () => {
      if (process.isLeaving) return;
      if (!process.node.campaign(name, machine.plan.priority, orderOf(world.plan, name)))
        this.#campaignLater(machine, process, name, START_AGAIN_US);
    });
  }

  /** Whether a running candidate has a higher priority in the plan. */
  #isOutranked({ plan: { priority } }: Machine): boolean {
    return this.#world.machines.some(
      ({ mayLead, plan, process }) => mayLead && process !== null && plan.priority > priority,
    );
  }

  /** Whether another process has the same name, or leases may still depend on its votes. */
  #hasTwin({ member, process }: Machine): boolean {
    const { machines, spare, plan, nowUs } = this.#world;
    return [...machines, ...(spare === null ? [] : [spare])].some(
      (other) =>
        other.member === member && other.process !== process && other.isTrusted(plan, nowUs),
    );
  }

  /** Starts a process again, as a supervisor does. One on the spare computer only ends. */
  #startAgain(machine: Machine, process: Process): void {
    const world = this.#world;
    world.after(0, () => {
      if (machine.process !== process) return;
      world.crash(machine);
      if (machine !== world.spare) world.after(START_AGAIN_US, () => world.start(machine, false));
    });
  }

  /** Makes a node a candidate again after its part has met another one with a better leader. */
  onPartitionChange(machine: Machine, process: Process, change: PartitionChange): void {
    if (change.type !== 'lost' || process.isLeaving) return;
    const { plan } = this.#world;
    this.#world.later(machine, process, 0, () =>
      process.node.campaignInPartition(
        change.claim.name,
        priorityInPartition(plan, machine.plan),
        stableAfterMs(plan),
      ),
    );
  }

  /**
   * Steps down by choice as `lead` does, by the same policy. Not after the chaos, because each run
   * must end with a leader that stays.
   */
  #watchStepDown(machine: Machine, process: Process, election: string): void {
    const { turns } = this.#world.plan;
    if (turns === undefined || process.isLeaving) return;
    const ofProcess = this.#stepDowns.getOrInsert(process, new Map());
    const stepDown = ofProcess.getOrInsertComputed(election, () => ({
      policy: this.#policyOf(machine, turns),
      end: () => {},
    }));
    stepDown.end();
    stepDown.end = this.#stepDown(machine, process, election, stepDown.policy);
  }

  /**
   * Checks the policy once per renewal time, as `lead` does.
   *
   * @returns A function that ends the checks.
   */
  #stepDown(
    machine: Machine,
    process: Process,
    election: string,
    policy: StepDownPolicy,
  ): () => void {
    const { renewUs } = timingOf(this.#world.plan).election;
    const nowMs = (): number => this.#world.nowUs / 1_000;
    let isOver = !policy.begin(nowMs());
    const check = (): void => {
      if (isOver) return;
      const verdict = policy.check(() => process.node.successor(election), nowMs());
      if (verdict === null) this.#world.later(machine, process, renewUs, check);
      else if (!this.#world.isCalm) process.node.resign(election, verdict.reason, verdict.to);
    };
    this.#world.later(machine, process, renewUs, check);
    return () => void (isOver = true);
  }

  #policyOf(
    machine: Machine,
    { preemptAfterUs, maxTenureUs }: NonNullable<Plan['turns']>,
  ): StepDownPolicy {
    const options = {
      minTenureMs: 0, // the default is longer than a run
      ...(preemptAfterUs === undefined ? {} : { preemptAfterMs: preemptAfterUs / 1_000 }),
      ...(maxTenureUs === undefined ? {} : { maxTenureMs: maxTenureUs / 1_000 }),
    };
    return new StepDownPolicy(
      { priority: machine.plan.priority, group: '' },
      options,
      timingOf(this.#world.plan).election.renewUs / 1_000,
    );
  }

  #endJob(
    machine: Machine,
    process: Process,
    { name, term }: { readonly name: string; readonly term: number },
  ): void {
    const endJob = (): void => this.#world.jobEnded(process, name, term);
    const { settleNowPpm, settleNeverPpm, settleMaxUs } = this.#world.plan.application;
    const draw = this.#draw(machine);
    if (chance(draw, settleNeverPpm)) return this.#world.marks.hit('job-outlives-lease');
    const now = chance(draw, settleNeverPpm + settleNowPpm) || settleMaxUs === 0;
    this.#world.later(machine, process, now ? 0 : this.#draw(machine) % settleMaxUs, endJob);
  }

  #draw(machine: Machine): number {
    this.#decisions += 1;
    return keyed(this.#world.plan.seed, Domain.application, machine.index, this.#decisions);
  }
}
