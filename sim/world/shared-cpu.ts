/**
 * One CPU for all machines. Each has at most one step in its queue, so they take turns, and the
 * traffic of some makes the timers and answers of all late.
 */
export class SharedCpu {
  #freeUs = 0;

  /** @returns When the machine that takes a step of that length now can take its next one. */
  take(stepUs: number, nowUs: number): number {
    this.#freeUs = Math.max(this.#freeUs, nowUs) + stepUs;
    return this.#freeUs;
  }
}
