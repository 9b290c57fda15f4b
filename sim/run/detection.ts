import type { Detection } from '../world/detections.ts';
import { inWords } from './numbers.ts';
import type { RunResult } from './run-result.ts';

/* The measure `detectionMs`, and what a run says about it. */

/** Infinity if its fault or the run ended first. */
const lengthUsOf = ({ fromUs, toUs, cutShortUs }: Detection): number =>
  toUs === null || cutShortUs !== null ? Infinity : toUs - fromUs;

/**
 * Leaves out brief faults that ended undetected, such as a dropout before a long cut. They kept the
 * lists wrong for less time than a detected fault did, so they cannot change the longest time.
 */
function withoutBrief(detections: readonly Detection[]): Detection[] {
  const knownUs = longestOf(detections.map(lengthUsOf).filter(Number.isFinite));
  return detections.filter(
    ({ fromUs, toUs, cutShortUs }) =>
      cutShortUs === null || toUs === null || toUs - fromUs >= knownUs,
  );
}

const longestOf = (lengthsUs: readonly number[]): number =>
  lengthsUs.reduce((a, b) => Math.max(a, b), 0);

/** 0 if there was nothing to detect, and Infinity if the longest detection has no length. */
export const longestDetectionUs = (detections: readonly Detection[]): number =>
  longestOf(withoutBrief(detections).map(lengthUsOf));

/** Says why `detectionMs` is unknown; null if it is known. */
export function unknownDetectionText(detections: readonly Detection[]): string | null {
  const first = withoutBrief(detections).find((one) => lengthUsOf(one) === Infinity);
  if (first === undefined) return null;
  return first.cutShortUs === null
    ? 'the run ended before every member list was right'
    : `a fault ended at ${inWords(first.cutShortUs)}, before every member list was right`;
}

/** An upper bound on the detection of nothing is met, and proves nothing. */
export function detectionWarnings({ plan: { expect = [] }, detections }: RunResult): string[] {
  return detections.length === 0 && expect.some(({ measure }) => measure === 'detectionMs')
    ? ['detectionMs is 0, because no crash or clean cut made a member list wrong']
    : [];
}
