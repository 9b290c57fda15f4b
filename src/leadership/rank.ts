import { PRIORITY_MAX, PRIORITY_WORKING_MIN } from '../election/messages.ts';
import type { CandidateOptions } from '../options/election-options.ts';

/** The lowest rank that voters accept. A node that is cordoned or blocked bids with it. */
export const LAST = -PRIORITY_MAX;
/** A node whose job has failed bids just above, and lower with each failure, so all get a turn. */
export const FAILED = PRIORITY_WORKING_MIN - 1;

/*
 * Applications may use every priority that voters accept, and must still rank above `FAILED`. So
 * low priorities are raised, and a few have to rank alike. Those lie far from the round numbers and
 * from the ends of the range, which are the priorities that programs choose.
 */
const RAISED_BY = FAILED + 1 - LAST;
const RAISED_UP_TO = -735;

/** The priority that the voters are told. */
export function rankOf({ priority, ceiling = Infinity }: CandidateOptions): number {
  return Math.min(Math.max(priority, Math.min(priority + RAISED_BY, RAISED_UP_TO)), ceiling);
}

/** The lowest priority that has this rank. */
export const priorityOf = (rank: number): number => (rank > RAISED_UP_TO ? rank : rank - RAISED_BY);
