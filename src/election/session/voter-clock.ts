import { ms, type Now } from '../../common/clocks.ts';

/** After a suspend this long, readings of the voters' clocks are too far behind to be used. */
const SLEPT_MAX_US = 10_000_000;
/** A wall clock that gains or loses more than this between two answers must have been set. */
const STEP_MS = 10_000;
/** An answer that arrives this soon after the wall clock was set may have been sent before that. */
const IN_FLIGHT_US = 1_000_000;

/**
 * A voter's last report of its wall clock. It is plain data, so that another thread can read it.
 */
export interface ClockReport {
  /** The voter's wall clock minus this host's monotonic one; null: the voter has withheld it. */
  readonly aheadMs: number | null;
  /** How far the leader's clock was ahead of the monotonic one, from suspends and jumps. */
  readonly sleptUs: number;
  /** This host's wall clock minus its monotonic clock. */
  readonly ownAheadMs: number;
  /** When the first report arrived after this host's wall clock was set; null again soon after. */
  readonly steppedUs: number | null;
}

/** The present time on each voter's wall clock, in Unix milliseconds. */
export interface ClockReadings {
  /** Has each voter that has reported its clock since this host was last suspended. */
  readonly readings: ReadonlyMap<string, number>;
  /** The readings that were taken since this host's wall clock was last set. */
  readonly current: ReadonlyMap<string, number>;
}

const sleptUs = ({ leaderUs, elapsedUs }: Now): number => leaderUs - elapsedUs;

const hasStepped = ({ ownAheadMs }: ClockReport, { wallMs, elapsedUs }: Now): boolean =>
  Math.abs(wallMs - ms(elapsedUs) - ownAheadMs) > STEP_MS;

/** The report is dated at its arrival, so the estimate is never ahead of the voter's clock. */
export function nextReport(last: ClockReport | null, wallMs: number, now: Now): ClockReport {
  let steppedUs = last?.steppedUs ?? null;
  if (last !== null && hasStepped(last, now)) steppedUs = now.elapsedUs;
  else if (now.elapsedUs - (steppedUs ?? 0) > IN_FLIGHT_US) steppedUs = null;
  return {
    aheadMs: wallMs === 0 ? null : wallMs - ms(now.elapsedUs),
    sleptUs: sleptUs(now),
    ownAheadMs: now.wallMs - ms(now.elapsedUs),
    steppedUs,
  };
}

/**
 * Carries a report forward to now. Null after a suspend: the monotonic clock has missed the
 * suspended time, and the leader's clock may overstate it.
 */
export function wallMsOf(report: ClockReport | null, now: Now): number | null {
  if (report === null || report.aheadMs === null) return null;
  if (sleptUs(now) - report.sleptUs > SLEPT_MAX_US) return null;
  return report.aheadMs + ms(now.elapsedUs);
}

export function readClocks(reports: ReadonlyMap<string, ClockReport>, now: Now): ClockReadings {
  const [readings, current] = [new Map<string, number>(), new Map<string, number>()];
  for (const [voter, report] of reports) {
    const wallMs = wallMsOf(report, now);
    if (wallMs === null) continue;
    readings.set(voter, wallMs);
    // If this host's clock was set, the voter's may have been too.
    if (report.steppedUs === null && !hasStepped(report, now)) current.set(voter, wallMs);
  }
  return { readings, current };
}
