import { setTimeout as sleep } from 'node:timers/promises';

/** Waits for this time, or until `signal` aborts. */
export async function rest(forMs: number, signal: AbortSignal): Promise<void> {
  if (forMs > 0) await sleep(forMs, undefined, { signal }).catch(() => {});
}
