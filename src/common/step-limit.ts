/**
 * Terms below this are always accepted. After a restart of all voters they come from a wall clock,
 * which may be wrong (restart.R3). Half of the range of terms is above.
 */
export const CLOCK_TERMS_END = 2 ** 49;
/**
 * How far one packet may raise the highest term that this node knows. If an operator forces other
 * voters, terms rise by half of it.
 */
export const TERM_STEP = 2 ** 21;

/**
 * Bounds how far one message raises a number that all nodes then go above, such as a term.
 * Otherwise one forged message with the highest possible number would leave no higher one.
 *
 * Numbers that are too high are dropped, but they raise the limit by one step. So a node that has
 * missed some steps catches up.
 */
export class StepLimit {
  readonly #step: number;
  #highest: number;

  /**
   * @param highest Numbers up to this are always accepted, such as those from a wrong wall clock.
   * @param step How far one message may go above the highest known number.
   */
  constructor(highest: number, step: number) {
    this.#highest = highest;
    this.#step = step;
  }

  /** @internal For the model checker. */
  snapshot(): { readonly highest: number } {
    return { highest: this.#highest };
  }

  /** @internal */
  restore({ highest }: { readonly highest: number }): void {
    this.#highest = highest;
  }

  /** Raises the limit to a number that is trusted. */
  raise(value: number): void {
    this.#highest = Math.max(this.#highest, value);
  }

  /** Whether a message may bring this number. A refusal raises the limit by one step. */
  admit(value: number): boolean {
    const limit = this.#highest + this.#step;
    this.raise(Math.min(value, limit));
    return value <= limit;
  }

  /**
   * @returns The parts of one message that are not too high. If all are kept, this is `parts`
   * itself.
   */
  filter<T>(parts: readonly T[], valueOf: (part: T) => number): readonly T[] {
    const limit = this.#highest + this.#step;
    for (const part of parts) this.raise(valueOf(part));
    if (this.#highest <= limit) return parts;
    this.#highest = limit;
    return parts.filter((part) => valueOf(part) <= limit);
  }
}
