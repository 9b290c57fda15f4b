import type { LeaderInfo } from '../../node/backend.ts';
import { onAbort } from '../../node/waiting.ts';
import { LatestValueIterator } from './latest-value-iterator.ts';

/** The readers of `observe()`, by election. */
export class LeaderReaders {
  readonly #readers = new Map<string, Set<LatestValueIterator<LeaderInfo>>>();
  readonly #setObserved: (name: string, seen: LeaderInfo | null) => void;

  /** @param setObserved Called when a name gets its first reader, or loses its last. */
  constructor(setObserved: (name: string, seen: LeaderInfo | null) => void) {
    this.#setObserved = setObserved;
  }

  /**
   * Returns a reader whose first value is `first`. It ends when `signal` aborts or it is closed.
   */
  read(
    name: string,
    first: LeaderInfo,
    signal: AbortSignal | undefined,
  ): LatestValueIterator<LeaderInfo> {
    const readers = this.#readers.get(name) ?? new Set();
    const stopListening = onAbort(signal, () => reader.end());
    const reader = new LatestValueIterator<LeaderInfo>(() => {
      stopListening();
      if (!readers.delete(reader) || readers.size > 0) return;
      this.#readers.delete(name);
      this.#setObserved(name, null);
    });
    this.#readers.set(name, readers.add(reader));
    reader.push(first);
    if (readers.size === 1) this.#setObserved(name, first);
    return reader;
  }

  push(name: string, leader: LeaderInfo): void {
    for (const reader of this.#readers.get(name) ?? []) reader.push(leader);
  }

  /** Ends the readers of `name`, or of all names. */
  end(name?: string): void {
    for (const one of name === undefined ? this.#readers.keys() : [name])
      for (const reader of this.#readers.get(one) ?? []) reader.end();
  }
}
