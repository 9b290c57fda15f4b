import { type TimerSource, waitFor } from '../../../src/node/waiting.ts';

/**
 * How many runs may be starting at once. Each starts a guard process, which keeps a core busy for a
 * moment, so a thousand together would starve the node.
 */
const STARTING_MAX = 4;
/** A start that takes longer, as on a home directory that hangs, no longer holds up the others. */
const START_MS = 2_000;

/** Lets the lines that are due together start a few at a time. */
export class StartQueue {
  readonly #timers: TimerSource;
  readonly #waiting = new Set<() => void>();
  #starting = 0;

  constructor(timers: TimerSource) {
    this.#timers = timers;
  }

  /** Calls `run` in its turn. @throws The reason of `signal`, if that aborts first. */
  async inTurn<T>(signal: AbortSignal, run: (onStarted: () => void) => Promise<T>): Promise<T> {
    let hasTurn = this.#starting < STARTING_MAX;
    if (hasTurn) this.#starting += 1;
    else
      await waitFor(this.#timers, { signal }, (done) => {
        const begin = (): void => {
          hasTurn = true;
          done();
        };
        this.#waiting.add(begin);
        return () => void this.#waiting.delete(begin);
      });
    const passOn = (): void => {
      cancel();
      if (!hasTurn) return;
      hasTurn = false;
      const [next] = this.#waiting;
      if (next === undefined) this.#starting -= 1;
      else next();
    };
    const cancel = this.#timers.setTimer(START_MS, passOn);
    try {
      signal.throwIfAborted();
      return await run(passOn);
    } finally {
      passOn();
    }
  }
}
