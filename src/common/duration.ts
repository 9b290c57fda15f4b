const UNIT_US = {
  us: 1,
  ms: 1_000,
  s: 1_000_000,
  min: 60_000_000,
  h: 3_600_000_000,
  d: 86_400_000_000,
} as const;

export type DurationUnit = keyof typeof UNIT_US;

/**
 * Reads a duration such as `250ms`, `1.5s` or `10min`.
 *
 * @param bareUnit The unit of a number that has none. Without it, such a number is refused.
 * @returns Whole microseconds; null for any other text.
 */
export function parseDurationUs(text: string, bareUnit?: DurationUnit): number | null {
  const [, digits, unit = bareUnit] = /^(\d+\.?\d*|\.\d+)(us|ms|s|min|h|d)?$/.exec(text) ?? [];
  if (digits === undefined || unit === undefined) return null;
  return Math.round(Number(digits) * UNIT_US[unit as DurationUnit]);
}
