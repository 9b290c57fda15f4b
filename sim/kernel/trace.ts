import { combine32, hash32 } from '../../src/common/hash.ts';

/** Number of events between two checkpoints of the hash. */
export const CHECKPOINT_EVERY = 1_024;

/** What a run records: its hash, also a story for people to read, or also every event. */
export type TraceLevel = 'hash' | 'story' | 'full';

/** One line of a run's story. */
export interface StoryLine {
  readonly atUs: number;
  readonly node: string;
  readonly text: string;
}

/**
 * A hash of everything that happened in a run: 64 bits in two 32-bit lanes. Two runs of one plan
 * must have equal hashes. If they differ, the checkpoints tell roughly where.
 *
 * The hash is the same at every trace level.
 */
export class Trace {
  readonly level: TraceLevel;
  readonly checkpoints: string[] = [];
  readonly story: StoryLine[] = [];
  readonly events: string[] = [];
  #count = 0;
  #low = 0x243f6a88;
  #high = 0x85a308d3;

  constructor(level: TraceLevel = 'hash') {
    this.level = level;
  }

  get count(): number {
    return this.#count;
  }

  /** Sixteen hexadecimal digits. */
  get hash(): string {
    return hex(this.#high) + hex(this.#low);
  }

  record(atUs: number, kind: string, node: number, a = 0, b = 0): void {
    const what = kind === 'datagram' ? DATAGRAM : kind === 'timer' ? TIMER : kindHash(kind);
    const second = Math.floor(atUs / 0x1_0000_0000);
    this.#low = combine32(combine32(combine32(this.#low, atUs >>> 0), what ^ node), a);
    this.#high = combine32(
      combine32(combine32(this.#high, what + second), a ^ Math.imul(node, 0x85ebca6b)),
      b,
    );
    this.#count += 1;
    if (this.#count % CHECKPOINT_EVERY === 0) this.checkpoints.push(this.hash);
    if (this.level === 'full') this.events.push(`${atUs} ${kind} ${node} ${a} ${b}`);
  }

  /**
   * Records an event with a description for people.
   *
   * @param hashed The description that is part of the hash.
   */
  tell(atUs: number, kind: string, index: number, node: string, text: string, hashed = text): void {
    this.record(atUs, kind, index, hash32(hashed));
    if (this.level !== 'hash') this.story.push({ atUs, node, text });
  }
}

/**
 * The first event in which two traces of level `full` differ, as each recorded it; null if they are
 * equal.
 */
export function firstDifference(
  a: Trace,
  b: Trace,
): { readonly event: number; readonly first: string; readonly second: string } | null {
  if (a.hash === b.hash && a.count === b.count) return null;
  // Starts after the last common checkpoint: once two hashes differ, they stay different.
  let low = 0;
  let high = Math.min(a.checkpoints.length, b.checkpoints.length);
  while (low < high) {
    const middle = (low + high) >> 1;
    if (a.checkpoints[middle] === b.checkpoints[middle]) low = middle + 1;
    else high = middle;
  }
  let at = low * CHECKPOINT_EVERY;
  while (at < a.events.length && a.events[at] === b.events[at]) at += 1;
  return { event: at, first: a.events[at] ?? '(the end)', second: b.events[at] ?? '(the end)' };
}

/** Hashed once, because nearly every event is one of these. */
const DATAGRAM = hash32('datagram');
const TIMER = hash32('timer');
const kindHashes = new Map<string, number>();
function kindHash(kind: string): number {
  return kindHashes.getOrInsertComputed(kind, hash32);
}

const hex = (lane: number): string => lane.toString(16).padStart(8, '0');
