/** How much output waits for a reader that has stalled. */
export const LOG_QUEUE_BYTES = 1_048_576;
/** How often a full pipe is tried again. */
const RETRY_MS = 20;
/** How long the last lines may delay the exit. */
const EXIT_WAIT_MS = 1_000;

/**
 * Writes what fits without waiting, and returns the number of bytes.
 *
 * @throws As `fs.writeSync` does, also `EAGAIN`.
 */
export type WriteSome = (bytes: Uint8Array) => number;

/**
 * The output of a process that must go on when its reader stalls. A line is written at once if
 * there is room. Otherwise it waits in memory, within a bound. Beyond that, whole lines are dropped
 * until the reader has caught up, so that the log has one gap, with its report right after it.
 */
export class LogQueue {
  readonly #writeSome: WriteSome;
  readonly #onDropped: (lines: number) => void;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #dropped = 0;
  #isRetryDue = false;

  constructor(writeSome: WriteSome, onDropped: (lines: number) => void) {
    this.#writeSome = writeSome;
    this.#onDropped = onDropped;
  }

  /** @returns Why the output cannot be written; null if it can, or is only full. */
  write(line: Uint8Array): NodeJS.ErrnoException | null {
    if (this.#isFullFor(line)) {
      // A burst may have filled the queue before the timer could run.
      const error = this.#flush();
      if (error !== null) return error;
    }
    if (this.#isFullFor(line)) {
      this.#dropped += 1;
      return null;
    }
    this.#waiting.push(line);
    this.#waitingBytes += line.length;
    return this.#flush();
  }

  /** Blocks until all is written, or for `EXIT_WAIT_MS`. For a process that is exiting. */
  drain(): void {
    const endMs = performance.now() + EXIT_WAIT_MS;
    const pause = new Int32Array(new SharedArrayBuffer(4));
    while (this.#flush() === null && this.#waiting.length > 0 && performance.now() < endMs)
      Atomics.wait(pause, 0, 0, 1);
  }

  #isFullFor(line: Uint8Array): boolean {
    if (this.#waiting.length === 0) return false;
    return this.#dropped > 0 || this.#waitingBytes + line.length > LOG_QUEUE_BYTES;
  }

  #flush(): NodeJS.ErrnoException | null {
    try {
      this.#writeWaiting();
    } catch (thrown) {
      const error = thrown as NodeJS.ErrnoException;
      if (error.code === 'EAGAIN') {
        this.#retryLater();
        return null;
      }
      this.#waiting = [];
      this.#waitingBytes = 0;
      return error;
    }
    const dropped = this.#dropped;
    this.#dropped = 0;
    if (dropped > 0) this.#onDropped(dropped);
    return null;
  }

  #writeWaiting(): void {
    while (this.#waiting.length > 0) {
      const first = this.#waiting[0]!;
      const written = this.#writeSome(first);
      this.#waitingBytes -= written;
      if (written < first.length) this.#waiting[0] = first.subarray(written);
      else this.#waiting.shift();
    }
  }

  #retryLater(): void {
    if (this.#isRetryDue) return;
    this.#isRetryDue = true;
    setTimeout(() => {
      this.#isRetryDue = false;
      this.#flush(); // the next line meets the same error, and its caller gets it
    }, RETRY_MS).unref();
  }
}
