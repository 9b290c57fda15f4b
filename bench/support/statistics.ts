import type { Cell, Figure } from './table.ts';

export const sum = (values: Iterable<number>): number => [...values].reduce((a, b) => a + b, 0);

export const mean = (values: readonly number[]): number => sum(values) / values.length;

/** Of an even number of values, the mean of the middle two. NaN if there are none. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? NaN) + (sorted[Math.ceil(middle)] ?? NaN)) / 2;
}

/** No figure of fewer samples is called a median. */
export const MEDIAN_SAMPLES_MIN = 3;

/**
 * The median and the highest of the samples. Null if there are none. The pages call a figure with
 * a worst case a median, so too few samples give only their mean.
 */
export function summary(samples: readonly number[], unit: string): Figure | null {
  if (samples.length === 0) return null;
  if (samples.length < MEDIAN_SAMPLES_MIN) return { value: mean(samples), unit };
  return { value: median(samples), unit, worst: Math.max(...samples) };
}

/** The same for samples in which Infinity stands for a run that timed out. */
export function summaryOrTimeouts(samples: readonly number[], unit: string): Cell {
  const count = samples.filter((sample) => sample === Infinity).length;
  return count === 0 ? summary(samples, unit) : `${count} of ${samples.length} runs timed out`;
}
