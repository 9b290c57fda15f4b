/** The value of `TZ`, if it puts this process into another zone than UTC; otherwise null. */
export function localZone(): string | null {
  const zone = process.env['TZ'];
  if (!zone) return null;
  // Compare offsets in January and July: UTC has many names, and London differs only in summer.
  const year = new Date().getUTCFullYear();
  return [0, 6].some((month) => new Date(year, month).getTimezoneOffset() !== 0) ? zone : null;
}
