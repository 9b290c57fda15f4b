import { shortError } from '../../../common/text/short-text.ts';
import type { RunEvent } from '../../../common/run-event.ts';
import { LinkedStop, onAbort, waitFor } from '../../../node/waiting.ts';
import { clockWaitOf } from './clock-wait.ts';
import { ControlsKeeper } from './controls/controls-keeper.ts';
import { type IdleSpan, idleSpanOf, isWithin } from './idle-span.ts';
import { manualMsAfter } from './late-turns.ts';
import { type Fate, askFate } from './missing-record.ts';
import { afterProgress, hasSetbacks, isSuspect } from './repetitions.ts';
import type { RunCrashes } from './run-crashes.ts';
import { RunValue, isLoss } from './run-value.ts';
import type { StopNotice } from './run.ts';
import { runAttempt } from './schedule-attempt.ts';
import { type Pause, isManualRun } from './controls/schedule-controls.ts';
import type { PlacedSchedule, ScheduleHost, ScheduleLease } from './schedule-host.ts';
import {
  type OpenRun,
  type ScheduleRecord,
  decodeRecord,
  encodeRecord,
} from './schedule-record.ts';
import {
  AHEAD_MS,
  CHECK_MS,
  type Report,
  type RunStep,
  type SaveStep,
  type ScheduleState,
  type StepSettings,
  isToCancel,
  nextStep,
  retryDelayMs,
  stepAtEnd,
  stepAtStop,
  stepInsteadOfRun,
} from './schedule-steps.ts';

/** A schedule whose arguments were checked. */
export interface RunnerSettings<L extends ScheduleLease> extends StepSettings {
  readonly timeoutMs: number;
  /** Counts deaths during runs, and says for how long the node then stands back. */
  readonly crashes?: { readonly counter: RunCrashes; readonly standBackMs: () => number };
  readonly job: (lease: L, run: OpenRun, notice: StopNotice, value: RunValue<L>) => unknown;
  readonly report: (event: RunEvent) => void;
  /** Called when a job that failed has ended, and the record says so. */
  readonly onFailure: (placed: PlacedSchedule, error: unknown) => unknown;
  /** See `ScheduleState.waitedMs`. @param isNew The voters are sure that it has never begun. */
  readonly waitedMs: (nowMs: number, isNew: boolean) => number;
}

/**
 * Runs a schedule for one tenure, by carrying out the steps of `schedule-steps.ts`. Each run is
 * saved as open before the job begins, and as finished after it has ended, so the next leader knows
 * what is left to do.
 */
export class ScheduleRunner<L extends ScheduleLease> {
  readonly #host: ScheduleHost<L>;
  readonly #lease: L;
  readonly #settings: RunnerSettings<L>;
  readonly #placed: PlacedSchedule;
  readonly #controls: ControlsKeeper;
  /** When this tenure began, on the monotonic clock. */
  readonly #sinceMs: number;
  #record: ScheduleRecord | null = null;
  #mayBeLost = false;
  #fate: Fate | undefined;
  #isStored = false;
  /** The name held the text of another job. */
  #wasForeign = false;
  #running: OpenRun | null = null;
  /** Whether the running job's attempt counts as a crash, if nothing more is heard of it. */
  #isAtRisk = false;
  /** The running job's start and error, kept for its reports until its end is saved. */
  #job: { readonly sinceMs: number; error: string | null } | null = null;
  /** See `manualMsAfter`. */
  #manualMs = 0;
  /** The due time that the last warning `schedule-waits` has named. */
  #waitsUntilMs: number | null = null;
  /** Called when the controls have been read. It ends a wait, or may cancel the job at work. */
  #onControls = (): void => {};

  constructor(
    host: ScheduleHost<L>,
    lease: L,
    placed: PlacedSchedule,
    settings: RunnerSettings<L>,
  ) {
    this.#placed = placed;
    this.#controls = new ControlsKeeper(host, lease.name, () => this.#onControls());
    this.#host = host;
    this.#lease = lease;
    this.#settings = settings;
    this.#sinceMs = host.elapsedMs();
  }

  /** Null until the record was read, or a first one was made. */
  get record(): ScheduleRecord | null {
    return this.#record;
  }

  /** Whether the voters have shown or confirmed a record in this tenure. */
  get isStored(): boolean {
    return this.#isStored;
  }

  /** The run whose job is at work. */
  get running(): OpenRun | null {
    return this.#running;
  }

  /**
   * Due times after this one are owed. If the clocks went far back, the record follows them only
   * when the run has ended, so a run that hangs would not be overdue for that long.
   */
  get upToMs(): number | undefined {
    const upToMs = this.#record?.upToMs;
    if (this.#running === null || upToMs! <= this.#host.wallMs() + AHEAD_MS) return upToMs;
    const nowMs = this.#host.time().nowMs ?? Infinity;
    const tookMs = this.#host.elapsedMs() - this.#job!.sinceMs;
    return upToMs! > nowMs + AHEAD_MS ? nowMs - tookMs : upToMs;
  }

  /** The latest pause, which may have ended. */
  get pause(): Pause | null {
    return this.#controls.latest.pause;
  }

  /**
   * @returns Resolves when the lease's signal has aborted or the host closes, and the job has
   * ended.
   * @throws BellwetherError `ERR_NOT_LEADER` if the lease ends before the voters have answered.
   */
  async run(): Promise<void> {
    const { signal } = this.#lease;
    const closing = this.#host.stopping.closingOf(this.#lease);
    using _lost = onAbort(signal, () => this.#reportIfIdle());
    await this.#load();
    const over = new LinkedStop(signal);
    void this.#controls.keep(over);
    try {
      while (!signal.aborted && !closing.aborted)
        await (this.#placed.moveIfDue() ? this.#wait(CHECK_MS) : this.#step());
    } finally {
      over.abort();
    }
  }

  /** Without a quorum, a save waits until the lease ends, when `onOverrun` would kill the process. */
  #reportIfIdle(): void {
    if (this.#lease.signal.aborted && this.#running === null) this.#host.onWorkEnded?.(this.#lease);
  }

  /** If the record may be lost or outdated, the node has warned of that. */
  async #load(): Promise<void> {
    const { value, mayBeLost } = await this.#lease.inspectSaved();
    this.#mayBeLost = mayBeLost;
    if (value === null) return mayBeLost ? undefined : this.#askFate();
    this.#record = decodeRecord(value);
    this.#wasForeign = this.#record === null;
    this.#isStored = !this.#wasForeign;
    // A save would clear the doubt.
    if (!this.#wasForeign) return mayBeLost ? undefined : this.#standBackIfCrashing(this.#record!);
    const isKept = await this.#passOn(value);
    this.#host.warn('record-replaced', { election: this.#lease.name, isKept });
  }

  /** Only this process stands back. The next may be repaired, so the record gives it one try. */
  async #standBackIfCrashing(record: ScheduleRecord): Promise<void> {
    if (this.#settings.crashes === undefined) return;
    const { counter, standBackMs } = this.#settings.crashes;
    const count = counter.inherit(record.crashes);
    if (count === 0) return;
    // Between the runs of a rare job, no leader saves the record and lowers the count.
    const nowMs = this.#host.time().nowMs ?? this.#host.wallMs();
    const isRepaired = record.open === null && record.last?.outcome === 'done';
    if (isRepaired && nowMs - (record.successMs ?? nowMs) >= standBackMs()) return;
    await this.#placed.crashed?.(count, standBackMs());
    const crashes = counter.entriesToSave(record.crashes);
    await this.#lease.save(encodeRecord({ ...record, crashes }));
  }

  /** Gives the runs a value from before the schedule's first start, such as a first cursor. */
  async #passOn(text: string): Promise<boolean> {
    const lease = this.#lease;
    const value = new RunValue(this.#host, lease, () => lease.save(text));
    try {
      await value.save(text);
      return true;
    } catch (error) {
      if (isLoss(error)) throw error; // the text is still there for the next try
      return false;
    } finally {
      await value.end();
    }
  }

  async #askFate(): Promise<void> {
    const { mayBeRemoved, guarantee, retries, waitedMs } = this.#settings;
    if (mayBeRemoved !== true || guarantee === 'at-most-once') return;
    const nowMs = this.#host.time().nowMs ?? this.#host.wallMs();
    this.#fate = await askFate(this.#host, this.#lease, nowMs - waitedMs(nowMs, true), retries);
    if (!this.#fate.isRemoved && !this.#lease.signal.aborted)
      this.#host.warn('record-doubtful', { election: this.#lease.name, hasValue: false });
  }

  #step(): Promise<void> {
    const [record, mayBeLost, time] = [this.#record, this.#mayBeLost, this.#host.time()];
    const isNew = record === null && !mayBeLost;
    const waitedMs = this.#wasForeign ? 0 : this.#settings.waitedMs(time.nowMs ?? 0, isNew);
    const [controls, manualMs] = [this.#controls.held, this.#manualMs];
    const [fate, hasSuspect] = [this.#fate, this.#host.suspects.size > 0];
    const state = { record, mayBeLost, controls, time, waitedMs, manualMs, fate, hasSuspect };
    const step = nextStep(state, this.#settings);
    if (step.type === 'wait') {
      this.#warnOfClockWait(state);
      return this.#wait(step.forMs, idleSpanOf(state, this.#settings));
    }
    this.#controls.pin();
    if (step.type === 'change-controls') return this.#controls.change(step.change);
    if (step.type === 'save') return this.#save(step);
    const [{ suspects }, { name }] = [this.#host, this.#lease];
    if (isSuspect(step.before)) suspects.add(name);
    return this.#attempt(step, time.nowMs!).finally(() => suspects.delete(name));
  }

  #warnOfClockWait({ record, controls, time: { nowMs } }: ScheduleState): void {
    if (record === null || controls === null || nowMs === null) return;
    const wait = clockWaitOf(record, controls.pause, nowMs, () => this.#settings.times);
    if (wait === null || wait.untilMs === this.#waitsUntilMs) return;
    this.#waitsUntilMs = wait.untilMs;
    const until = new Date(wait.untilMs).toISOString();
    this.#host.warn('schedule-waits', {
      election: this.#lease.name,
      until,
      behindMs: wait.behindMs,
    });
  }

  async #attempt(step: RunStep, decidedMs: number): Promise<void> {
    const controls = this.#controls.held;
    await this.#save(step);
    const { stopping } = this.#host;
    // This comes first, so that the lease is either kept for the run, or shows as lost.
    stopping.setInRun(this.#lease, true);
    try {
      const isStillHeld =
        this.#lease.held &&
        !stopping.closingOf(this.#lease).aborted &&
        this.#controls.held === controls;
      const nowMs = this.#host.time().nowMs ?? decidedMs;
      const instead = stepInsteadOfRun(step, isStillHeld, nowMs, this.#settings);
      await (instead === null ? this.#runJob(step.run, nowMs) : this.#save(instead));
    } finally {
      stopping.setInRun(this.#lease, false);
    }
  }

  async #runJob(run: OpenRun, beganMs: number): Promise<void> {
    const settings = this.#settings;
    const { dueMs, failures = 0 } = run;
    const logFailure = (error: unknown): void => {
      this.#job!.error = shortError(error);
      const { name: election, token } = this.#lease;
      const facts = { election, token, due: new Date(dueMs).toISOString() };
      const retryMs = retryDelayMs(failures + 1, settings);
      this.#host.jobFailed(retryMs === null ? facts : { ...facts, retryMs }, error);
    };
    let hasTimedOut = false as boolean;
    // If the lease has ended, the save fails, and the attempt counts as a crash.
    const stop = (why: Parameters<typeof stepAtStop>[2]): void => {
      const step = stepAtStop(this.#record!, this.#running!, why, hasTimedOut);
      this.#running = { ...step.record.open!, isSilent: false };
      this.#isAtRisk = false;
      this.#save(step).catch(() => {});
    };
    const cancel = new AbortController();
    this.#running = run;
    this.#isAtRisk = true;
    this.#onControls = () => {
      if (!isToCancel(this.#running, this.#controls.latest)) return;
      stop('cancelled');
      cancel.abort();
    };
    const sinceMs = this.#host.elapsedMs();
    this.#job = { sinceMs, error: null };
    const saveAgain = (): Promise<void> =>
      this.#save({ type: 'save', record: this.#record!, reports: [] });
    const onProgress = hasSetbacks(run) ? () => this.#noteProgress() : undefined;
    const value = new RunValue(this.#host, this.#lease, saveAgain, onProgress);
    const attempt = runAttempt(this.#host, this.#lease, {
      dueMs,
      timeoutMs: settings.timeoutMs,
      guarantee: settings.guarantee,
      job: (notice) => settings.job(this.#lease, run, notice, value),
      cancelled: cancel.signal,
      onStop: () => stop('lease-lost'),
      onTimeout: (error) => {
        logFailure(error);
        stop('timeout');
        hasTimedOut = true;
      },
    });
    this.#controls.unpin();
    const ending = await attempt;
    settings.crashes?.counter.onAttemptEnded();
    const ended = this.#running;
    this.#running = null;
    this.#isAtRisk = false;
    this.#reportIfIdle();
    this.#onControls = () => this.#controls.pin();
    if (ending.outcome === 'done') this.#placed.succeeded();
    if (ending.outcome === 'failed') logFailure(ending.error);
    const nowMs = this.#host.time().nowMs ?? beganMs;
    const job = { tookMs: this.#host.elapsedMs() - sinceMs, endMs: nowMs };
    this.#manualMs = manualMsAfter(this.#record!, job, this.#manualMs, settings);
    // A run counts as finished only after the saves that it has not awaited.
    const saving = value.end();
    if (saving !== null) await saving;
    try {
      const known = { ...settings, record: this.#record!, controls: this.#controls.latest, nowMs };
      const reason = ending.outcome === 'done' ? ending.reason : null;
      await this.#save(stepAtEnd(known, ended, ending.outcome, reason));
    } finally {
      this.#job = null;
      if ('error' in ending && (ending.outcome === 'failed' || hasTimedOut))
        await settings.onFailure(this.#placed, ending.error);
    }
  }

  /**
   * Saves the run's progress in the record, so that the next leader knows of it even if this node
   * fails.
   */
  #noteProgress(): void {
    if (this.#running === null) return;
    this.#running = afterProgress(this.#running);
    const { isSilent } = this.#record!.open!;
    const open = { ...this.#running, crashes: Number(this.#isAtRisk), isSilent };
    this.#save({ type: 'save', record: { ...this.#record!, open }, reports: [] }).catch(() => {});
  }

  async #save(step: SaveStep | RunStep): Promise<void> {
    const { type, record: changed, reports, wentBackMs, restMs } = step;
    const { times } = this.#settings;
    this.#record = changed;
    this.#mayBeLost = false;
    if (wentBackMs !== undefined)
      this.#host.warn('clock-wrong', { election: this.#lease.name, offsetMs: -wentBackMs });
    for (const report of reports) this.#report(report);
    if (restMs !== undefined) {
      const { dueMs, attempts } = changed.open!;
      const due = new Date(dueMs).toISOString();
      this.#host.warn('run-interrupted', { election: this.#lease.name, due, attempts, restMs });
    }
    const { nextMs: _, ...record } = changed;
    const nextMs = times.next(record.upToMs);
    const derived = { source: times.source, ...(nextMs < Infinity && { nextMs }) };
    const isAttempting = type === 'run' || this.#isAtRisk;
    const counting = this.#settings.crashes;
    const crashes = counting?.counter.entriesToSave(
      record.crashes,
      isAttempting,
      () => this.#host.elapsedMs() - this.#sinceMs >= counting.standBackMs(),
    );
    await this.#lease.save(encodeRecord({ ...record, ...(crashes && { crashes }), ...derived }));
    this.#isStored = true;
  }

  #report(report: Report): void {
    const { name: election, term } = this.#lease;
    const { attempt, outcome, reason } = report;
    const [due, manual] = [new Date(report.dueMs), isManualRun(report)];
    const through = report.throughMs === undefined ? null : new Date(report.throughMs);
    const isExpected =
      reason === 'superseded' || reason === 'cancelled' || report.isInPause === true;
    if (outcome === 'skipped' && !isExpected) {
      const details = { election, due: due.toISOString(), reason: reason!, attempts: attempt };
      this.#host.warn('run-skipped', {
        ...details,
        ...(through && { through: through.toISOString() }),
      });
    }
    if (outcome === 'done' && reason !== null)
      this.#host.warn('run-cut-short', { election, due: due.toISOString(), reason });
    const job = outcome === 'skipped' ? null : this.#job;
    const durationMs = job && Math.round(this.#host.elapsedMs() - job.sinceMs);
    const error = job?.error ?? null;
    const event = { election, term, due, attempt, manual, outcome, reason, durationMs, error };
    this.#settings.report({ ...event, ...(through && { through }) });
  }

  /**
   * Ends early when the lease's signal aborts, or the controls have been read.
   *
   * @param idle The wait may go on for as long as the time is within this span.
   */
  #wait(forMs: number, idle: IdleSpan | null = null): Promise<void> {
    const watch = idle === null ? undefined : this.#host.timeWatch;
    const timeoutMs = watch === undefined ? forMs : Infinity;
    this.#controls.unpin();
    return waitFor(this.#host, { signal: this.#lease.signal, timeoutMs }, (wake) => {
      this.#onControls = () => {
        this.#controls.pin();
        wake();
      };
      return watch?.add((time) => {
        if (!isWithin(idle!, time) || this.#placed.moveIfDue()) wake();
      });
    });
  }
}
