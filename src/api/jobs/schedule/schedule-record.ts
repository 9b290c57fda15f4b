import { RECORD_PREFIX } from '../../../common/names/record-prefix.ts';
import type { DoneReason } from '../../../common/text/run-doubts.ts';
import { parseJson } from '../../../common/parse.ts';
import type { NodeBackend } from '../../../node/backend.ts';
import { RECORD_MAX } from '../../../election/messages.ts';
import type { RunEvent, RunOutcome } from '../../../common/run-event.ts';

export interface RunId {
  readonly dueMs: number;
  /** `runSchedule` has asked for this due time. */
  readonly isRerun?: true;
}

/** A run that was begun and is not known to be finished. */
export interface OpenRun extends RunId {
  /** How many times the job was begun for this due time. */
  readonly attempts: number;
  /**
   * The attempts since the last progress of which nothing more was heard: the node crashed, was
   * blocked or was cut off.
   */
  readonly crashes: number;
  /** Whether nobody has reported the outcome of the last attempt. */
  readonly isSilent: boolean;
  /** The interrupted attempts before the last progress. Missing if there are none. */
  readonly forgiven?: number;
  /** Attempts that threw or timed out. Missing if there are none. */
  readonly failures?: number;
  /** When the next attempt begins, if the last one has failed and ended. */
  readonly retryMs?: number;
  /** Its outcome is reported, and no leader begins it. Its job or its request is not gone yet. */
  readonly isCancelled?: true;
}

export interface LastRun extends RunId {
  readonly attempt: number;
  readonly outcome: RunOutcome;
  /** Saved only if it is a `DoneReason`. */
  readonly reason?: RunEvent['reason'];
  /** Set if none has succeeded since an earlier attempt failed, or a run was given up. */
  readonly isAfterFailure?: true;
}

/** What the leaders of a schedule pass on to each other. Times are Unix milliseconds. */
export interface ScheduleRecord {
  /** `Times.hash` of the expression and zone. */
  readonly hash: string;
  /** All due times until this one are dealt with, except that of `open`. */
  readonly upToMs: number;
  /** What `upToMs` was before the voters' time went back; null if it has not. */
  readonly formerMs: number | null;
  readonly open: OpenRun | null;
  readonly last: LastRun | null;
  /** When the job last returned. */
  readonly successMs: number | null;
  /** What `hash` was made of, for `status` on other nodes. Missing if it is too long to save. */
  readonly source?: { readonly cron: string; readonly timeZone: string };
  /** The first due time after `upToMs`. Missing if there is none, or release 0.3 has saved this. */
  readonly nextMs?: number;
  /** How many runs were cancelled, by which `cancelRun` sees its effect. Missing if none was. */
  readonly cancels?: number;
  /** The nodes that have died during their last attempts; see `RunCrashes`. */
  readonly crashes?: readonly number[];
}

/** A run is given up after this many attempts of which nothing more was heard. */
export const CRASHES_MAX = 6;
/**
 * The record's first field for crashes stops at this count, which means "give up". An appended
 * field holds the rest of the count.
 */
const GIVE_UP = 3;
/** Saved as the failures of a cancelled run. No `retries` is as high. */
const CANCELLED = 9_999_999;

/**
 * The record is saved as a JSON array that begins with this text. Voters store it across upgrades:
 * a later release may append to each array, but must not change what is there.
 */
const FORMAT = 'schedule';
export { RECORD_PREFIX };
const OUTCOMES: readonly unknown[] = ['done', 'failed', 'interrupted', 'skipped'];
/** The reasons that a record can hold. It saves their index, because room is scarce. */
const DONE_REASONS: readonly DoneReason[] = ['stopped', 'leftovers'];

export const doneReasonOf = ({ reason }: LastRun): DoneReason | undefined =>
  DONE_REASONS.find((one) => one === reason);

/** Whether a run has failed, and none has been done since. */
export const isUnrepaired = (last: LastRun | null | undefined): boolean =>
  last?.outcome === 'failed' || last?.isAfterFailure === true;

/** Whether to raise an alarm. A single failure raises none while its retry waits or runs. */
export function isFailing(record: ScheduleRecord | null | undefined): boolean {
  const { last, open } = record ?? {};
  const isRetried = open?.failures === 1 && open.isCancelled !== true;
  return isRetried ? last?.isAfterFailure === true : isUnrepaired(last);
}

/** Leaves out `source` if a saved value has no room for it. */
export function encodeRecord(record: ScheduleRecord): string {
  const { hash, upToMs, formerMs, open, last, successMs, source, nextMs } = record;
  const encode = (cron?: string, timeZone?: string): string =>
    JSON.stringify(
      trimmed([
        FORMAT,
        hash,
        upToMs,
        formerMs,
        open && encodeOpen(open),
        last && encodeLast(last),
        successMs,
        cron,
        timeZone,
        nextMs,
        undefined, // stored records have a number here that means nothing
        record.cancels,
        record.crashes?.length === 0 ? undefined : record.crashes,
      ]),
    );
  const whole = encode(source?.cron, source?.timeZone);
  return new TextEncoder().encode(whole).length <= RECORD_MAX ? whole : encode();
}

function encodeOpen(open: OpenRun): unknown[] {
  const { dueMs, attempts, crashes, isSilent, retryMs, isRerun } = open;
  const failures = open.isCancelled === true ? CANCELLED : open.failures;
  const counted = crashes >= CRASHES_MAX ? GIVE_UP : Math.min(crashes, GIVE_UP - 1);
  return trimmed([
    dueMs,
    attempts,
    counted,
    isSilent ? 1 : 0,
    failures,
    retryMs,
    isRerun && 1,
    crashes - counted || undefined,
    open.forgiven || undefined,
  ]);
}

function encodeLast(last: LastRun): unknown[] {
  const { dueMs, attempt, outcome, isRerun } = last;
  const reason = doneReasonOf(last);
  return trimmed([
    dueMs,
    attempt,
    outcome,
    isRerun && 1,
    reason && DONE_REASONS.indexOf(reason),
    last.isAfterFailure && 1,
  ]);
}

/** Without the missing fields at its end. JSON writes null for the others. */
const trimmed = (fields: readonly unknown[]): unknown[] =>
  fields.slice(0, fields.findLastIndex((field) => field !== undefined) + 1);

/** Stricter than `decodeRecord`, so that a cursor such as `[1,"id",7]` does not pass for one. */
export function isScheduleRecord(text: string | null): boolean {
  const fields = listOf(parseJson(text ?? ''));
  return fields.length >= 7 && /^[0-9a-z]{2,14}$/.test(decodeRecord(text!)?.hash ?? '');
}

/** @returns Null if the text is no schedule's record: a job of `lead` may have saved it. */
export function decodeRecord(text: string): ScheduleRecord | null {
  const [format, hash, upToMs, formerMs, open, last, successMs, ...appended] = listOf(
    parseJson(text),
  );
  const [cron, timeZone, nextMs, , cancels, crashes] = appended;
  if (format !== FORMAT || typeof hash !== 'string' || !isNumber(upToMs)) return null;
  return {
    hash,
    upToMs,
    formerMs: isNumber(formerMs) ? formerMs : null,
    open: openOf(listOf(open)),
    last: lastOf(listOf(last)),
    successMs: isNumber(successMs) ? successMs : null,
    ...(typeof cron === 'string' && typeof timeZone === 'string' && { source: { cron, timeZone } }),
    ...(isNumber(nextMs) && { nextMs }),
    ...(isNumber(cancels) && { cancels }),
    ...(Array.isArray(crashes) && { crashes: crashes.filter(isNumber) }),
  };
}

function openOf(fields: readonly unknown[]): OpenRun | null {
  const [dueMs, attempts, crashes, isSilent, failures, retryMs, isRerun, more, forgiven] = fields;
  if (!isNumber(dueMs) || !isNumber(attempts) || !isNumber(crashes)) return null;
  return {
    dueMs,
    attempts,
    crashes: crashes + (isNumber(more) ? more : 0),
    isSilent: isSilent === 1,
    ...(isNumber(forgiven) && { forgiven }),
    ...(failures === CANCELLED ? { isCancelled: true } : isNumber(failures) && { failures }),
    ...(isNumber(retryMs) && { retryMs }),
    ...(isRerun === 1 && { isRerun: true }),
  };
}

function lastOf([
  dueMs,
  attempt,
  outcome,
  isRerun,
  why,
  isAfterFailure,
]: readonly unknown[]): LastRun | null {
  const reason = isNumber(why) ? DONE_REASONS[why] : undefined;
  return isNumber(dueMs) && isNumber(attempt) && OUTCOMES.includes(outcome)
    ? {
        dueMs,
        attempt,
        outcome: outcome as RunOutcome,
        ...(isRerun === 1 && { isRerun: true }),
        ...(reason && { reason }),
        ...(isAfterFailure === 1 && { isAfterFailure: true }),
      }
    : null;
}

export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** Whether it is a whole number that a `Date` can hold. */
export const isNumber = (value: unknown): value is number =>
  Number.isInteger(value) && Math.abs(value as number) <= 8.64e15;

/** Asks for all elections, but only for the saved values of schedules: others may be secret. */
export const surveySchedules = (backend: NodeBackend): ReturnType<NodeBackend['survey']> =>
  backend.survey(new TextEncoder().encode(RECORD_PREFIX));
