import { LONGEST_DELAY_MS, backoffMs } from '../../leadership/job-runner.ts';
import { onAbort, waitFor } from '../../waiting.ts';
import type { RunEvent, RunOutcome, SkipReason } from '../../node/events/types.ts';
import { ControlsKeeper, type HeldControls } from './controls-keeper.ts';
import type { DueTimes } from './due-times.ts';
import type { ClusterTime, ScheduleHost, ScheduleLease, PlacedSchedule } from './schedule-host.ts';
import { runAttempt } from './schedule-attempt.ts';
import { type Pause, isActive, isManual } from './schedule-controls.ts';
import { editedUpToMs } from './schedule-edit.ts';
import {
  type OpenRun,
  type ScheduleRecord,
  decodeRecord,
  encodeRecord,
} from './schedule-record.ts';
import { AGREEMENT_MS } from './voters-time.ts';

/** A run is given up after this many attempts of which nothing more was heard. */
export const CRASHES_MAX = 3;
/** If the record is further ahead of the voters' time, most clocks are wrong, or were. */
const AHEAD_MS = 3_600_000;
/** The voters' time can jump, so a leader reads it at least this often. */
const CHECK_MS = 1_000;
/** Of the due times that passed unused in a row, this many are reported. */
const PASSED_REPORTS = 10;

export type Guarantee = 'at-least-once' | 'at-most-once';

/** A schedule whose arguments were checked. */
export interface RunnerSettings<L> {
  readonly times: DueTimes;
  readonly guarantee: Guarantee;
  readonly maxLateMs: number;
  readonly timeoutMs: number;
  readonly retries: number;
  readonly job: (lease: L, run: OpenRun, signal: AbortSignal) => unknown;
  readonly report: (event: RunEvent) => void;
  /** Called when a job that failed has ended, and the record says so. */
  readonly onFailure: (placed: PlacedSchedule, error: unknown) => unknown;
}

/**
 * Runs a schedule for one tenure. Each run is saved as open before the job begins, and as finished
 * after it has ended, so the next leader knows what is left to do.
 */
export class ScheduleRunner<L extends ScheduleLease> {
  readonly #host: ScheduleHost<L>;
  readonly #lease: L;
  readonly #settings: RunnerSettings<L>;
  readonly #placed: PlacedSchedule;
  readonly #controls: ControlsKeeper;
  #record: ScheduleRecord | null = null;
  /** Under at-most-once: times after those of the record may have run. */
  #mayBeOutdated = false;
  #running: OpenRun | null = null;
  /** Ends the present wait. */
  #wake = (): void => {};

  constructor(
    host: ScheduleHost<L>,
    lease: L,
    placed: PlacedSchedule,
    settings: RunnerSettings<L>,
  ) {
    this.#placed = placed;
    this.#controls = new ControlsKeeper(host, lease.name, () => this.#wake());
    this.#host = host;
    this.#lease = lease;
    this.#settings = settings;
  }

  /** Null until the record was read, or a first one was made. */
  get record(): ScheduleRecord | null {
    return this.#record;
  }

  /** The run whose job is at work. */
  get running(): OpenRun | null {
    return this.#running;
  }

  /** The latest pause, which may have ended. */
  get pause(): Pause | null {
    return this.#controls.latest.pause;
  }

  /**
   * @returns Resolves when the lease's signal has aborted, and the job has ended.
   * @throws BellwetherError `ERR_NOT_LEADER` if the lease ends before the voters have answered.
   */
  async run(): Promise<void> {
    const { signal } = this.#lease;
    onAbort(signal, () => this.#reportIfIdle());
    await this.#load();
    void this.#controls.keep(signal);
    while (!signal.aborted) await (this.#placed.moveIfDue() ? this.#wait(CHECK_MS) : this.#step());
  }

  /** Without a quorum, a save waits until the lease ends, when `onOverrun` would kill the process. */
  #reportIfIdle(): void {
    if (this.#lease.signal.aborted && this.#running === null) this.#host.onWorkEnded?.(this.#lease);
  }

  /** If the record may be lost or outdated, the node has warned of that. */
  async #load(): Promise<void> {
    const { value, mayBeLost } = await this.#lease.inspectSaved();
    this.#mayBeOutdated = mayBeLost && this.#settings.guarantee === 'at-most-once';
    if (value === null) return;
    this.#record = decodeRecord(value);
    if (this.#record === null) this.#host.warn('record-replaced', { election: this.#lease.name });
  }

  #step(): Promise<void> {
    const { times } = this.#settings;
    const record = this.#record;
    const time = this.#host.time();
    const { nowMs, isAgreed } = time;
    if (nowMs === null) return this.#wait(CHECK_MS / 10);
    if (record === null || record.hash !== times.hash || this.#mayBeOutdated)
      // By a clock that is behind, the schedule would begin in the past.
      return isAgreed ? this.#begin(nowMs, time) : this.#wait(CHECK_MS);
    const controls = this.#controls.held;
    if (controls === null) return this.#wait(CHECK_MS);
    const { open } = record;
    const { requestMs, pause } = controls;
    // Save the manual run as open, delete the request, then start. A crash in between neither loses
    // nor repeats it.
    if (requestMs !== null && requestMs === open?.dueMs)
      return this.#controls.change({ requestMs: null });
    if (open !== null) return this.#resume(record, open, controls, nowMs);
    if (requestMs !== null) return this.#takeRequest(requestMs, controls);
    // Save the controls unchanged to clear `mayBeLost`, or every later leader would warn again.
    if (controls.mayBeLost) return this.#controls.change({});
    if (isAgreed && record.upToMs > nowMs + AHEAD_MS) return this.#goBack(record.upToMs, nowMs);
    if (pause !== null) return this.#passOver(record, pause, nowMs);
    const dueMs = times.latest(record.upToMs, nowMs);
    if (dueMs === null) return this.#wait(times.next(record.upToMs) - nowMs);
    return this.#takeUp(record, dueMs, controls, nowMs);
  }

  /** Starts the schedule, or another expression or zone, from now. An open run stays open. */
  #begin(nowMs: number, { latestMs = nowMs }: ClusterTime): Promise<void> {
    const { times } = this.#settings;
    const { hash } = times;
    const none = { formerMs: null, open: null, last: null, successMs: null };
    const record = (this.#record ??= { hash, upToMs: nowMs, ...none });
    if (!this.#mayBeOutdated)
      return this.#save({ hash, upToMs: editedUpToMs(record, times, nowMs) });
    // Whatever has run is within the record, or was due by a right clock, which may be the latest.
    this.#mayBeOutdated = false;
    const open = record.open && { ...record.open, attempts: Math.max(1, record.open.attempts) };
    return this.#save({ hash, open, upToMs: Math.max(record.upToMs, latestMs) });
  }

  /** Opens a manual run. If the controls may be outdated, the request may have run already. */
  #takeRequest(dueMs: number, { mayBeLost }: HeldControls): Promise<void> {
    const attempts = mayBeLost && this.#settings.guarantee === 'at-most-once' ? 1 : 0;
    return this.#save({ open: { dueMs, attempts, crashes: 0, isSilent: false } });
  }

  /** Moves the record past the due times of a pause, and removes a pause that has ended. */
  #passOver({ upToMs }: ScheduleRecord, pause: Pause, nowMs: number): Promise<void> {
    const untilMs = Math.min(nowMs, pause.untilMs ?? Infinity);
    const nextMs = this.#settings.times.next(upToMs);
    if (nextMs <= untilMs) return this.#save({ upToMs: untilMs });
    if (!isActive(pause, nowMs)) return this.#controls.change({ pause: null });
    return this.#wait(Math.min(nextMs, pause.untilMs ?? Infinity) - nowMs);
  }

  /** Begins, repeats or drops the run that is open. */
  #resume(
    { upToMs }: ScheduleRecord,
    open: OpenRun,
    controls: HeldControls,
    nowMs: number,
  ): Promise<void> {
    const { times, guarantee, retries } = this.#settings;
    const { dueMs, attempts, crashes, isSilent, failures = 0, retryMs } = open;
    // Its job timed out for the last time, and its node was lost before the job had ended.
    if (failures > retries) return this.#save({ open: null });
    if (isSilent) this.#report(dueMs, attempts, 'interrupted');
    if (attempts > 0 && guarantee === 'at-most-once') return this.#skip(open, 'at-most-once');
    if (crashes >= CRASHES_MAX) return this.#skip(open, 'given-up');
    if (isActive(controls.pause, nowMs) && (retryMs !== undefined || !isManual(dueMs)))
      return attempts === 0 ? this.#save({ open: null }) : this.#skip(open, 'paused');
    if (retryMs === undefined) return this.#attempt(open, controls, nowMs);
    const nextMs = times.next(upToMs);
    if (controls.requestMs !== null || nextMs <= nowMs) return this.#skip(open, 'superseded');
    // No backoff is longer, so the clocks were set back.
    if (retryMs <= nowMs || retryMs > nowMs + LONGEST_DELAY_MS + AGREEMENT_MS)
      return this.#attempt(open, controls, nowMs);
    return this.#wait(Math.min(retryMs, nextMs) - nowMs);
  }

  /** Without this, nothing would run until the time that the wrong clocks had shown. */
  #goBack(upToMs: number, nowMs: number): Promise<void> {
    this.#host.warn('clock-wrong', { election: this.#lease.name, offsetMs: nowMs - upToMs });
    return this.#save({ upToMs: nowMs, formerMs: upToMs });
  }

  /** Deals with the latest due time that has come, and passes over those before it. */
  #takeUp(
    { upToMs, formerMs }: ScheduleRecord,
    dueMs: number,
    controls: HeldControls,
    nowMs: number,
  ): Promise<void> {
    const { times } = this.#settings;
    if (formerMs !== null && dueMs <= formerMs) {
      // After a jump, the clocks are right again and these times have run. If the time has only
      // passed, it was `formerMs` that came from wrong clocks, and these times are still to run.
      const hasJumped = nowMs - times.next(upToMs) > AGREEMENT_MS;
      const isBack = formerMs <= nowMs + (hasJumped ? AHEAD_MS : 0);
      if (isBack) return this.#save({ upToMs: formerMs, formerMs: null });
    }
    const hasPassedFormer = formerMs !== null && dueMs > formerMs;
    let passedMs = times.next(hasPassedFormer ? Math.max(upToMs, formerMs) : upToMs);
    for (let i = 0; i < PASSED_REPORTS && passedMs < dueMs; i += 1) {
      this.#report(passedMs, 0, 'skipped', 'superseded');
      passedMs = times.next(passedMs);
    }
    this.#change({ upToMs: dueMs, formerMs: hasPassedFormer ? null : formerMs });
    return this.#attempt({ dueMs, attempts: 0, crashes: 0, isSilent: false }, controls, nowMs);
  }

  async #attempt(before: OpenRun, controls: HeldControls, nowMs: number): Promise<void> {
    const { retryMs: _, ...stopped } = {
      ...before,
      attempts: before.attempts + 1,
      isSilent: false,
    };
    // A manual run is meant to wait for the run in progress.
    const hasLimit = before.attempts > 0 || !isManual(before.dueMs);
    const isTooLate = (atMs: number): boolean =>
      hasLimit && atMs - before.dueMs > this.#settings.maxLateMs;
    if (isTooLate(nowMs)) return this.#skip(before, 'too-late');
    // The attempt counts as a crash until this node says otherwise.
    await this.#save({ open: { ...stopped, crashes: before.crashes + 1, isSilent: true } });
    if (!this.#lease.held || this.#controls.held !== controls)
      return this.#save({ open: { ...before, isSilent: false } });
    if (isTooLate(this.#host.time().nowMs ?? nowMs)) return this.#skip(before, 'too-late');
    await this.#runJob(stopped, nowMs);
  }

  /** @param stopped The run as it stays open if the job is told to stop. */
  async #runJob(stopped: OpenRun, beganMs: number): Promise<void> {
    const { dueMs, attempts } = stopped;
    const { job, timeoutMs, retries, onFailure } = this.#settings;
    const failed = { ...stopped, failures: (stopped.failures ?? 0) + 1 };
    const waitMs = failed.failures > retries ? null : backoffMs(failed.failures);
    const fail = (error: unknown, reason: 'timeout' | null): void => {
      const { name: election, token } = this.#lease;
      const facts = { election, token, due: new Date(dueMs).toISOString() };
      this.#host.jobFailed(waitMs === null ? facts : { ...facts, retryMs: waitMs }, error);
      this.#report(dueMs, attempts, 'failed', reason);
    };
    // Save these at once: a job that is killed because it stops too slowly has crashed no node. If
    // the lease has ended, the save fails, and the attempt does count.
    const saveRunning = (): void => void this.#save({ open: this.#running }).catch(() => {});
    this.#running = stopped;
    const ending = await runAttempt(this.#host, this.#lease, {
      dueMs,
      timeoutMs,
      job: (signal) => job(this.#lease, stopped, signal),
      onStop: saveRunning,
      onTimeout: (error) => {
        this.#running = failed;
        fail(error, 'timeout');
        saveRunning();
      },
    });
    this.#running = null;
    this.#reportIfIdle();
    const nowMs = this.#host.time().nowMs ?? beganMs;
    if (!('error' in ending)) {
      const { outcome } = ending;
      this.#report(dueMs, attempts, outcome);
      if (outcome === 'done') this.#change({ successMs: nowMs });
      if (outcome === 'done') this.#placed.succeeded();
      return this.#save({ open: outcome === 'interrupted' ? stopped : null });
    }
    if (ending.outcome === 'failed') fail(ending.error, null);
    try {
      await this.#save({ open: waitMs === null ? null : { ...failed, retryMs: nowMs + waitMs } });
    } finally {
      await onFailure(this.#placed, ending.error);
    }
  }

  #skip({ dueMs, attempts }: OpenRun, reason: SkipReason): Promise<void> {
    const details = { election: this.#lease.name, due: new Date(dueMs).toISOString() };
    if (reason !== 'superseded') this.#host.warn('run-skipped', { ...details, reason, attempts });
    this.#report(dueMs, attempts, 'skipped', reason);
    return this.#save({ open: null });
  }

  #report(
    dueMs: number,
    attempt: number,
    outcome: RunOutcome,
    reason: RunEvent['reason'] = null,
  ): void {
    const { name: election, term } = this.#lease;
    const [due, manual] = [new Date(dueMs), isManual(dueMs)];
    this.#change({ last: { dueMs, attempt, outcome } });
    this.#settings.report({ election, term, due, attempt, manual, outcome, reason });
  }

  /** Changes the record here. The next `#save` takes the change to the voters. */
  #change(change: Partial<ScheduleRecord>): ScheduleRecord {
    return (this.#record = { ...this.#record!, ...change });
  }

  #save(change: Partial<ScheduleRecord>): Promise<void> {
    const { times } = this.#settings;
    const { nextMs: _, ...record } = this.#change(change);
    const nextMs = times.next(record.upToMs);
    const next = nextMs === Infinity ? {} : { nextMs };
    return this.#lease.save(encodeRecord({ ...record, source: times.source, ...next }));
  }

  /** Ends early when the lease's signal aborts, or the controls have been read. */
  #wait(forMs: number): Promise<void> {
    const limits = { signal: this.#lease.signal, timeoutMs: Math.min(forMs, CHECK_MS) };
    return waitFor(this.#host, limits, (wake) => void (this.#wake = wake));
  }
}
