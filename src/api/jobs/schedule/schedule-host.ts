import type { DetailsOf, JobFacts, Warn } from '../../../common/warnings/warnings.ts';
import type { Introspection, Notice } from '../../../node/introspection.ts';
import type { PlacedJob } from '../../leadership/placed-job.ts';
import type { Lease } from '../../leadership/lease.ts';
import type { RunEvent } from '../../../common/run-event.ts';
import type { StopSignal, TimerSource } from '../../../node/waiting.ts';
import type { History } from '../../../exchange/history/entries.ts';

/** The time by which schedules run: see `votersTime`. */
export interface ClusterTime {
  /** Unix time in milliseconds; null while it is not known. */
  readonly nowMs: number | null;
  /** The latest of the clocks that agree with `nowMs`. */
  readonly latestMs?: number;
  /** Whether a majority of the voters' clocks lies within a minute of `nowMs`. */
  readonly isAgreed: boolean;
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

/** What a schedule needs of its `PlacedJob`. */
export interface PlacedSchedule extends Pick<PlacedJob, 'failures' | 'succeeded' | 'moveIfDue'> {
  /** See `lineageOf`. Without it, deaths during runs are not counted. */
  readonly lineage?: string;
  failed(backoffMs: number): void | Promise<void>;
  crashed?(count: number, forMs: number): void | Promise<void>;
}

/** One hold of a schedule's controls lock. */
export type ControlsLock = Pick<Lease, 'held' | 'save' | 'inspectSaved'>;

/** One hold of the lock with the value that runs save. */
export type ValueLock = Pick<Lease, 'save' | 'inspectSaved' | 'deleteSaved' | 'release'>;

/** @param untilWanted Resolves when another waits for the lock, it is lost, or `over` aborts. */
export type UseControls = (
  lock: ControlsLock,
  untilWanted: (over: StopSignal) => Promise<void>,
) => Promise<void>;

/** How the runs of a schedule learn of a stop, and how their host learns of the runs. */
export interface Stopping<L extends ScheduleLease = ScheduleLease> extends Pick<
  Introspection,
  'abort'
> {
  /** Aborts when the host begins to close. The run in progress goes on, and no other one begins. */
  readonly closingOf: (lease: L) => StopSignal;
  /** Calls the job, so that the locks which it takes belong to its run. */
  call(job: () => unknown, notice: Notice): unknown;
  /** A run lasts from just before its job until its end is saved. */
  setInRun(lease: L, isInRun: boolean): void;
  /** Waits while the host may be about to close, or until `lost` aborts. */
  untilExpectedClose(lost: AbortSignal): Promise<void> | void;
}

/** What a schedule needs. A node provides it, and so does a program with leases from an agent. */
export interface ScheduleHost<L extends ScheduleLease = ScheduleLease> extends TimerSource {
  /** How long a job may take to end after its signal has aborted. */
  readonly drainMs: number;
  readonly leaseMs: number;
  /** See `NodeSettings`. */
  readonly timeoutAdvice?: string | undefined;
  /**
   * Runs `job` in each tenure, as `ClusterNode.lead` does. The caller aborts `signal` at the latest
   * when this has settled.
   */
  lead(
    name: string,
    job: (lease: L, placed: PlacedSchedule) => unknown,
    signal: StopSignal,
  ): Promise<void>;
  /**
   * Waits for a controls lock, and holds it while `use` runs.
   *
   * @throws As `withLock` does. `ERR_OPTIONS` means that there is no room for the lock.
   */
  withControls(name: string, use: UseControls, signal: StopSignal): Promise<void>;
  /** Takes the lock of the runs' value, also during a drain. It must not outlast `lease`. */
  lockValue(lease: L): Promise<ValueLock>;
  readonly stopping: Stopping<L>;
  /** The schedules of this process whose attempt in progress is a suspect. See `isSuspect`. */
  readonly suspects: Set<string>;
  /** The lease is lost and no job works under it, although a save may still wait for the voters. */
  onWorkEnded?(lease: L): void;
  /** A job has ignored its timeout or its cancellation for `drainMs`. */
  onStuck(details: DetailsOf<'run-stuck'>): void;
  /** The newest entries of a schedule's history, unfolded; null if there is no answer. */
  pastOf(name: string, signal: AbortSignal): Promise<Pick<History, 'entries' | 'missing'> | null>;
  time(): ClusterTime;
  /** Reads the time for all idle schedules together. Without it, each reads the time by itself. */
  readonly timeWatch?: { add(listener: (time: ClusterTime) => void): () => void };
  /** The local zone, for a warning. Null if that is UTC, or if another schedule has warned. */
  takeLocalZone(): string | null;
  /** The machine's own wall clock, in Unix milliseconds. No run is early by it. */
  wallMs(): number;
  /** A monotonic clock. */
  elapsedMs(): number;
  readonly warn: Warn;
  /** Logs what a job threw, and raises the warning `job-failed`. */
  jobFailed(details: JobFacts, error: unknown): void;
  reportRun(event: RunEvent): void;
}
