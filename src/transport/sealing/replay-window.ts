/**
 * How far below the highest number a datagram may still be. The window is wide, because a sender
 * numbers its datagrams to all receivers in one sequence.
 */
export const WINDOW = 2_048;

/** Accepts each number of a session once (RFC 6479). */
export class ReplayWindow {
  readonly #taken = new Uint32Array(WINDOW / 32);
  #highest = -1;

  /** Whether this number was used before, or is too old to know. */
  isSpent(number: number): boolean {
    if (number > this.#highest) return false;
    if (this.#highest - number >= WINDOW) return true;
    const at = number % WINDOW;
    return (this.#taken[at >>> 5]! & (1 << (at & 31))) !== 0;
  }

  /** @returns Whether this number is new. */
  take(number: number): boolean {
    if (this.isSpent(number)) return false;
    if (number > this.#highest) {
      this.#clear(Math.max(this.#highest + 1, number + 1 - WINDOW), number + 1);
      this.#highest = number;
    }
    const at = number % WINDOW;
    this.#taken[at >>> 5]! |= 1 << (at & 31);
    return true;
  }

  /** A word at a time: in a large cluster, hundreds of numbers go to others in between. */
  #clear(from: number, end: number): void {
    for (let number = from; number < end;) {
      const at = number % WINDOW;
      const bits = Math.min(32 - (at & 31), end - number);
      this.#taken[at >>> 5]! &= ~((-1 >>> (32 - bits)) << (at & 31));
      number += bits;
    }
  }
}
