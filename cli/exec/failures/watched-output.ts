import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { nonBlockingWriter } from '../../common/non-blocking.ts';
import { OutputTail } from './output-tail.ts';

/** How often a reader that has stalled is tried again. */
const RETRY_MS = 20;
/**
 * The last output of a program that has ended is read within this time, unless the reader stalls.
 */
const SETTLE_MS = 20;
const STALLED_MS = 1_000;

/**
 * Passes the output of the program of `exec` on unchanged, and keeps its end for `--on-failure`.
 */
export class WatchedOutput {
  #tail = new OutputTail();
  #writing = 0;

  constructor([stdout, stderr]: readonly Socket[]) {
    // A pipe that breaks has lost its writer, and `exec` then reports the end of its guard.
    this.#passOn(stdout!, 1).catch(() => {});
    this.#passOn(stderr!, 2).catch(() => {});
  }

  /** @returns The tail that collects the output from now on. */
  beginRun(): OutputTail {
    return (this.#tail = new OutputTail());
  }

  /** Call this when the program has ended. Its pipes stay open for the next run. */
  async settle(): Promise<void> {
    const endMs = performance.now() + STALLED_MS;
    do await sleep(SETTLE_MS);
    while (this.#writing > 0 && performance.now() < endMs);
  }

  /**
   * Copies one stream. A stalled reader blocks the program, as it would with a direct pipe, but
   * never blocks the node.
   */
  async #passOn(from: Socket, fd: 1 | 2): Promise<void> {
    const write = nonBlockingWriter(fd);
    for await (let part of from.unref() as AsyncIterable<Buffer>) {
      this.#tail.add(part);
      this.#writing += 1;
      while (part.length > 0)
        try {
          part = part.subarray(write(part));
        } catch (error) {
          if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') break;
          await sleep(RETRY_MS, undefined, { ref: false });
        }
      this.#writing -= 1;
    }
  }
}
