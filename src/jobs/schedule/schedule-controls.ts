import { CONTROLS } from '../../common/controls-name.ts';
import { parseJson } from '../../common/parse.ts';
import { electionOf } from '../items.ts';
import { isNumber, listOf } from './schedule-record.ts';

/** All times are on the voters' clock, in Unix milliseconds. */
export interface Pause {
  readonly sinceMs: number;
  /** Null: until it is resumed. */
  readonly untilMs: number | null;
  /** It has ended, also for a leader whose time has not reached `untilMs`. */
  readonly isResumed: boolean;
  readonly reason: string | null;
}

/**
 * What operators have asked of a schedule. It is the saved value of a controls lock, and the
 * schedule's leader removes each part when it has dealt with it.
 */
export interface Controls {
  /** The due time of a manual run that has not begun. */
  readonly requestMs: number | null;
  readonly pause: Pause | null;
}

export const NO_CONTROLS: Controls = { requestMs: null, pause: null };
/** With this, the encoded controls fit into a saved value. */
export const REASON_BYTES = 160;
/** A JSON array begins with this text. As with the record, a later release may only append. */
const FORMAT = 'schedule-controls';

export const controlsOf = (schedule: string): string => electionOf(CONTROLS, schedule);

/** Regular due times are whole seconds, and manual ones never are. */
export const isManual = (dueMs: number): boolean => dueMs % 1_000 !== 0;
export const manualDue = (nowMs: number): number => (isManual(nowMs) ? nowMs : nowMs - 1);

export const isActive = (pause: Pause | null, nowMs: number): pause is Pause =>
  pause !== null && !pause.isResumed && nowMs < (pause.untilMs ?? Infinity);

export function encodeControls({ requestMs, pause }: Controls): string {
  const paused = pause && [pause.sinceMs, pause.untilMs, pause.isResumed ? 1 : 0, pause.reason];
  return JSON.stringify([FORMAT, requestMs, paused]);
}

export function decodeControls(text: string | null): Controls {
  const [format, requestMs, paused] = listOf(parseJson(text ?? ''));
  if (format !== FORMAT) return NO_CONTROLS;
  const [sinceMs, untilMs, isResumed, reason] = listOf(paused);
  return {
    requestMs: isNumber(requestMs) ? requestMs : null,
    pause: isNumber(sinceMs)
      ? {
          sinceMs,
          untilMs: isNumber(untilMs) ? untilMs : null,
          isResumed: isResumed === 1,
          reason: typeof reason === 'string' ? reason : null,
        }
      : null,
  };
}
