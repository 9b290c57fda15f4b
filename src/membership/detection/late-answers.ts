/** The shortest of this many answers counts. A lost ping makes one answer late, but rarely all. */
const ANSWERS = 5;
/** A ping that has had no answer for this long was lost. */
const LOST_AFTER_US = 10_000_000;

/**
 * Measures a round trip that is longer than the direct timeout, at which `RoundTripTimes` stops.
 * The result only feeds the warning `slow-network`. It waits for one ping at a time, so a member
 * that wakes from a pause and answers all that it has missed counts once.
 */
export class LateAnswers {
  #awaited: { readonly seq: number; readonly sentUs: number } | null = null;
  #tripsUs: readonly number[] = [];

  /** Call this when a ping has had no answer within the direct timeout. */
  onTimeout(seq: number, sentUs: number): void {
    if (this.#awaited === null || sentUs > this.#awaited.sentUs + LOST_AFTER_US)
      this.#awaited = { seq, sentUs };
  }

  /** Call this for each ack from the member itself, also if its probe has ended. */
  onAck(seq: number, nowUs: number): void {
    if (seq !== this.#awaited?.seq) return;
    this.#tripsUs = [...this.#tripsUs, nowUs - this.#awaited.sentUs].slice(-ANSWERS);
    this.#awaited = null;
  }

  /** Null until there are enough answers. */
  get roundTripUs(): number | null {
    return this.#tripsUs.length < ANSWERS ? null : Math.min(...this.#tripsUs);
  }
}
