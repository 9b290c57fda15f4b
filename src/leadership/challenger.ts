/** The better candidate that waits for a leader's place, and since when it has without a break. */
export class Challenger {
  #name: string | null = null;
  #sinceMs = 0;

  /**
   * @param name The better candidate that waits now; null if there is none.
   * @returns Whether each call has named it for at least `forMs`.
   */
  hasWaited(name: string | null, nowMs: number, forMs: number): boolean {
    if (name !== this.#name) [this.#name, this.#sinceMs] = [name, nowMs];
    return name !== null && nowMs >= this.#sinceMs + forMs;
  }
}
