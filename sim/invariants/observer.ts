import type { Address } from '../../src/common/address.ts';
import { isError } from '../../src/common/call-safely.ts';
import type { ElectionChange } from '../../src/election/host.ts';
import type { MembershipChange } from '../../src/membership/host.ts';
import type { PartitionChange } from '../../src/election/per-partition/partition-claim.ts';
import { type Plan, lockNamesOf } from '../plan/plan.ts';
import { partUs, timingOf } from '../plan/timings.ts';
import type { Machine, Process } from '../world/machine.ts';
import { type CloseCall, LeaseCheck } from './leases.ts';
import type { Configuration } from '../../src/election/reconfiguration/configuration.ts';
import { ConfigurationCheck } from './configuration.ts';
import { FencingCheck } from './fencing.ts';
import { PartitionCheck } from './partitions.ts';
import { NotificationCheck } from './notifications.ts';
import { PromiseCheck } from './promises.ts';
import { type Losses, RecordCheck } from './records.ts';
import { Vacancies } from './vacancies.ts';
import { ViewCheck } from './member-views.ts';
import { Violations, placeOf } from './invariants.ts';

const [M7, R1, R3, R5] = [
  placeOf('member.M7'),
  placeOf('resource.R1'),
  placeOf('resource.R3'),
  placeOf('resource.R5'),
];

const STATE_ALARMS = ['state-lost', 'state-restored', 'state-outdated'];

/** The packet budget of simulated nodes, in bytes. */
const PACKET_BUDGET = 1_400;

/** The checks of one election. */
interface Watched {
  readonly leases: LeaseCheck;
  readonly vacancies: Vacancies;
  readonly fencing: FencingCheck;
  readonly promises: PromiseCheck;
  readonly record: RecordCheck;
}

/**
 * Checks the invariants. It sees true time and the real state of every process, and checks each
 * process after its transitions. It reads that state directly and does not rely on what nodes
 * report.
 */
export class Observer {
  readonly violations = new Violations();
  readonly #plan: Plan;
  readonly #elections: ReadonlyMap<string, Watched>;
  /** The same as a list, because each transition goes through it. */
  readonly #electionList: readonly Watched[];
  /** The plan's elections, and the names of its locks. */
  readonly #names: Map<string, Watched>;
  /** Makes the checks of a name that the plan does not list; null: such a name is not checked. */
  readonly #watchOther: ((name: string) => [string, Watched]) | null;
  /** The locks that each process has led since it was last checked. Others need no check. */
  readonly #locks = new WeakMap<Process, Map<string, Watched>>();
  readonly #losses: Losses = { count: 0 };
  /** The nodes whose state directories were emptied or restored. */
  readonly #damaged = new Set<string>();
  readonly #epochs = new Set<number>();
  readonly #views: ViewCheck;
  readonly #notifications: NotificationCheck;
  readonly #parts: readonly PartitionCheck[];
  readonly #electorate: ConfigurationCheck;
  /**
   * Whether wall clocks can disagree in this plan. If all voters forget the terms, new ones depend
   * on these clocks.
   */
  readonly #wallsDisagree: boolean;

  constructor(plan: Plan, { checksAllNames = false } = {}) {
    this.#plan = plan;
    this.#views = new ViewCheck(this.violations, timingOf(plan).membership.pauseToleranceUs);
    this.#notifications = new NotificationCheck(this.violations);
    this.#parts = (plan.parts ?? []).map(
      (name) => new PartitionCheck(name, partUs(plan), this.violations),
    );
    this.#electorate = new ConfigurationCheck(this.violations);
    const { driftPpm } = timingOf(plan).election;
    const watch = (name: string): [string, Watched] => [
      name,
      {
        leases: new LeaseCheck(name, this.violations),
        vacancies: new Vacancies(),
        fencing: new FencingCheck(name, this.violations),
        promises: new PromiseCheck(name, driftPpm, this.violations),
        record: new RecordCheck(name, this.violations, this.#losses),
      },
    ];
    this.#watchOther = checksAllNames ? watch : null;
    this.#elections = new Map(plan.elections.map(watch));
    this.#electionList = [...this.#elections.values()];
    this.#names = new Map([...this.#elections, ...lockNamesOf(plan).map(watch)]);
    this.#wallsDisagree =
      plan.nodes.some(
        ({ wallMs, wallDrifts, ratePpm }) =>
          wallMs !== plan.nodes[0]!.wallMs || (wallDrifts && ratePpm !== 0),
      ) || plan.steps.some((step) => step.do === 'wall' || step.do === 'drift');
  }

  get acquisitions(): number {
    return this.#sum((leases) => leases.acquisitions);
  }

  get takeovers(): number {
    return this.#sum((leases) => leases.takeovers);
  }

  /**
   * When the first leader was elected, the longest time without a leader that works, and the sum of
   * all such times.
   */
  get gaps(): {
    readonly firstUs: number | null;
    readonly longestUs: number;
    readonly leaderlessUs: number;
  } {
    const all = [...this.#elections.values()].map(({ vacancies }) => vacancies);
    return {
      firstUs: all[0]?.firstUs ?? null,
      longestUs: Math.max(0, ...all.map(({ longestUs }) => longestUs)),
      leaderlessUs: all.reduce((sum, { totalUs }) => sum + totalUs, 0),
    };
  }

  /** The shortest time between a lease that ran out and the next leader. */
  get closest(): CloseCall | null {
    let closest: CloseCall | null = null;
    for (const { leases } of this.#elections.values()) {
      if (leases.closest !== null && (closest === null || leases.closest.slackUs < closest.slackUs))
        closest = leases.closest;
    }
    return closest;
  }

  recordOf(election: string): RecordCheck {
    return this.#names.get(election)!.record;
  }

  /** The state directory of `node` was emptied, restored or left out. */
  damaged(node: string): void {
    this.#damaged.add(node);
  }

  /** Call this again and again while a majority serves that cannot know of its lost state. */
  setUndetectable(isUndetectable: boolean): void {
    this.#losses.isUndetectable = isUndetectable;
    if (!isUndetectable) return;
    this.#losses.count += 1;
    this.#excuseTerms();
  }

  /** Records where an instance is reached from now on. It may advertise another address. */
  reachedAt(node: string, boot: number, address: Address): void {
    this.#views.reachedAt(node, boot, address);
  }

  /** Checks `process` after a transition, or after a change of its machine's clocks. */
  check(machine: Machine, process: Process, canAct: boolean, nowUs: number): void {
    const { membership, election: held } = process.node;
    if (process.claimed !== membership.self) {
      process.claimed = membership.self;
      this.#views.own(process.claimed);
    }
    for (const watched of this.#electionList) checkLease(watched, machine, process, canAct, nowUs);
    const locks = this.#names.size > this.#elections.size ? this.#locks.get(process) : undefined;
    if (locks === undefined) return;
    for (const [name, watched] of locks) {
      checkLease(watched, machine, process, canAct, nowUs);
      if (held.termOf(name) === 0) locks.delete(name);
    }
  }

  /** The application reports that its job of that tenure has ended. */
  jobEnded(process: Process, election: string, term: number): void {
    this.#names.get(election)?.promises.released(process, term);
  }

  /** Starts anew for a new process. */
  started(node: string): void {
    this.#views.started(node);
    this.#notifications.started(node, this.#names.keys());
  }

  /**
   * Checks at the end of a run that the reported changes add up to each view, and that no view has
   * more members than there are.
   */
  finish(machines: readonly Machine[], nowUs: number): void {
    for (const { name, member, process } of machines) {
      if (process === null || member !== name) continue;
      const { members } = process.node.membership;
      this.#views.folded(name, members, nowUs);
      this.violations.check(
        'resource.R6',
        members.size <= machines.length,
        nowUs,
        () => `${name} keeps ${members.size} members, but there are only ${machines.length}`,
      );
    }
  }

  /**
   * Checks a datagram that a node sends.
   *
   * @param bytes Its size; 0 if messages travel by reference.
   * @param isOver Whether its sender has already ended.
   */
  sent(node: string, bytes: number, isOver: boolean, nowUs: number): void {
    if (!this.violations.count(M7, bytes <= PACKET_BUDGET))
      this.violations.broken('member.M7', nowUs, `${node} sent ${bytes} bytes in one datagram`);
    if (!this.violations.count(R1, !isOver))
      this.violations.broken('resource.R1', nowUs, `${node} sent something after its end`);
  }

  /** Checks that a transition threw nothing. `error`: what it threw, or null. */
  stepped(node: string, receiving: boolean, error: unknown, nowUs: number): void {
    if (!this.violations.count(receiving ? R3 : R5, error === null))
      this.violations.broken(
        receiving ? 'resource.R3' : 'resource.R5',
        nowUs,
        `${node}: ${isError(error) ? (error.stack?.split('\n').slice(0, 3).join(' ') ?? error.message) : String(error)}`,
      );
  }

  /** Whether this process may no longer be elected for the name (safety.S10). */
  protected hasLeft(process: Process, _name: string): boolean {
    return process.isLeaving;
  }

  onChange(
    machine: Machine,
    process: Process,
    change: MembershipChange | ElectionChange,
    nowUs: number,
  ): void {
    const { name } = machine;
    const isFromClock = change.type === 'terms-from-clock' || this.#isNewCluster(change);
    if (isFromClock && this.#wallsDisagree) this.#excuseTerms();
    if (change.type === 'warning' && STATE_ALARMS.includes(change.code))
      this.violations.check(
        'safety.S15',
        this.#damaged.has(name),
        nowUs,
        () => `${name} warns ${change.code}, but its state directory is intact`,
      );
    this.#countLosses(machine, change);
    if (change.type === 'voters') this.#epochs.add(change.configuration.epoch);
    if (change.type === 'elected' || change.type === 'lost') {
      const notified = {
        node: name,
        isLeaving: this.hasLeft(process, change.name),
        ranFreely: machine.eachUs === 0 && nowUs > machine.overloadedUntilUs,
        leaderUs: process.clock.peek(nowUs).leaderUs,
        latenessUs: this.#plan.noise.latenessUs,
      };
      const vacancies = this.#elections.get(change.name)?.vacancies;
      if (change.type === 'elected') {
        vacancies?.began(name, nowUs);
        this.#elected(process, change.name, change.term);
      } else {
        vacancies?.ended(name, nowUs);
        this.#names.get(change.name)?.promises.lost(process, change.term);
      }
      this.#notifications.onChange(
        notified,
        change,
        this.#names.get(change.name)?.leases.termOrderRestsOnClocks ?? false,
        nowUs,
      );
    }
    if (machine.member === name)
      this.#views.onChange(name, change as MembershipChange, process.clock.elapsedUs(nowUs), nowUs);
  }

  /** @param byNode Each node's configuration, or the one that it would use if it started now. */
  votersChanged(byNode: ReadonlyMap<string, Configuration>, nowUs: number): void {
    this.#electorate.check(byNode, nowUs);
  }

  crashed({ name: node, member }: Machine, boot: number, nowUs: number): void {
    for (const part of this.#parts) part.crashed(node);
    this.#views.ended(member, boot);
    for (const { leases } of this.#names.values()) leases.crashed(node, nowUs);
    this.stopped(node, nowUs);
  }

  /** The process was stopped or has ended. */
  stopped(node: string, nowUs: number): void {
    for (const { vacancies } of this.#elections.values()) vacancies.ended(node, nowUs);
  }

  /** The process runs again and continues what it still leads. */
  resumed(node: string, process: Process, nowUs: number): void {
    const { leaderUs } = process.clock.peek(nowUs);
    for (const [election, { vacancies }] of this.#elections)
      if (process.node.election.isHeld(election, leaderUs)) vacancies.began(node, nowUs);
  }

  onPartitionChange(
    machine: Machine,
    process: Process,
    change: PartitionChange,
    nowUs: number,
  ): void {
    for (const part of this.#parts) part.onChange(machine.name, process.boot, change, nowUs);
  }

  checkParts(
    machines: readonly Machine[],
    isCut: (from: number, to: number) => boolean,
    nowUs: number,
  ): void {
    for (const part of this.#parts) part.check(machines, isCut, nowUs);
  }

  /** Whether replicas have just begun a cluster. */
  #isNewCluster(change: MembershipChange | ElectionChange): boolean {
    if (this.#plan.replicas === undefined || change.type !== 'voters') return false;
    return !this.#epochs.has(change.configuration.epoch);
  }

  #excuseTerms(): void {
    for (const { leases, fencing } of this.#names.values()) {
      leases.termOrderRestsOnClocks = true;
      fencing.reset();
    }
  }

  #elected(process: Process, name: string, term: number): void {
    if (this.#watchOther !== null && !this.#names.has(name))
      this.#names.set(...this.#watchOther(name));
    const watched = this.#names.get(name);
    watched?.record.elected(term);
    if (watched === undefined || this.#elections.has(name)) return;
    this.#locks.getOrInsert(process, new Map()).set(name, watched);
  }

  /**
   * Counts what may lose a saved value by docs/reference/guarantees.md. A voter that has kept its
   * disk is not excused if it goes on with too few answers: it still has all that it ever
   * confirmed.
   */
  #countLosses(machine: Machine, change: MembershipChange | ElectionChange): void {
    const losses = this.#losses;
    const hasState = machine.hasStateDir(this.#plan) && !this.#damaged.has(machine.name);
    if (this.#plan.replicas !== undefined) losses.count += Number(this.#isNewCluster(change));
    else if (change.type === 'terms-from-clock' && !hasState) losses.count += 1;
    else if (change.type === 'voters' && change.configuration.epoch > 0) losses.count += 1;
  }

  #sum(of: (leases: LeaseCheck) => number): number {
    let sum = 0;
    for (const { leases } of this.#elections.values()) sum += of(leases);
    return sum;
  }
}

function checkLease(
  { leases, fencing, promises }: Watched,
  machine: Machine,
  process: Process,
  canAct: boolean,
  nowUs: number,
): void {
  const { election } = process.node;
  const name = leases.election;
  const term = election.termOf(name);
  if (term === 0) return leases.check(machine.name, process.boot, 0, -Infinity, canAct, nowUs);
  const leaseEndUs = election.leaseEndUs(name);
  // A node that has closed while its job ran keeps the term, but has no lease to sleep with.
  const asleepUs = leaseEndUs === -Infinity ? -Infinity : Infinity;
  const endUs = canAct ? process.clock.when(leaseEndUs, nowUs) : asleepUs;
  leases.check(machine.name, process.boot, term, endUs, canAct, nowUs);
  if (!canAct || endUs <= nowUs) return;
  fencing.write(machine.name, term, nowUs);
  promises.asked(machine.name, process, term, leaseEndUs, nowUs);
}
