import type { NodeBackend } from '../../node/backend.ts';

const REVIEW_US = 10_000;

/** Tracks this node's recent bids that the voters have not decided yet, for the pacer's limits. */
export class OpenBids {
  readonly #backend: NodeBackend;
  readonly #few: number;
  readonly #most: number;
  readonly #names = new Set<string>();
  #reviewUs = -Infinity;

  /**
   * @param few `review` asks the backend only if more bids than this are open.
   * @param most The most bids that are tracked.
   */
  constructor(backend: NodeBackend, few: number, most: number) {
    this.#backend = backend;
    this.#few = few;
    this.#most = most;
  }

  get size(): number {
    return this.#names.size;
  }

  add(name: string): void {
    if (this.size < this.#most) this.#names.add(name);
  }

  delete(name: string): void {
    this.#names.delete(name);
  }

  /**
   * Asks the backend which bids are still open, because a lost bid may raise no event.
   *
   * @returns Null if no review is due.
   */
  review(): Promise<void> | null {
    if (this.size <= this.#few) return null;
    const nowUs = this.#backend.runtime.elapsedUs();
    if (nowUs < this.#reviewUs) return null;
    this.#reviewUs = nowUs + REVIEW_US;
    const decided = new Set(this.#names);
    return this.#backend.undecided([...decided]).then((open) => {
      for (const name of open) decided.delete(name);
      for (const name of decided) this.#names.delete(name);
    });
  }
}
