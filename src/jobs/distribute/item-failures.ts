import { ms } from '../../common/clocks.ts';
import { LONGEST_DELAY_MS } from '../../leadership/job-runner.ts';
import type { NodePort } from '../../node/port.ts';

/** By default, an item moves after this many failures in a row. From then on it is reported. */
export const FAILURES_MAX = 3;
/** An item that has not failed again for this long works, here or on another node. */
const FORGET_MS = 2 * LONGEST_DELAY_MS;

interface Failure {
  readonly inARow: number;
  /** On the monotonic clock. */
  readonly atMs: number;
}

/** The items of one distribution whose jobs have failed on this node lately. */
export class ItemFailures {
  readonly #port: NodePort;
  readonly #onRested: () => void;
  /** By election. */
  readonly #failures = new Map<string, Failure>();
  #restEndMs = 0;
  #cancelRest: (() => void) | null = null;

  /** @param onRested Called when `isResting` has become false. */
  constructor(port: NodePort, onRested: () => void) {
    this.#port = port;
    this.#onRested = onRested;
  }

  /** Whether this node has given up an item, and does not bid for it yet. */
  get isResting(): boolean {
    return this.#cancelRest !== null;
  }

  /** The elections of the items that have failed lately. */
  get recent(): readonly string[] {
    const nowMs = ms(this.#port.runtime.elapsedUs());
    for (const [election, { atMs }] of this.#failures)
      if (nowMs - atMs > FORGET_MS) this.#failures.delete(election);
    return [...this.#failures.keys()];
  }

  /** Those of `recent` that keep failing. */
  get lasting(): readonly string[] {
    return this.recent.filter((election) => this.#failures.get(election)!.inARow >= FAILURES_MAX);
  }

  /** See `Retries.onFailures`. */
  note(election: string, inARow: number, restMs: number): void {
    const atMs = ms(this.#port.runtime.elapsedUs());
    if (inARow === 0) this.#failures.delete(election);
    else this.#failures.set(election, { inARow, atMs });
    if (restMs === 0 || atMs + restMs <= this.#restEndMs) return;
    this.#restEndMs = atMs + restMs;
    this.#cancelRest?.();
    this.#cancelRest = this.#port.setTimer(restMs, () => {
      this.#cancelRest = null;
      this.#onRested();
    });
  }

  end(): void {
    this.#cancelRest?.();
  }
}
