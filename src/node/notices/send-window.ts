/** The slowest uplink that is assumed while no answers come: 128 kbit/s. */
const DRAIN_BYTES_PER_MS = 16;
/** A notice of a few words goes to 50 members in one step. */
const WINDOW_BYTES_MIN = 8_000;

/**
 * Limits the bytes of notices that may be queued on this node's uplink, where they would delay
 * renewals. An answer shows that all datagrams before its request have left, whoever they were for.
 * So neither loss nor a dead member keeps the window shut.
 */
export class SendWindow {
  readonly #sizeBytes: number;
  #sentBytes = 0;
  #drainedBytes = 0;
  #checkedMs = 0;

  constructor(leaseMs: number) {
    this.#sizeBytes = Math.max(WINDOW_BYTES_MIN, (DRAIN_BYTES_PER_MS * leaseMs) / 4);
  }

  isOpen(nowMs: number): boolean {
    const assumedBytes = this.#drainedBytes + (nowMs - this.#checkedMs) * DRAIN_BYTES_PER_MS;
    this.#drainedBytes = Math.min(this.#sentBytes, assumedBytes);
    this.#checkedMs = nowMs;
    return this.#sentBytes - this.#drainedBytes < this.#sizeBytes;
  }

  /** Counts a request. @returns A function to call when it is answered. */
  add(bytes: number): () => void {
    const endBytes = (this.#sentBytes += bytes);
    return () => void (this.#drainedBytes = Math.max(this.#drainedBytes, endBytes));
  }
}
