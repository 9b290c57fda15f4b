import type { Member } from '../common/member.ts';
import type { Details, DetailsOf, JobFacts, Warn } from '../common/warnings.ts';
import type { Gate, Seat } from '../leadership/gate.ts';
import type { Conduct, LeadOptions } from '../leadership/lead.ts';
import type { Lease } from '../leadership/lease.ts';
import type { SharedHealth } from '../leadership/shared-health.ts';
import type { Survey } from '../node/elections/survey.ts';
import type { LeaderEvent, RunEvent } from '../node/events/types.ts';
import type { LeaderInfo } from '../node/elections/leader-info.ts';
import type { Shares } from './distribute/share-tags.ts';

/*
 * What `schedule`, `distribute` and `withLock` need. A node provides all of it (`node-host.ts`). A
 * program that gets its leases from an agent can provide a `ScheduleHost` of its own.
 */

interface Host {
  /** Aborts when the node begins to close. */
  readonly closing: AbortSignal;
  /** How long a job may take to end after its signal has aborted. */
  readonly drainMs: number;
  /** A timer on the monotonic clock. @returns A function that cancels it. */
  setTimer(afterMs: number, callback: () => void): () => void;
}

/** The time by which schedules run: see `votersTime`. */
export interface ClusterTime {
  /** Unix time in milliseconds; null while it is not known. */
  readonly nowMs: number | null;
  /** The latest of the clocks that agree with `nowMs`. */
  readonly latestMs?: number;
  /** Whether a majority of the voters' clocks lies within a minute of `nowMs`. */
  readonly isAgreed: boolean;
  /** `own`: too few voters report their clocks, so the node's own clock stands in. */
  readonly source: 'voters' | 'own';
}

/** The part of a lease that a schedule needs, and passes on to its runs. */
export type ScheduleLease = Pick<
  Lease,
  | 'name'
  | 'term'
  | 'token'
  | 'exclusive'
  | 'signal'
  | 'held'
  | 'assertHeld'
  | 'verify'
  | 'save'
  | 'inspectSaved'
>;

/** What a schedule needs of its `Seat`. */
export interface ScheduleSeat extends Pick<Seat, 'failures' | 'succeeded' | 'moveIfDue'> {
  failed(backoffMs: number): void | Promise<void>;
}

/** One hold of a schedule's companion lock. */
export interface ControlsLock extends Pick<Lease, 'held' | 'save' | 'inspectSaved'> {
  /** Resolves when somebody else waits for the lock, when it is lost, or when `over` aborts. */
  untilWanted(over: AbortSignal): Promise<void>;
}

export interface ScheduleHost<L extends ScheduleLease = ScheduleLease> extends Host {
  /** Runs `job` in each tenure, as `ClusterNode.lead` does. */
  lead(
    name: string,
    job: (lease: L, seat: ScheduleSeat) => unknown,
    signal: AbortSignal,
  ): Promise<void>;
  /**
   * Waits for a companion lock, and holds it while `use` runs.
   *
   * @throws As `withLock` does. `ERR_OPTIONS` means that the lock cannot be had at all.
   */
  withControls(
    name: string,
    use: (lock: ControlsLock) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void>;
  /** The lease is lost and no job works under it, although a save may still wait for the voters. */
  onWorkEnded?(lease: L): void;
  /** A job has ignored its timeout for `drainMs`. */
  onStuck(details: DetailsOf<'run-stuck'>): void;
  time(): ClusterTime;
  /** The machine's own wall clock, in Unix milliseconds. No run depends on it. */
  wallMs(): number;
  readonly warn: Warn;
  /** Logs what a job threw, and raises the warning `job-failed`. */
  jobFailed(details: JobFacts, error: unknown): void;
  reportRun(event: RunEvent): void;
}

/** What a node knows about who leads. */
export interface LeaderHost extends Host {
  /** This node's name. */
  readonly name: string;
  leaderOf(name: string): Pick<LeaderInfo, 'name' | 'term' | 'reason'>;
  /** Asks the voters who leads `name`, also while this node is no candidate. */
  follow(name: string): void;
  /** @returns A function that removes the listener. */
  onLeader(listener: (event: LeaderEvent) => void): () => void;
  readonly warn: Warn;
}

/** What a caller needs that waits for a name for a limited time. */
export interface WaitHost extends LeaderHost {
  /** The time between two renewals of a lease. */
  readonly renewMs: number;
  /** `unsure`: no majority answers, but the voters have not had much time to. */
  quorum(): 'held' | 'unsure' | 'lost';
  /** Raises the warning `no-quorum`, unless it was raised lately. */
  warnOfNoQuorum(election: string): void;
  /** Logs what a callback of the application threw. */
  callbackFailed(callback: string, error: unknown): void;
}

export interface LockHost extends WaitHost {
  /** Like `lead`, but the bid that has waited longest goes first. @param seat Null for a lock. */
  leadInTurn(
    name: string,
    job: (lease: Lease) => unknown,
    signal: AbortSignal,
    seat: Seat | null,
  ): Promise<void>;
  /** Whether no other node may lead yet. This is also true while a lease that was resigned drains. */
  isKept(lease: Lease): boolean;
}

export interface DistributionHost extends LeaderHost {
  /** Like `lead`, but bids rank by a hash, so the items of a dead node spread over all others. */
  leadByHash(
    name: string,
    job: (lease: Lease) => unknown,
    options: LeadOptions,
    conduct: Conduct,
  ): Promise<void>;
  sharedHealth(name: string, isHealthy: () => unknown): SharedHealth;
  readonly gate: Gate;
  /** How many more elections this node can take part in. */
  freeElections(): number;
  monotonicMs(): number;
  /**
   * Tells the members how many items this node holds.
   *
   * @param text See `shareText`. Null: the node no longer takes part.
   * @throws BellwetherError `ERR_OPTIONS` if the node's tags have no room for another distribution.
   */
  publishShare(name: string, text: string | null): void;
  /** What the live members have published, this node included, by distribution. */
  shares(): ReadonlyMap<string, Shares>;
  /** Calls `listener` when a member has changed. @returns A function that removes the listener. */
  onMember(listener: () => void): () => void;
  logShare(details: Details, text: string): void;
}

/** All that a node provides. */
export interface NodeHost
  extends Omit<ScheduleHost<Lease>, 'lead' | 'withControls'>, LockHost, DistributionHost {
  /** The voters' time or this node's, without a check of the clocks: a follower's readings are old. */
  roughNowMs(): number;
  /** @throws BellwetherError `ERR_NOT_CANDIDATE` if this node may not lead. */
  checkCandidacy(name: string): void;
  readonly leaseMs: number;
  /** The members that run. */
  members(): readonly Member[];
  /** Those of these names, which this node leads, that another node waits for. */
  withSuccessor(names: readonly string[]): readonly string[];
  /** All elections, with the records and controls of the schedules. */
  surveySchedules(): Promise<Survey>;
  /** Sets the tag of `jobs-tag.ts`. */
  publishJobs(text: string | null): void;
}
