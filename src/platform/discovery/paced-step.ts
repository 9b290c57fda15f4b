import { realTime } from '../real-time.ts';

/** A step that runs at most once per `everyMs`, however often it is requested. */
export class PacedStep {
  readonly #step: () => void;
  readonly #everyMs: number;
  #timer: NodeJS.Timeout | null = null;
  #ranMs = -Infinity;

  constructor(everyMs: number, step: () => void) {
    this.#everyMs = everyMs;
    this.#step = step;
  }

  /**
   * Runs the step after `delayMs`, or as soon after that as it may run again. Does nothing if the
   * step is already waiting to run.
   */
  request(delayMs: number): void {
    this.#timer ??= realTime
      .setTimeout(
        () => {
          this.#timer = null;
          this.#ranMs = realTime.monotonicMs();
          this.#step();
        },
        Math.max(delayMs, this.#ranMs + this.#everyMs - realTime.monotonicMs()),
      )
      .unref();
  }

  cancel(): void {
    if (this.#timer !== null) realTime.clearTimeout(this.#timer);
    this.#timer = null;
  }
}
