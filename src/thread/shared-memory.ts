import type { ClockOffsets } from '../common/leader-clock.ts';
import { NAMES_MAX } from '../election/settings.ts';
import type { LostReason } from '../election/host.ts';

/** Where the end of one tenure's lease lies. The serial tells it from later users of that place. */
export type Slot = readonly [index: number, serial: number];

const BEAT = 0;
const EARLIEST = 1;
const CLOCK = 2;
const DELIVERED = 5;
const ENDS = 6;
const NUMBERS = ENDS + NAMES_MAX;

/** Stands for infinity, and is exact as a number. */
const FAR = 2 ** 53;
/** A slot whose lease is lost holds `−FAR` plus the position of the reason in this list. */
const REASONS: readonly LostReason[] = ['no-quorum', 'suspended', 'blocked', 'shutdown'];

/** What the node and the application read of each other without waiting. */
export class SharedMemory {
  static readonly BYTES = NUMBERS * 8 + NAMES_MAX * 4;
  static readonly SLOTS = NAMES_MAX;
  readonly #numbers: BigInt64Array;
  readonly #serials: Int32Array;

  /** @param buffer `BYTES` long and zeroed. */
  constructor(buffer: ArrayBufferLike) {
    this.#numbers = new BigInt64Array(buffer, 0, NUMBERS);
    this.#serials = new Int32Array(buffer, NUMBERS * 8, NAMES_MAX);
  }

  // ── written by the application ──

  /** When its event loop turned last, on the monotonic clock. */
  get beatUs(): number {
    return this.#load(BEAT);
  }

  set beatUs(atUs: number) {
    this.#store(BEAT, atUs);
  }

  /** How many notices it has handled. */
  get delivered(): number {
    return this.#load(DELIVERED);
  }

  set delivered(count: number) {
    this.#store(DELIVERED, count);
  }

  // ── written by the node ──

  /** Read these after the end of a lease, so that they are at least as new as that end. */
  get clockOffsets(): ClockOffsets {
    return [this.#load(CLOCK), this.#load(CLOCK + 1), this.#load(CLOCK + 2)];
  }

  set clockOffsets(offsets: ClockOffsets) {
    offsets.forEach((offsetUs, i) => this.#store(CLOCK + i, offsetUs));
  }

  /** No lease ends before this time, on the leader's clock. */
  get earliestEndUs(): number {
    return this.#load(EARLIEST);
  }

  set earliestEndUs(endUs: number) {
    this.#store(EARLIEST, endUs);
  }

  /** Gives a free slot to a new tenure. The serial comes first; see `read`. */
  open([index, serial]: Slot, endUs: number): void {
    Atomics.store(this.#serials, index, serial);
    this.#store(ENDS + index, endUs);
  }

  renew([index]: Slot, endUs: number): void {
    this.#store(ENDS + index, endUs);
  }

  lose([index]: Slot, reason: LostReason): void {
    this.#store(ENDS + index, -FAR + Math.max(0, REASONS.indexOf(reason)));
  }

  /** @returns The end of the lease on the leader's clock, or why the node has lost it. */
  read([index, serial]: Slot): number | LostReason {
    const endUs = this.#load(ENDS + index);
    // The end of a later tenure is written after its serial, so it cannot pass this check.
    if (Atomics.load(this.#serials, index) !== serial) return 'no-quorum';
    return REASONS[endUs + FAR] ?? endUs;
  }

  #load(at: number): number {
    return Number(Atomics.load(this.#numbers, at));
  }

  #store(at: number, value: number): void {
    Atomics.store(this.#numbers, at, BigInt(Math.floor(Math.max(-FAR, Math.min(FAR, value)))));
  }
}
