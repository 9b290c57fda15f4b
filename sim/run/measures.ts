import { longestDetectionUs } from './detection.ts';
import type { RunResult } from './run-result.ts';
import { longestOutageMs } from '../timeline/outages.ts';
import { isMark } from '../world/coverage.ts';

const MEASURES = [
  'firstLeaderMs',
  'failoverMs',
  'takeoverMs',
  'leaderlessMs',
  'tenures',
  'leaders',
  'slackMs',
  'detectionMs',
  'recoveryMs',
  'leaderUnknownMs',
  'falseFailures',
];

/** Says that there is no measure of that name; null if there is one. */
export const problemWith = (name: string): string | null =>
  MEASURES.includes(name) || isMark(name)
    ? null
    : `there is no measure "${name}"; there are ${MEASURES.join(', ')}, and events such as leader-crash`;

/**
 * The value of a measure for a scenario's expectations and answer, in milliseconds if its name ends
 * in `Ms`. Any other name is that of a mark.
 */
export function measure(
  name: string,
  {
    failoverUs,
    detections,
    recoveryUs,
    leaderUnknown,
    falseFailures = 0,
    gaps,
    outages,
    acquisitions,
    ledBy,
    closest,
    marks,
  }: Pick<
    RunResult,
    | 'failoverUs'
    | 'detections'
    | 'recoveryUs'
    | 'leaderUnknown'
    | 'falseFailures'
    | 'gaps'
    | 'outages'
    | 'acquisitions'
    | 'ledBy'
    | 'closest'
    | 'marks'
  >,
): number {
  switch (name) {
    case 'firstLeaderMs':
      return (gaps.firstUs ?? Infinity) / 1_000;
    case 'failoverMs':
      // A leader that does not come is no quick failover.
      return Math.max((failoverUs ?? Infinity) / 1_000, longestOutageMs(outages));
    case 'takeoverMs':
      return gaps.longestUs / 1_000;
    case 'leaderlessMs':
      return gaps.leaderlessUs / 1_000;
    case 'tenures':
      return acquisitions;
    case 'leaders':
      // Only a run with a timeline knows who has led.
      return ledBy?.length ?? acquisitions;
    case 'slackMs':
      return (closest?.slackUs ?? Infinity) / 1_000;
    case 'detectionMs':
      return longestDetectionUs(detections) / 1_000;
    case 'recoveryMs':
      return (recoveryUs ?? Infinity) / 1_000;
    case 'leaderUnknownMs':
      return (leaderUnknown?.lengthUs ?? 0) / 1_000;
    case 'falseFailures':
      return falseFailures;
    default:
      return marks[name] ?? 0;
  }
}
