import { onAbort } from '../waiting.ts';

/**
 * The most requests of one kind that the node has at a time. It may have to end them all in one
 * step, and its renewals wait meanwhile.
 */
export const OPEN_MAX = 8_192;

interface Held {
  args: unknown[];
  readonly result: PromiseWithResolvers<unknown>;
}

/** Keeps a flood of one kind of request on the application's side, in the order of the calls. */
export class RequestWindow {
  /**
   * The requests that the node has. The sender counts them, and calls `admit` when one has ended.
   */
  open = 0;
  readonly #send: (args: unknown[]) => Promise<unknown>;
  readonly #held = new Map<unknown, Held>();
  /** One iterator, because a new one would skip all deleted entries again. */
  readonly #oldest = this.#held.keys();

  constructor(send: (args: unknown[]) => Promise<unknown>) {
    this.#send = send;
  }

  get isFull(): boolean {
    return this.open >= OPEN_MAX;
  }

  /** @param key Of the calls with one key, only the last is sent, and all get its result. */
  hold(args: unknown[], signal: AbortSignal | undefined, key: unknown = args): Promise<unknown> {
    const held = this.#held.get(key) ?? { args, result: Promise.withResolvers() };
    held.args = args;
    this.#held.set(key, held);
    if (signal === undefined) return held.result.promise;
    return new Promise((resolve, reject) => {
      const stopListening = onAbort(signal, () => reject(signal.reason));
      void held.result.promise.then(resolve, reject).finally(stopListening);
    });
  }

  admit(): void {
    while (this.#held.size > 0 && !this.isFull) this.sendNow(this.#oldest.next().value);
  }

  /** Sends the call with this key ahead of its turn, if there is one. */
  sendNow(key: unknown): void {
    const held = this.#held.get(key);
    if (held === undefined) return;
    this.#held.delete(key);
    held.result.resolve(this.#send(held.args));
  }
}
