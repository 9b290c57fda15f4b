import { STAND_BACK_MS } from '../../../common/restarts.ts';
import type { DoneReason } from '../../../common/text/run-doubts.ts';
import { LONGEST_DELAY_MS } from '../../leadership/job-runner.ts';
import type { LeadOptions } from '../../leadership/lead.ts';
import type { LeaseRecord } from '../../leadership/lease-record.ts';
import { LinkedStop } from '../../../node/waiting.ts';
import type { RunEvent, RunOutcome } from '../../../common/run-event.ts';
import { dueTimesOf } from './cron/due-times.ts';
import type { Times } from './cron/times.ts';
import { EarlierTenures } from './earlier-tenures.ts';
import { Moment } from './moment.ts';
import { RunCrashes } from './run-crashes.ts';
import { type Guarantee, type Run, type RunWithCheckpoint, type StopNotice, runOf } from './run.ts';
import type { ScheduleHost, ScheduleLease, PlacedSchedule } from './schedule-host.ts';
import { type Pause, isActive } from './controls/schedule-controls.ts';
import { type OpenRun, type ScheduleRecord, doneReasonOf, isFailing } from './schedule-record.ts';
import { type RunnerSettings, ScheduleRunner } from './schedule-runner.ts';

/**
 * A node whose run has failed bids last for this many due times, and twice as many after each further
 * failure, up to `DOUBLINGS_MAX` times. A backoff in seconds would give a nightly job back by morning.
 */
const BACKOFF_DUE_TIMES = 10;
const DOUBLINGS_MAX = 3;
const BACKOFF_MAX_MS = 2 ** 31 - 1;

export type { Run, RunWithCheckpoint };

export interface ScheduleOptions extends Pick<LeadOptions, 'isHealthy'> {
  /** An IANA name such as `Europe/Berlin`. Default: `UTC`, never the machine's zone. */
  readonly timeZone?: string | undefined;
  /**
   * What happens to a run whose node dies or loses its lease before the run is saved as finished:
   *
   * - `at-least-once` (default): the next leader repeats it, even if its work was complete.
   * - `at-most-once`: it is not repeated, even if its work had not begun.
   */
  readonly guarantee?: Guarantee | undefined;
  /** No run begins later than this after its due time. Milliseconds; default: no limit. */
  readonly maxLateMs?: number | undefined;
  /**
   * After this time the run's signal aborts, and the run has failed even if the job then returns. No
   * other run begins until the job has ended. Milliseconds; default: no limit.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * How often a run that has failed is tried again, after one second and then growing delays of up
   * to a minute, until a later time is due. Default: 0. Not with `at-most-once`.
   */
  readonly retries?: number | undefined;
  /**
   * What happens to the schedule when a run has failed:
   *
   * - `resign` (default): it moves to another node, if there is one.
   * - `retry`: it stays on this node.
   * - `throw`: it ends on this node, and `schedule` rejects with the job's error.
   */
  readonly onError?: 'retry' | 'resign' | 'throw' | undefined;
  /**
   * −1,000 to 1,000. Between two runs, the schedule moves to a candidate of higher priority.
   * Default: the node's priority.
   */
  readonly priority?: number | undefined;
  /** Ends the schedule on this node. A running job is told to stop. */
  readonly signal?: AbortSignal | undefined;
}

/** What a node knows about one of its schedules. */
export interface ScheduleStatus {
  readonly name: string;
  readonly cron: string;
  readonly timeZone: string;
  readonly guarantee: Guarantee;
  /** Whether this node leads the schedule. Only then are `last` and `lastSuccess` up to date. */
  readonly isLeader: boolean;
  /** The first due time that no run has begun for. If it is in the past, the job is overdue. */
  readonly next: Date | null;
  /** The run that is at work on this node. */
  readonly running: Pick<Run, 'due' | 'attempt'> | null;
  /** The next attempt of a run that has failed, if this node leads. */
  readonly retry: (Pick<Run, 'due' | 'attempt'> & { readonly at: Date }) | null;
  /** The pause that is in force, if this node leads. `until` is null if it has no end. */
  readonly paused: {
    readonly since: Date;
    readonly until: Date | null;
    readonly reason: string | null;
  } | null;
  /** The latest outcome on any node, as of this node's last tenure. */
  readonly last:
    (Pick<RunEvent, 'due' | 'attempt' | 'outcome'> & { readonly reason?: DoneReason }) | null;
  /** When the job last returned on any node, as of this node's last tenure. */
  readonly lastSuccess: Date | null;
  /** How many `run` events this node has emitted. */
  readonly outcomes: Readonly<Record<RunOutcome, number>>;
}

/** The first due time that no run has begun for, as the node knows it that would have to know. */
export interface Pending {
  readonly dueMs: number;
  /** Whether an earlier run is in its way. */
  readonly isRunning: boolean;
}

/** @internal One call of `ClusterNode.schedule`. */
export class Schedule<L extends ScheduleLease = ScheduleLease> {
  readonly #host: ScheduleHost<L>;
  readonly name: string;
  readonly #cron: string;
  readonly #options: ScheduleOptions & Pick<ScheduleStatus, 'timeZone' | 'guarantee'>;
  readonly #times: Times;
  readonly #outcomes = { done: 0, failed: 0, interrupted: 0, skipped: 0 };
  /** The runner of the present tenure. */
  #runner: ScheduleRunner<L> | null = null;
  /** The record as this node's last tenure left it. */
  #record: ScheduleRecord | null = null;
  /** Since when no leader is known, in Unix milliseconds; null while one is. */
  #leaderlessMs: number | null;
  readonly #called: Moment;
  /** Since when nobody has run the schedule; null while another node leads. */
  #unled: Moment | null;
  readonly #earlier: EarlierTenures;

  /** @throws BellwetherError `ERR_OPTIONS` if the expression or zone is wrong, or never due. */
  constructor(host: ScheduleHost<L>, name: string, cron: string, options: ScheduleOptions) {
    const { timeZone = 'UTC', guarantee = 'at-least-once' } = options;
    this.#host = host;
    this.name = name;
    this.#cron = cron;
    this.#earlier = new EarlierTenures(host);
    this.#options = { ...options, timeZone, guarantee };
    this.#called = this.#unled = new Moment(host);
    this.#leaderlessMs = this.#nowMs();
    this.#times = dueTimesOf(cron, timeZone, this.#leaderlessMs);
    const mayMeanLocal = options.timeZone === undefined && this.#times.dependsOnZone;
    const localZone = mayMeanLocal ? host.takeLocalZone() : null;
    for (const message of this.#times.warnings(this.#leaderlessMs, localZone))
      host.warn('doubtful-argument', { message: `schedule '${name}': ${message}` });
  }

  get hash(): string {
    return this.#times.hash;
  }

  get isLeader(): boolean {
    return this.#runner !== null;
  }

  get isFailing(): boolean {
    return isFailing(this.#runner?.record) && this.#pause === null;
  }

  /** Null during a pause, and on a follower: it takes it that the leader does its work. */
  get pending(): Pending | null {
    const runner = this.#runner;
    const upToMs = runner?.upToMs ?? this.#leaderlessMs;
    if (upToMs === null || this.#pause !== null) return null;
    const dueMs = this.#times.next(this.#afterPause(upToMs));
    return dueMs === Infinity ? null : { dueMs, isRunning: (runner?.running ?? null) !== null };
  }

  /**
   * Runs the schedule in each tenure of this node.
   *
   * @param job Also gets the schedule's lease.
   * @returns Resolves as `lead` does.
   * @throws With `onError: 'throw'`, the error of a run.
   */
  async run(job: (run: RunWithCheckpoint, lease: L) => unknown): Promise<void> {
    const { guarantee, maxLateMs = Infinity, timeoutMs = Infinity, retries = 0 } = this.#options;
    const { signal, onError = 'resign' } = this.#options;
    const over = new LinkedStop(signal);
    const errors: unknown[] = [];
    const settings = {
      name: this.name,
      times: this.#times,
      guarantee,
      maxLateMs,
      timeoutMs,
      retries,
      job: (lease: L, open: OpenRun, stop: StopNotice, value: LeaseRecord) =>
        job(runOf(lease, open, stop, value), lease),
      // A due time that passes while the schedule waits for a leader runs late, as later ones do.
      waitedMs: (nowMs: number, isNew: boolean) =>
        (isNew ? this.#called : this.#unled)?.agoMs(nowMs) ?? 0,
      report: (event: RunEvent): void => {
        this.#outcomes[event.outcome] += 1;
        this.#host.reportRun(event);
      },
      onFailure: async (placed: PlacedSchedule, error: unknown): Promise<void> => {
        if (onError === 'resign') await placed.failed(this.#backoffMs(placed.failures));
        if (onError !== 'throw') return;
        errors.push(error);
        over.abort();
      },
    };
    let ofProcess: Pick<RunnerSettings<L>, 'crashes'> | undefined;
    const leadTenure = async (lease: L, placed: PlacedSchedule): Promise<void> => {
      const mayBeRemoved = this.#earlier.suggestRemoval(guarantee);
      ofProcess ??= this.#crashSettings(placed);
      const all = { ...settings, ...ofProcess, mayBeRemoved };
      const runner = new ScheduleRunner(this.#host, lease, placed, all);
      this.#runner = runner;
      try {
        await runner.run();
      } finally {
        this.#record = runner.record ?? this.#record;
        this.#runner = null;
        if (runner.record !== null) {
          this.#unled = null;
          this.#earlier.onOwnTenure(runner.isStored);
        }
      }
    };
    try {
      await this.#host.lead(this.name, leadTenure, over);
    } finally {
      over.abort();
    }
    if (errors.length > 0) throw errors[0];
  }

  /**
   * Call this when a leader becomes known, or none is known any more.
   *
   * @param isSelf Whether that leader is this node.
   */
  onLeader(isKnown: boolean, isSelf = false, mayBeAway = true): void {
    if (!isKnown) this.#unled ??= new Moment(this.#host);
    else if (!isSelf) this.#unled = null;
    this.#earlier.onLeader(isKnown && !isSelf, mayBeAway);
    this.#leaderlessMs = isKnown ? null : (this.#leaderlessMs ?? this.#nowMs());
  }

  onQuorumLost(): void {
    this.#earlier.onQuorumLost();
  }

  get status(): ScheduleStatus {
    const present = this.#runner?.record ?? null;
    const { last = null, successMs = null } = present ?? this.#record ?? {};
    const running = this.#runner?.running ?? null;
    // A follower takes it that the leader does its work. Without a leader, nobody does.
    const upToMs = present?.upToMs ?? this.#leaderlessMs ?? this.#nowMs();
    const pause = this.#pause;
    const afterMs = pause === null ? this.#afterPause(upToMs) : pause.untilMs;
    const nextMs = afterMs === null ? Infinity : this.#times.next(afterMs);
    const { dueMs = 0, attempts = 0, retryMs } = present?.open ?? {};
    const reason = last && doneReasonOf(last);
    return {
      name: this.name,
      cron: this.#cron,
      timeZone: this.#options.timeZone,
      guarantee: this.#options.guarantee,
      isLeader: this.isLeader,
      next: nextMs === Infinity ? null : new Date(nextMs),
      running: running && { due: new Date(running.dueMs), attempt: running.attempts },
      retry:
        retryMs === undefined
          ? null
          : { due: new Date(dueMs), attempt: attempts + 1, at: new Date(retryMs) },
      paused: pause && {
        since: new Date(pause.sinceMs),
        until: pause.untilMs === null ? null : new Date(pause.untilMs),
        reason: pause.reason,
      },
      last: last && {
        due: new Date(last.dueMs),
        attempt: last.attempt,
        outcome: last.outcome,
        ...(reason && { reason }),
      },
      lastSuccess: successMs === null ? null : new Date(successMs),
      outcomes: { ...this.#outcomes },
    };
  }

  get #pause(): Pause | null {
    const pause = this.#runner?.pause ?? null;
    return pause !== null && isActive(pause, this.#nowMs()) ? pause : null;
  }

  /** The times of a pause that has ended are not owed, even if a run still delays their report. */
  #afterPause(upToMs: number): number {
    return Math.max(upToMs, this.#runner?.pause?.untilMs ?? upToMs);
  }

  #crashSettings({ lineage }: PlacedSchedule): Pick<RunnerSettings<L>, 'crashes'> {
    if (lineage === undefined) return {};
    // With `at-most-once`, each further try of a broken node costs a run.
    const isOnce = this.#options.guarantee === 'at-most-once';
    const nextMs = this.#times.next(this.#nowMs());
    const gapMs = nextMs === Infinity ? 0 : this.#times.next(nextMs) - nextMs;
    const standBackMs = (): number => Math.max(STAND_BACK_MS, isOnce ? this.#backoffMs(0) : 0);
    return { crashes: { counter: new RunCrashes(lineage, isOnce ? gapMs : 0), standBackMs } };
  }

  /** @param failures How often the job had failed here before. */
  #backoffMs(failures: number): number {
    const nowMs = this.#nowMs();
    let untilMs = nowMs;
    for (let i = 0; i < BACKOFF_DUE_TIMES && untilMs < Infinity; i += 1)
      untilMs = this.#times.next(untilMs);
    const firstMs = Math.max(LONGEST_DELAY_MS, untilMs - nowMs);
    return Math.min(BACKOFF_MAX_MS, firstMs * 2 ** Math.min(failures, DOUBLINGS_MAX));
  }

  #nowMs(): number {
    return this.#host.time().nowMs ?? this.#host.wallMs();
  }
}
