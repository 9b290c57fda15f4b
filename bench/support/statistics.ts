import type { Figure } from './table.ts';

export const sum = (values: Iterable<number>): number => [...values].reduce((a, b) => a + b, 0);

export const mean = (values: readonly number[]): number => sum(values) / values.length;

/** Of an even number of values, the mean of the middle two. NaN if there are none. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? NaN) + (sorted[Math.ceil(middle)] ?? NaN)) / 2;
}

/** The median and the highest of the samples. Null if there are none. */
export function summary(samples: readonly number[], unit: string): Figure | null {
  if (samples.length === 0) return null;
  return { value: median(samples), unit, worst: Math.max(...samples) };
}
