import { setImmediate as nextTurn } from 'node:timers/promises';

/** A longer line is split, so that output without newlines cannot fill the memory. */
const LINE_BYTES_MAX = 8_192;
/**
 * The number of bytes that one run may log in each `WINDOW_MS`. Each line costs its length plus
 * `LINE_COST`. Without a limit, a job that prints gigabytes would fill the memory or have to wait
 * for the log.
 */
export const WINDOW_BYTES = 2_000_000;
const WINDOW_MS = 10_000;
const LINE_COST = 100;
/** Lines are written in batches, because the same thread must also renew the leases. */
const LINES_PER_TURN = 50;

/** Turns the output of one run into lines for the log. */
export class OutputLog {
  readonly #write: (text: string) => void;
  readonly #nowMs: () => number;
  #rest: Buffer = Buffer.alloc(0);
  #windowEndMs = -Infinity;
  #leftBytes = 0;
  #droppedBytes = 0;
  readonly #waiting: string[] = [];
  #writing: Promise<void> | null = null;

  constructor(write: (text: string) => void, nowMs = () => performance.now()) {
    this.#write = write;
    this.#nowMs = nowMs;
  }

  add(part: Buffer): void {
    if (this.#nowMs() >= this.#windowEndMs) {
      this.#sayDropped();
      [this.#windowEndMs, this.#leftBytes] = [this.#nowMs() + WINDOW_MS, WINDOW_BYTES];
    }
    let rest = this.#rest.length === 0 ? part : Buffer.concat([this.#rest, part]);
    while (this.#leftBytes > 0) {
      const end = rest.subarray(0, LINE_BYTES_MAX + 1).indexOf('\n');
      if (end < 0 && rest.length <= LINE_BYTES_MAX) return void (this.#rest = rest);
      const length = end < 0 ? startOfCharacter(rest, LINE_BYTES_MAX) : end;
      this.#line(rest.subarray(0, length));
      rest = rest.subarray(end < 0 ? length : length + 1);
    }
    this.#droppedBytes += rest.length;
    this.#rest = Buffer.alloc(0);
  }

  /**
   * Writes all buffered output, including a last line without a newline.
   *
   * @returns Resolves when all is written.
   */
  async flush(): Promise<void> {
    if (this.#rest.length > 0) this.#line(this.#rest);
    this.#rest = Buffer.alloc(0);
    this.#sayDropped();
    await this.#writing;
  }

  #line(bytes: Buffer): void {
    this.#leftBytes -= bytes.length + LINE_COST;
    this.#queue(String(bytes).replace(/\r$/, ''));
  }

  #sayDropped(): void {
    if (this.#droppedBytes > 0)
      this.#queue(`[${this.#droppedBytes} bytes are left out here, because they came too fast]`);
    this.#droppedBytes = 0;
  }

  #queue(text: string): void {
    this.#waiting.push(text);
    this.#writing ??= this.#writeWaiting();
  }

  async #writeWaiting(): Promise<void> {
    while (this.#waiting.length > 0) {
      await nextTurn();
      for (const text of this.#waiting.splice(0, LINES_PER_TURN)) this.#write(text);
    }
    this.#writing = null;
  }
}

function startOfCharacter(bytes: Buffer, at: number): number {
  for (let back = 0; back < 4; back += 1) if ((bytes[at - back]! & 0xc0) !== 0x80) return at - back;
  return at;
}
