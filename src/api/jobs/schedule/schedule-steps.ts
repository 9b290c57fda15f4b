import type { DoneReason } from '../../../common/text/run-doubts.ts';
import { LONGEST_DELAY_MS, backoffMs } from '../../leadership/job-runner.ts';
import type { RunEvent, SkipReason } from '../../../common/run-event.ts';
import { type DueSpan, spansBetween } from './due-spans.ts';
import type { Times } from './cron/times.ts';
import { waitsForRegular } from './late-turns.ts';
import { isSuspect, restMsOf } from './repetitions.ts';
import type { Guarantee } from './run.ts';
import type { Fate } from './missing-record.ts';
import {
  type Controls,
  type HeldControls,
  type Pause,
  isActive,
  isManualRun,
  requestedIn,
} from './controls/schedule-controls.ts';
import { droppedByEdit, editedUpToMs, timesOf } from './schedule-edit.ts';
import type { ClusterTime } from './schedule-host.ts';
import {
  CRASHES_MAX,
  type LastRun,
  type OpenRun,
  type RunId,
  type ScheduleRecord,
  isUnrepaired,
} from './schedule-record.ts';
import { AGREEMENT_MS } from './voters-time.ts';

/*
 * What the leader of a schedule decides, as pure functions. `ScheduleRunner` carries the steps out,
 * and may crash between any two. A step that passes a due time or closes a run also reports it,
 * and a request is deleted only when the record has its run.
 */

/** If the record is further ahead of the voters' time, most clocks are wrong, or were. */
export const AHEAD_MS = 3_600_000;
/** The voters' time can jump, so a leader reads it at least this often. */
export const CHECK_MS = 1_000;
/** When a pause has lasted this long, the due times of each `GATHER_MS` share one report. */
const LONG_PAUSE_MS = 600_000;
const GATHER_MS = 60_000;

export interface StepSettings {
  readonly name: string;
  readonly times: Times;
  readonly guarantee: Guarantee;
  readonly maxLateMs: number;
  readonly retries: number;
  /** Whether a missing record means a removal, unless `fate` denies it. See `EarlierTenures`. */
  readonly mayBeRemoved?: boolean;
}

/** What a leader knows. */
export interface ScheduleState {
  /** Null if the voters have none. */
  readonly record: ScheduleRecord | null;
  /** A later record may have been lost, and this leader has not saved one yet. */
  readonly mayBeLost: boolean;
  /** Null unless this leader holds their lock. */
  readonly controls: HeldControls | null;
  readonly time: ClusterTime;
  /** For how long a schedule that is new or edited has waited for this step. */
  readonly waitedMs: number;
  /** The history's account of a missing record. Only `at-least-once` asks for it. */
  readonly fate?: Fate | undefined;
  /** See `manualMsAfter`. It is 0 when a tenure begins. */
  readonly manualMs: number;
  /** Whether an attempt of another schedule runs in this process, for which `isSuspect` holds. */
  readonly hasSuspect?: boolean;
}

/** What became of a run. It is emitted as the event `run`. */
export interface Report extends LastRun, DueSpan {
  readonly reason: RunEvent['reason'];
  /** It was due during a pause, so its skip is no cause for a warning. */
  readonly isInPause?: true;
}

/** Emit the reports, and save the record. */
export interface SaveStep {
  readonly type: 'save';
  readonly record: ScheduleRecord;
  readonly reports: readonly Report[];
  /** The voters' time has gone back by this much. */
  readonly wentBackMs?: number;
  /** The open run keeps being interrupted, so its next attempt waits for this long. */
  readonly restMs?: number;
}

/** Emit the reports, save the record, and begin the job unless `stepInsteadOfRun` has a step. */
export interface RunStep extends Omit<SaveStep, 'type'> {
  readonly type: 'run';
  /** The run as it stays open if the job is told to stop. */
  readonly run: OpenRun;
  /** The run as it was before this attempt. */
  readonly before: OpenRun;
}

export type Step =
  | { readonly type: 'wait'; readonly forMs: number }
  | { readonly type: 'change-controls'; readonly change: Partial<Controls> }
  | SaveStep
  | RunStep;

/** A state in which nothing is missing. */
interface Situation extends StepSettings {
  readonly record: ScheduleRecord;
  readonly controls: HeldControls;
  readonly nowMs: number;
  readonly manualMs: number;
  readonly hasSuspect?: boolean;
}

/** The kinds of run, in the order in which they take turns. */
const KINDS = ['regular', 'rerun', 'now'] as const;
type Kind = (typeof KINDS)[number];

/** What to do next, while no job is at work. */
export function nextStep(state: ScheduleState, settings: StepSettings): Step {
  const { record, controls, time, manualMs, hasSuspect = false } = state;
  const { nowMs, isAgreed } = time;
  if (nowMs === null) return wait(CHECK_MS / 10);
  const mayHaveRun = state.mayBeLost && settings.guarantee === 'at-most-once';
  if (record === null || record.hash !== settings.times.hash || mayHaveRun) {
    // By a clock that is behind, the schedule would begin in the past.
    if (!isAgreed) return wait(CHECK_MS);
    // The schedule may have been removed without this node's knowledge, and with it the proof of
    // what has run.
    if (record === null && !state.mayBeLost && settings.mayBeRemoved === true) {
      const calledMs = nowMs - state.waitedMs;
      if (state.fate?.isRemoved === false)
        return begin(null, settings.times, Math.max(calledMs, state.fate.endedMs ?? 0));
      const sinceCall = begin(null, settings.times, calledMs).record;
      return beginInDoubt(sinceCall, settings, time.latestMs ?? nowMs);
    }
    return mayHaveRun
      ? beginInDoubt(record, settings, time.latestMs ?? nowMs)
      : begin(record, settings.times, nowMs - state.waitedMs);
  }
  if (controls === null) return wait(CHECK_MS);
  const situation = { ...settings, record, controls, nowMs, manualMs, hasSuspect };
  const step = settleControls(situation);
  if (step !== null) return step;
  if (record.open !== null) return resume(situation, record.open);
  // Without this, nothing would run until the time that the wrong clocks had shown.
  if (isAgreed && record.upToMs > nowMs + AHEAD_MS)
    return {
      ...save(record, { upToMs: nowMs, formerMs: record.upToMs }),
      wentBackMs: record.upToMs - nowMs,
    };
  return takeNext(situation);
}

const NOTHING_YET = { formerMs: null, open: null, last: null, successMs: null };

/** Starts the schedule, or another expression or zone. An open run stays open. */
function begin(record: ScheduleRecord | null, times: Times, fromMs: number): SaveStep {
  const upToMs = record === null ? fromMs : editedUpToMs(record, times, fromMs);
  const dropped = record === null ? [] : droppedByEdit(record, times, upToMs, fromMs);
  // These do not become the last run, because they may have been due in a pause.
  const reports = skipsOf(dropped, 'superseded');
  return { ...save({ ...NOTHING_YET, ...record, hash: times.hash, upToMs }, {}), reports };
}

/** Whatever has run is within the record, or was due by a right clock, which may be the latest. */
function beginInDoubt(
  record: ScheduleRecord | null,
  { times, guarantee }: StepSettings,
  latestMs: number,
): SaveStep {
  const { open = null, upToMs = latestMs } = record ?? {};
  const former = record?.hash === times.hash ? times : timesOf(record ?? {});
  const passed = former === null ? [] : spansBetween(former, upToMs, latestMs);
  return save(
    { ...NOTHING_YET, ...record, hash: times.hash, upToMs: Math.max(upToMs, latestMs) },
    { open: open && { ...open, attempts: Math.max(1, open.attempts) } },
    skipsOf(passed, guarantee === 'at-most-once' ? guarantee : 'removed'),
  );
}

/** Removes from the controls what the record has taken over, and applies a cancellation. */
function settleControls({ record, controls }: Situation): Step | null {
  const { open } = record;
  const { requestMs, rerunMs, cancelMs, mayBeLost } = controls;
  // A save clears `mayBeLost`, or every later leader would warn again. The requests keep the doubt.
  if (mayBeLost) return changeControls({ doubted: requestedIn(controls) });
  // Save the manual run as open, delete the request, then start. A crash in between neither loses
  // nor repeats it.
  const isTaken = (run: RunId): boolean =>
    open?.dueMs === run.dueMs &&
    (run.isRerun !== true || (open.isRerun === true && open.attempts === 0));
  if (requestMs !== null && isTaken({ dueMs: requestMs }))
    return changeControls({ requestMs: null, takenMs: requestMs });
  if (rerunMs !== null && isTaken({ dueMs: rerunMs, isRerun: true }))
    return changeControls({ rerunMs: null });
  if (isToCancel(open, controls)) return skip(record, open, 'cancelled');
  // The cancellation goes before another run is opened, which may have the same due time.
  return cancelMs === null ? null : changeControls({ cancelMs: null });
}

/** The requests that can be opened. One for a time that is still owed waits until that is taken up. */
function requestsOf({ record, controls, times, nowMs }: Situation): RunId[] {
  const { rerunMs, requestMs } = controls;
  const isOwed = (ms: number): boolean =>
    times.next(record.upToMs) <= ms && ms <= nowMs + AGREEMENT_MS;
  return [
    ...(rerunMs === null || isOwed(rerunMs) ? [] : [{ dueMs: rerunMs, isRerun: true } as const]),
    ...(requestMs === null ? [] : [{ dueMs: requestMs }]),
  ];
}

const kindOf = (run: RunId): Kind =>
  run.isRerun === true ? 'rerun' : isManualRun(run) ? 'now' : 'regular';

/** Opens the next run. The kinds that wait take turns, so that none can starve another. */
function takeNext(situation: Situation): Step {
  const { record, controls, times, nowMs } = situation;
  const { pause } = controls;
  const regular = pause === null ? null : passOver(situation, pause);
  if (regular !== null && regular.type !== 'wait') return regular;
  const dueMs = pause === null ? times.latest(record.upToMs, nowMs) : null;
  const mustWait = pause === null && waitsForRegular(record, nowMs, situation.manualMs, situation);
  const requests = mustWait ? [] : requestsOf(situation);
  const waiting = [...(dueMs === null ? [] : [{ dueMs }]), ...requests];
  const lastTurn = KINDS.indexOf(record.last === null ? 'now' : kindOf(record.last));
  const run = waiting.find((one) => KINDS.indexOf(kindOf(one)) > lastTurn) ?? waiting[0];
  if (run === undefined) return regular ?? wait(times.next(record.upToMs) - nowMs);
  if (!isManualRun(run)) return takeUp(situation, run.dueMs);
  if (situation.guarantee === 'at-most-once' && controls.doubted.includes(run.dueMs))
    return save(record, { open: settled(run) }, [reportOf(opened(run), 'at-most-once')]);
  return save(record, { open: opened(run) });
}

/** Skips the due times up to the end of a pause, and removes a pause that has ended. */
function passOver(situation: Situation, pause: Pause): Step {
  const { record, controls, times, nowMs } = situation;
  const untilMs = Math.min(nowMs, pause.untilMs ?? Infinity);
  const owedMs = times.latest(record.upToMs, Math.min(pause.sinceMs, untilMs));
  if (owedMs !== null) return takeUp(situation, owedMs);
  const nextMs = times.next(record.upToMs);
  if (nextMs <= untilMs) {
    const gatheredMs = nextMs + GATHER_MS;
    const gathers = nextMs - pause.sinceMs > LONG_PAUSE_MS && times.next(nextMs) < gatheredMs;
    // A request for one of these times cannot begin until they are passed.
    if (gathers && nowMs < gatheredMs && isActive(pause, nowMs) && controls.rerunMs === null)
      return wait(Math.min(gatheredMs, pause.untilMs ?? Infinity) - nowMs);
    const most = gathers ? 1 : undefined;
    const passed = skipsOf(unrequested(situation, record.upToMs, untilMs, most), 'paused');
    // These do not become the last run, which `status` would show as not done.
    const reports = passed.map((report): Report => ({ ...report, isInPause: true }));
    return { ...save(record, { upToMs: untilMs }), reports };
  }
  if (!isActive(pause, nowMs)) return changeControls({ pause: null });
  return wait(Math.min(nextMs, pause.untilMs ?? Infinity) - nowMs);
}

/** Deals with the latest due time that has come, and passes over those before it. */
function takeUp(situation: Situation, dueMs: number): Step {
  const { record, times, nowMs } = situation;
  const { upToMs, formerMs } = record;
  if (formerMs !== null && dueMs <= formerMs) {
    // After a jump, the clocks are right again and these times have run. If the time has only
    // passed, it was `formerMs` that came from wrong clocks, and these times are still to run.
    const hasJumped = nowMs - times.next(upToMs) > AGREEMENT_MS;
    const isBack = formerMs <= nowMs + (hasJumped ? AHEAD_MS : 0);
    if (isBack) return save(record, { upToMs: formerMs, formerMs: null });
  }
  const hasPassedFormer = formerMs !== null && dueMs > formerMs;
  const afterMs = hasPassedFormer ? Math.max(upToMs, formerMs) : upToMs;
  const passed = skipsOf(unrequested(situation, afterMs, dueMs - 1), 'superseded');
  const taken = { ...record, upToMs: dueMs, formerMs: hasPassedFormer ? null : formerMs };
  return attempt({ ...situation, record: taken }, opened({ dueMs }), passed);
}

/** A due time for which a request waits is not skipped: it gets the outcome of that run. */
function unrequested(
  { times, controls: { rerunMs } }: Situation,
  afterMs: number,
  untilMs: number,
  most?: number,
): DueSpan[] {
  if (rerunMs === null || rerunMs <= afterMs || rerunMs > untilMs)
    return spansBetween(times, afterMs, untilMs, most);
  return [
    ...spansBetween(times, afterMs, rerunMs - 1, most),
    ...spansBetween(times, rerunMs, untilMs, most),
  ];
}

const skipsOf = (spans: readonly DueSpan[], reason: SkipReason): Report[] =>
  spans.map((span) => ({ ...span, attempt: 0, outcome: 'skipped', reason }));

/** Begins, repeats or drops the run that is open. */
function resume(situation: Situation, open: OpenRun): Step {
  const { record, controls, nowMs, times, guarantee, retries } = situation;
  const { dueMs, attempts, crashes, isSilent, failures = 0, retryMs } = open;
  // Its job was cancelled or timed out for the last time, and its node was lost before it had ended.
  if (open.isCancelled === true || failures > retries) return save(record, { open: null });
  const reports = isSilent ? [reportOf(open, null, 'interrupted')] : [];
  const drop = (reason: SkipReason): Step => skip(record, open, reason, reports);
  if (attempts > 0 && guarantee === 'at-most-once') return drop('at-most-once');
  if (crashes >= CRASHES_MAX) return drop('given-up');
  // A run that was interrupted is still in progress, so it goes on during a pause.
  if (retryMs === undefined || failures === 0) return repeat(situation, open, reports);
  if (isActive(controls.pause, nowMs)) return drop('paused');
  const nextMs = times.next(record.upToMs);
  // A rerun of another due time does other work, so it waits for the retries.
  if (controls.requestMs !== null || controls.rerunMs === dueMs || nextMs <= nowMs)
    return drop('superseded');
  // No backoff is longer, so the clocks were set back.
  if (retryMs <= nowMs || retryMs > nowMs + LONGEST_DELAY_MS + AGREEMENT_MS)
    return attempt(situation, open, reports);
  return wait(Math.min(retryMs, nextMs) - nowMs);
}

/** Begins an open run. One that keeps being interrupted may be what stops its nodes, so it waits. */
function repeat(situation: Situation, open: OpenRun, reports: readonly Report[]): Step {
  const { record, controls, nowMs, times, name, hasSuspect } = situation;
  const restMs = restMsOf(open, name);
  if (restMs === 0) return attempt(situation, open, reports);
  if (open.retryMs === undefined) {
    const resting = { ...open, isSilent: false, retryMs: nowMs + restMs };
    return { ...save(record, { open: resting }, reports), restMs };
  }
  const nextMs = isActive(controls.pause, nowMs) ? Infinity : times.next(record.upToMs);
  if (nextMs <= nowMs) return skip(record, open, 'superseded', reports);
  // If more than the whole wait is left, the clocks were set back.
  const leftMs = open.retryMs - nowMs;
  if (leftMs > 0 && leftMs <= restMs + AGREEMENT_MS) return wait(Math.min(leftMs, nextMs - nowMs));
  return hasSuspect === true && isSuspect(open)
    ? wait(CHECK_MS)
    : attempt(situation, open, reports);
}

function attempt(situation: Situation, before: OpenRun, reports: readonly Report[]): Step {
  const { record, controls, nowMs } = situation;
  const isRequested = controls.rerunMs === before.dueMs;
  if (before.attempts === 0 && !isManualRun(before)) {
    if (isRequested) return save(record, { open: { ...before, isRerun: true } }, reports);
    if (controls.pause !== null) return skip(record, before, 'paused', reports);
  }
  if (isTooLate(before, nowMs, situation)) return skip(record, before, 'too-late', reports);
  // The attempt that is owed anyway serves the request.
  if (isRequested) return changeControls({ rerunMs: null });
  const { retryMs: _, ...run } = { ...before, attempts: before.attempts + 1, isSilent: false };
  // The attempt counts as a crash until this node says otherwise.
  const open = { ...run, crashes: before.crashes + 1, isSilent: true };
  return { ...save(record, { open }, reports), type: 'run', run, before };
}

/** A manual run is meant to wait for the run in progress, and a rerun is late by its nature. */
const isTooLate = (run: OpenRun, nowMs: number, { maxLateMs }: StepSettings): boolean =>
  run.isRerun !== true && (run.attempts > 0 || !isManualRun(run)) && nowMs - run.dueMs > maxLateMs;

/**
 * Looks again when the record of a run is saved, which may have taken long.
 *
 * @param isStillHeld Whether the lease and the controls lock were held all the time.
 * @returns Null if the job may begin.
 */
export function stepInsteadOfRun(
  { record, before }: RunStep,
  isStillHeld: boolean,
  nowMs: number,
  settings: StepSettings,
): SaveStep | null {
  if (!isStillHeld) return save(record, { open: { ...before, isSilent: false } });
  return isTooLate(before, nowMs, settings) ? skip(record, before, 'too-late') : null;
}

export const isToCancel = (open: OpenRun | null, { cancelMs }: Controls): open is OpenRun =>
  open?.dueMs === cancelMs && open.isCancelled !== true;

/**
 * A job at work is told to stop. The run stays open until the job has ended, but is saved at once:
 * a job that is killed because it stops too slowly has crashed no node.
 *
 * @param hasOutcome Whether an earlier stop has decided the outcome of this attempt.
 */
export function stepAtStop(
  record: ScheduleRecord,
  run: OpenRun,
  why: 'lease-lost' | 'timeout' | 'cancelled',
  hasOutcome: boolean,
): SaveStep {
  // If the process is killed now, the next leader has to report this attempt.
  const isSilent = !hasOutcome && run.isCancelled !== true;
  if (why === 'lease-lost') return save(record, { open: { ...run, isSilent } });
  if (why === 'timeout')
    return save(record, { open: failed(run) }, [reportOf(run, 'timeout', 'failed')]);
  const report = reportOf(run, 'cancelled', hasOutcome ? 'skipped' : 'interrupted');
  return save(record, { open: { ...run, isCancelled: true } }, [report]);
}

/**
 * The job has ended.
 *
 * @param run The run as the last step left it.
 * @param outcome `stopped`: `stepAtStop` has reported a timeout or a cancellation.
 */
export function stepAtEnd(
  situation: Omit<Situation, 'manualMs' | 'controls'> & { readonly controls: Controls },
  run: OpenRun,
  outcome: 'done' | 'interrupted' | 'failed' | 'stopped',
  reason: DoneReason | null = null,
): SaveStep {
  const { record, controls, nowMs, guarantee } = situation;
  const reports = outcome === 'stopped' ? [] : [reportOf(run, reason, outcome)];
  if (outcome === 'done') {
    // A caller that asked for this due time meanwhile could not know that it would be done.
    const isServed = guarantee === 'at-most-once' && controls.rerunMs === run.dueMs;
    const open = isServed ? settled({ dueMs: run.dueMs, isRerun: true }) : null;
    return save(record, { open, successMs: nowMs }, reports);
  }
  if (outcome === 'interrupted') return save(record, { open: run }, reports);
  const after = outcome === 'failed' ? failed(run) : run;
  const waitMs = run.isCancelled === true ? null : retryDelayMs(after.failures ?? 0, situation);
  const open = waitMs === null ? null : { ...after, retryMs: nowMs + waitMs };
  return save(record, { open }, reports);
}

/** @returns Null if a run that has failed this often is not tried again. */
export const retryDelayMs = (failures: number, { retries }: StepSettings): number | null =>
  failures > retries ? null : backoffMs(failures);

const failed = (run: OpenRun): OpenRun => ({ ...run, failures: (run.failures ?? 0) + 1 });

const opened = (run: RunId): OpenRun => ({ ...run, attempts: 0, crashes: 0, isSilent: false });

/** Takes over a request that is not to run. A leader of any release deletes it, and begins nothing. */
const settled = (run: RunId): OpenRun => ({ ...opened(run), isCancelled: true });

const wait = (forMs: number): Step => ({ type: 'wait', forMs: Math.min(forMs, CHECK_MS) });

const changeControls = (change: Partial<Controls>): Step => ({ type: 'change-controls', change });

const skip = (
  record: ScheduleRecord,
  run: OpenRun,
  reason: SkipReason,
  reports: readonly Report[] = [],
): SaveStep => save(record, { open: null }, [...reports, reportOf(run, reason)]);

function save(
  record: ScheduleRecord,
  change: Partial<ScheduleRecord>,
  reports: readonly Report[] = [],
): SaveStep {
  const last = reports.at(-1);
  const counted = last?.reason === 'cancelled' && { cancels: (record.cancels ?? 0) + 1 };
  return {
    type: 'save',
    record: { ...record, ...change, ...counted, last: reports.reduce(lastAfter, record.last) },
    reports,
  };
}

/** The last run after `report`. Only a run that is done ends a failure. */
function lastAfter(before: LastRun | null, report: Report): LastRun {
  const { outcome, reason } = report;
  if (outcome === 'done') return report;
  const isGivenUp = reason === 'given-up' || (reason === 'at-most-once' && report.attempt > 0);
  return isGivenUp || isUnrepaired(before) ? { ...report, isAfterFailure: true } : report;
}

const reportOf = (
  { dueMs, isRerun, attempts }: RunId & Pick<OpenRun, 'attempts'>,
  reason: Report['reason'],
  outcome: Report['outcome'] = 'skipped',
): Report => ({ dueMs, ...(isRerun && { isRerun }), attempt: attempts, outcome, reason });
