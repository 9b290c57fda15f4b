import type { Pacer } from '../leadership/pacer.ts';

/** Paces the clients that ask for leases, and keeps the order of those that wait for one name. */
export class Arrivals {
  readonly #pacer: Pacer;
  /** The turn of the latest client of each name, until it has come. */
  readonly #latest = new Map<string, Promise<void>>();

  constructor(pacer: Pacer) {
    this.#pacer = pacer;
  }

  /** @returns Null if the client may begin now. */
  turn(name: string, waitMs: number): Promise<void> | null {
    const own = this.#pacer.turn(this.#pacer.laneOfLock(waitMs));
    const before = this.#latest.get(name);
    if (waitMs === 0 || (own === null && before === undefined)) return own;
    const turn = Promise.all([own, before]).then(() => {
      if (this.#latest.get(name) === turn) this.#latest.delete(name);
    });
    this.#latest.set(name, turn);
    return turn;
  }
}
