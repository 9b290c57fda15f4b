/** Counts a closing node's calls that wait for the voters, and so must keep the process alive. */
export class OpenCalls {
  readonly #closing: AbortSignal;
  #count = 0;
  #onChange = (_areAny: boolean): void => {};

  constructor(closing: AbortSignal) {
    this.#closing = closing;
  }

  /** Calls `onChange` now, and whenever the first call begins or the last one ends. */
  watch(onChange: (areAny: boolean) => void): void {
    this.#onChange = onChange;
    onChange(this.#count > 0);
  }

  /**
   * Counts `call` until it settles, if the node is closing.
   * @param isLong It may outlast the grace and the drain, and so counts also if it began earlier.
   * @returns `call` itself.
   */
  track<T>(call: Promise<T>, isLong = false): Promise<T> {
    if (!isLong && !this.#closing.aborted) return call;
    if ((this.#count += 1) === 1) this.#onChange(true);
    const end = (): void => {
      if ((this.#count -= 1) === 0) this.#onChange(false);
    };
    call.then(end, end);
    return call;
  }
}
