import type { ClockOffsets } from '../../common/leader-clock.ts';
import { NAMES_MAX } from '../../election/settings.ts';
import type { LostReason } from '../../election/host.ts';

/** Where the end of one tenure's lease lies. The serial tells it from later users of that place. */
export type Slot = readonly [index: number, serial: number];

const BEAT = 0;
const EARLIEST = 1;
const CLOCK = 2;
const DELIVERED = 5;
const HEALTH_VERSION = 6;
const HEALTH_LENGTH = 7;
const ENDS = 8;
const NUMBERS = ENDS + NAMES_MAX;
const HEALTH_BYTES = 8_192;

/** Stands for infinity, and is exact as a number. */
const FAR = 2 ** 53;
/** A slot whose lease is lost has the position of the reason in this list, plus one. */
const REASONS: readonly LostReason[] = ['no-quorum', 'suspended', 'blocked', 'shutdown'];

/** What the node and the application read of each other without waiting. */
export class SharedMemory {
  static readonly BYTES = NUMBERS * 8 + NAMES_MAX * 5 + HEALTH_BYTES;
  static readonly SLOTS = NAMES_MAX;
  readonly #numbers: BigInt64Array;
  readonly #serials: Int32Array;
  readonly #losses: Uint8Array;
  readonly #health: Uint8Array;
  #healthRead: { readonly version: number; readonly text: string | null } = {
    version: 0,
    text: null,
  };

  /** @param buffer `BYTES` long and zeroed. */
  constructor(buffer: ArrayBufferLike) {
    this.#numbers = new BigInt64Array(buffer, 0, NUMBERS);
    this.#serials = new Int32Array(buffer, NUMBERS * 8, NAMES_MAX);
    this.#losses = new Uint8Array(buffer, NUMBERS * 8 + NAMES_MAX * 4, NAMES_MAX);
    this.#health = new Uint8Array(buffer, SharedMemory.BYTES - HEALTH_BYTES);
  }

  // ── written by the application ──

  /** When its event loop turned last, on the monotonic clock. */
  get beatUs(): number {
    return this.#load(BEAT);
  }

  set beatUs(atUs: number) {
    this.#store(BEAT, atUs);
  }

  /** How many messages it has handled. */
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
    Atomics.store(this.#losses, index, 0);
    this.#store(ENDS + index, endUs);
  }

  renew([index]: Slot, endUs: number): void {
    this.#store(ENDS + index, endUs);
  }

  /** The lease may still be renewed, while its job ends. */
  lose([index]: Slot, reason: LostReason): void {
    Atomics.store(this.#losses, index, 1 + Math.max(0, REASONS.indexOf(reason)));
  }

  /** @returns The end of the lease on the leader's clock, or why the node has lost it. */
  read([index, serial]: Slot): number | LostReason {
    const endUs = this.#load(ENDS + index);
    const loss = Atomics.load(this.#losses, index);
    // A later tenure writes its serial before its other fields, so this check detects a reused
    // slot.
    if (Atomics.load(this.#serials, index) !== serial) return 'no-quorum';
    return loss === 0 ? endUs : REASONS[loss - 1]!;
  }

  /** The end of the lease, also after its loss; −Infinity if another node may lead. */
  readDrain([index, serial]: Slot): number {
    const endUs = this.#load(ENDS + index);
    return endUs > -FAR && Atomics.load(this.#serials, index) === serial ? endUs : -Infinity;
  }

  /** The version is odd while the text changes, and stays odd if the text has no room. */
  writeHealth(text: string): void {
    const bytes = new TextEncoder().encode(text);
    const version = this.#load(HEALTH_VERSION);
    const odd = version + 1 + (version % 2);
    this.#store(HEALTH_VERSION, odd);
    if (bytes.length > HEALTH_BYTES) return;
    this.#health.set(bytes);
    this.#store(HEALTH_LENGTH, bytes.length);
    this.#store(HEALTH_VERSION, odd + 1);
  }

  /** @returns Null if there is no whole text at this moment. */
  readHealth(): string | null {
    const version = this.#load(HEALTH_VERSION);
    if (version === this.#healthRead.version) return this.#healthRead.text;
    const bytes = this.#health.slice(0, this.#load(HEALTH_LENGTH));
    if (version % 2 === 1 || this.#load(HEALTH_VERSION) !== version) return null;
    this.#healthRead = { version, text: new TextDecoder().decode(bytes) };
    return this.#healthRead.text;
  }

  #load(at: number): number {
    return Number(Atomics.load(this.#numbers, at));
  }

  #store(at: number, value: number): void {
    Atomics.store(this.#numbers, at, BigInt(Math.floor(Math.max(-FAR, Math.min(FAR, value)))));
  }
}
