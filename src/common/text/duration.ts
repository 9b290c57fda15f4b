const UNIT_US = {
  us: 1,
  ms: 1_000,
  s: 1_000_000,
  m: 60_000_000,
  min: 60_000_000,
  h: 3_600_000_000,
  d: 86_400_000_000,
} as const;

export type DurationUnit = keyof typeof UNIT_US;

const NUMBER = '([0-9]+(?:\\.[0-9]*)?|\\.[0-9]+)';
const UNIT = `(${Object.keys(UNIT_US).join('|')})`;

/** A duration with its unit, as the source of a regular expression, for schemas. */
export const DURATION_PATTERN = `${NUMBER}${UNIT}`;
const DURATION = new RegExp(`^${NUMBER}${UNIT}?$`);

/**
 * Reads a duration such as `250ms`, `1.5s` or `10m`. Minutes are `m`, as in Go, or `min`.
 *
 * @param bareUnit The unit of a number that has none. Without it, such a number is refused.
 * @returns Whole microseconds; null for any other text.
 */
export function parseDurationUs(text: string, bareUnit?: DurationUnit): number | null {
  const [, digits, unit = bareUnit] = DURATION.exec(text) ?? [];
  if (digits === undefined || unit === undefined) return null;
  return Math.round(Number(digits) * UNIT_US[unit as DurationUnit]);
}
