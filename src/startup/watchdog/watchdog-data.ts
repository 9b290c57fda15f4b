/** What `embedded/watchdog.ts` gets. */
export interface WatchdogData {
  readonly buffer: SharedArrayBuffer;
  /**
   * `clockOriginUs()` of the thread that writes the deadline; null if all threads share a clock. In
   * Deno and Bun, `process.hrtime` begins at 0 in each thread.
   */
  readonly originUs: bigint | null;
}

/** When this thread's monotonic clock began, as Unix time in microseconds. */
export const clockOriginUs = (): bigint =>
  BigInt(Date.now()) * 1_000n - process.hrtime.bigint() / 1_000n;
