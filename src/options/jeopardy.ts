import { ms } from '../common/clocks.ts';
import type { ElectionConfig } from '../election/settings.ts';
import { leaseWorthMs } from './options.ts';

/**
 * A lease is in jeopardy when it was not renewed for this many renewal times. After two and a half,
 * at least one renewal has failed completely.
 */
const RENEWALS_MISSED = 2.5;

/** A lease with less than this left is in jeopardy. */
export const thresholdMs = ({ leaseUs, driftPpm, renewUs }: ElectionConfig): number =>
  leaseWorthMs(ms(leaseUs), driftPpm) - RENEWALS_MISSED * ms(renewUs);

/**
 * Whether a lease with `remainingMs` left is about to end because renewals have failed for a while.
 */
export function isInJeopardy(config: ElectionConfig, remainingMs: number): boolean {
  return remainingMs > 0 && remainingMs < thresholdMs(config);
}
