import { hash32 } from '../../../common/hash.ts';
import { LONGEST_DELAY_MS } from '../../leadership/job-runner.ts';
import type { OpenRun } from './schedule-record.ts';

/*
 * Decides when an interrupted run is repeated. The run may itself be crashing its nodes, or may
 * only share them with such a run. The two cases cannot be told apart.
 */

/** A run is repeated at once after this many interruptions, as one rolling deploy may cause. */
const PROMPT_REPEATS = 3;
/** The wait before each further attempt doubles from a second up to this. */
const LONGEST_REST_MS = 3_600_000;
const SHARES = 1_000;

/** The interruptions since the run has last made progress. */
const interruptionsOf = ({ attempts, failures = 0, forgiven = 0 }: OpenRun): number =>
  attempts - failures - forgiven;

/**
 * How long the next attempt waits. The wait doubles with each interruption. Each schedule adds its
 * own jitter, so runs that were interrupted together do not begin together again.
 */
export function restMsOf(open: OpenRun, schedule: string): number {
  const excess = interruptionsOf(open) - PROMPT_REPEATS;
  if (excess <= 0) return 0;
  // With a failure in the record, the wait is that of a retry, and has its limit.
  const longestMs = open.failures === undefined ? LONGEST_REST_MS : LONGEST_DELAY_MS;
  const leastMs = Math.min(1_000 * 2 ** (excess - 1), longestMs / 2);
  return leastMs + Math.floor((leastMs * ((hash32(schedule) >>> 0) % SHARES)) / SHARES);
}

/**
 * Whether the next attempt is one of the last before the run is given up. A node runs only one such
 * attempt at a time, so a run that crashes the process takes no other one with it.
 */
export const isSuspect = ({ crashes }: OpenRun): boolean => crashes > PROMPT_REPEATS;

/** Whether `afterProgress` would change a run that is at work. */
export const hasSetbacks = (run: OpenRun): boolean => interruptionsOf(run) > 1 || run.crashes > 0;

/**
 * Notes that the run has saved a new value. Its earlier interruptions and crashes no longer count.
 */
export const afterProgress = (run: OpenRun): OpenRun => ({
  ...run,
  crashes: 0,
  forgiven: Math.max(0, run.attempts - (run.failures ?? 0) - 1),
});
