/** `a`, `a and b`, `a, b and c`. */
export function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join() : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** `a, b and 7 more`. */
export const firstOf = (names: readonly string[], most: number, total = names.length): string =>
  names.slice(0, most).join(', ') + (total > most ? ` and ${total - most} more` : '');

/** A duration for people: `0.7 ms`, `80 ms`, `2.1 s`, `3 min 20 s`, `5 h`. */
export function duration(ms: number): string {
  if (ms < 9.95) return `${Number(ms.toFixed(ms < 0.1 ? 3 : 1))} ms`;
  if (ms < 999.5) return `${Math.round(ms)} ms`;
  if (ms < 120_000) return `${(ms / 1_000).toFixed(1)} s`;
  const [count, large, small] =
    ms < 3_599_500 ? [Math.round(ms / 1_000), 'min', 's'] : [Math.round(ms / 60_000), 'h', 'min'];
  return `${Math.floor(count / 60)} ${large}${count % 60 === 0 ? '' : ` ${count % 60} ${small}`}`;
}

/** What to add to the loss of a lease if the event loop was blocked for `blockedMs`. */
export function blockedAdvice(blockedMs: number | undefined, whyNoThread?: string): string {
  if (blockedMs === undefined) return '';
  const why =
    whyNoThread === undefined ? '' : `, and the node has no thread because ${whyNoThread}`;
  return `; the event loop was blocked for ${duration(blockedMs)}${why}`;
}

/** How long ago something began: `40 s`, `12 min`, `5 h`, `3 days`. Clocks differ, so never below 0. */
export function age(ms: number): string {
  if (ms < 120_000) return `${Math.max(0, Math.round(ms / 1_000))} s`;
  if (ms < 7_200_000) return `${Math.round(ms / 60_000)} min`;
  return ms < 172_800_000
    ? `${Math.round(ms / 3_600_000)} h`
    : `${Math.round(ms / 86_400_000)} days`;
}

const sortKey = (name: string): string =>
  name.toLowerCase().replace(/\d+/g, (digits) => digits.padStart(20, '0'));

/** Sorts `n2` before `n10`. `Intl.Collator` would load 12 MB of ICU, which some builds lack. */
export function byName(a: string, b: string): number {
  const [first, second] = [sortKey(a), sortKey(b)];
  return first < second ? -1 : Number(first > second);
}
