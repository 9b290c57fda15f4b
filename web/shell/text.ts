const ORDER = new Intl.Collator('en', { numeric: true });

/** Sorts `meter-2` before `meter-10`. */
export const compareNames = (a: string, b: string): number => ORDER.compare(a, b);

export const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
  compareNames(a.name, b.name);

const DATE = new Intl.DateTimeFormat('en-GB', {
  day: 'numeric',
  month: 'short',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  timeZoneName: 'short',
});

/** "3 May, 14:00:00 CEST", in the browser's zone. Another year than this one is named. */
export function dateText(ms: number): string {
  const year = new Date(ms).getFullYear();
  const text = DATE.format(ms);
  return year === new Date().getFullYear() ? text : text.replace(',', ` ${year},`);
}

const DAY = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });

/** "3 May", in the browser's zone. */
export const dayText = (ms: number): string => DAY.format(ms);

/** The browser's zone at that time, such as "CEST" or "GMT-5". */
export const zoneAt = (ms: number): string =>
  DATE.formatToParts(ms).find(({ type }) => type === 'timeZoneName')!.value;
