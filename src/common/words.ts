/** `a`, `a and b`, `a, b and c`. */
export function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join() : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** A duration for people: `80 ms`, `2.1 s`. */
export function duration(ms: number): string {
  return ms < 1_000 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
}

/** What to add to the loss of a lease if the event loop was blocked for `blockedMs`. */
export function blockedAdvice(blockedMs: number | undefined): string {
  if (blockedMs === undefined) return '';
  return `; the event loop was blocked for ${duration(blockedMs)}, and the option maxBlockMs keeps leases through such a block`;
}
