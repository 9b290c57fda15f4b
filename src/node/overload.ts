/** A shorter step says nothing: any host's scheduler or garbage collector can cause it. */
const SLOW_STEP_MIN_US = 25_000;
/** A node counts as overloaded for this many renewal periods after a slow step. */
const RENEWALS = 4;

/**
 * Tells from the duration of the node's own steps whether it is short of CPU (link.K14). Round trips
 * would also grow on a slow link, and timers are also late if the application blocks now and then.
 * In both cases, sending less would only lower the throughput.
 */
export class Overload {
  readonly #renewUs: number;
  #untilUs = -Infinity;

  constructor(renewUs: number) {
    this.#renewUs = renewUs;
  }

  recordStep(startUs: number, endUs: number): void {
    if (endUs - startUs > Math.max(SLOW_STEP_MIN_US, this.#renewUs / 16))
      this.#untilUs = endUs + RENEWALS * this.#renewUs;
  }

  isOn(nowUs: number): boolean {
    return nowUs < this.#untilUs;
  }
}
