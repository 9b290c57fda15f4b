import type { ClusterTime } from './schedule-host.ts';
import { CHECK_MS, type ScheduleState, type StepSettings, nextStep } from './schedule-steps.ts';

/**
 * How long before the next work an idle span ends. Its end is noticed up to `CHECK_MS` late, and
 * the schedule's own timer then begins the run.
 */
const MARGIN_MS = 2 * CHECK_MS;
/** Minimum length of an idle span. A shorter one would save too few steps to pay for itself. */
const SHORTEST_MS = 5 * CHECK_MS;

/** The readings of the voters' time at which a leader has nothing to do, unless its controls change. */
export interface IdleSpan {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly isAgreed: boolean;
}

/**
 * The span in which the leader has nothing to do; null if work may come soon.
 *
 * @param state A state whose next step is to wait.
 */
export function idleSpanOf(state: ScheduleState, settings: StepSettings): IdleSpan | null {
  const { record, controls, time } = state;
  if (record === null || controls === null || time.nowMs === null) return null;
  // An open run may wait for another schedule, whose end would wake nobody.
  if (record.open !== null) return null;
  const workMs = Math.min(settings.times.next(record.upToMs), controls.pause?.untilMs ?? Infinity);
  const untilMs = workMs - MARGIN_MS;
  if (untilMs <= time.nowMs + SHORTEST_MS || untilMs === Infinity) return null;
  // Checking the end of the span is enough, because work that has come up stays until it is done.
  const last = nextStep({ ...state, time: { ...time, nowMs: untilMs + CHECK_MS } }, settings);
  if (last.type !== 'wait') return null;
  return { fromMs: time.nowMs - CHECK_MS, untilMs, isAgreed: time.isAgreed };
}

export const isWithin = (span: IdleSpan, { nowMs, isAgreed }: ClusterTime): boolean =>
  nowMs !== null && span.fromMs <= nowMs && nowMs < span.untilMs && isAgreed === span.isAgreed;
