const LOOK_MS = 1;
let longestMs = 0;
let wokeMs = 0;

/** The orders that measure this process. */
export const WATCH = {
  watchLoop(): void {
    let lastMs = performance.now();
    longestMs = 0;
    setInterval(() => {
      const nowMs = performance.now();
      longestMs = Math.max(longestMs, nowMs - Math.max(lastMs, wokeMs));
      lastMs = nowMs;
    }, LOOK_MS);
  },
  /** Stands still, as a paused process does. That time is not counted as a block. */
  freeze(forMs: number): void {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, forMs);
    wokeMs = performance.now();
  },
  longestBlockMs: (): number => longestMs,
};
