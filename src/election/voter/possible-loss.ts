import type { Received } from '../messages.ts';
import type { DurableState } from './durable-state.ts';

/**
 * A voter that went on with too few answers doubts all records up to a term from its wall clock. If
 * that clock is behind, the records that it has lost have higher terms. So until it has read every
 * other voter, it also doubts each record that another voter has and it lacks (record.D14).
 */
export class PossibleLoss {
  readonly #self: string;
  readonly #durable: DurableState;
  /** The voters whose records this process has read. */
  readonly #read = new Set<string>();

  constructor(self: string, durable: DurableState) {
    this.#self = self;
    this.#durable = durable;
  }

  get isOpen(): boolean {
    return this.#durable.wanted.isDoubtOpen === true;
  }

  /** The voters that keep the doubt open, as one bit for each place in the list. */
  get unread(): number {
    return this.isOpen ? this.#bitsOf((voter) => this.#isUnread(voter)) : 0;
  }

  /** Call this when the voter begins to doubt, with the voters whose records it has read. */
  open(read: readonly string[]): void {
    this.#read.clear();
    for (const voter of read) this.#read.add(voter);
    if (!this.#hasReadAll) this.#durable.set({ isDoubtOpen: true });
  }

  /** Call this before a record from that answer replaces this voter's own. */
  copy({ from, highest, mayBeLostUpTo }: Received<'recalled'>, term: number): void {
    if (!this.isOpen) return;
    // A voter that was read may have got the record since, and then knows what to make of it.
    const upTo = this.#isUnread(from) ? highest : mayBeLostUpTo;
    if (term <= upTo && upTo > (this.#durable.wanted.mayBeLostUpTo ?? 0))
      this.#durable.set({ mayBeLostUpTo: upTo });
  }

  /** Call this when `voter` has no more records to send. */
  markRead(voter: string): void {
    if (!this.isOpen) return;
    this.#read.add(voter);
    if (this.#hasReadAll) this.#durable.set({ isDoubtOpen: false });
  }

  /** Whether the doubt in that answer may be too low for the records of one of these voters. */
  isTooLow({ unread }: Received<'recalled'>, voters: readonly string[]): boolean {
    return (unread & this.#bitsOf((voter) => voters.includes(voter))) !== 0;
  }

  #isUnread(voter: string): boolean {
    return voter !== this.#self && !this.#read.has(voter);
  }

  get #hasReadAll(): boolean {
    return this.#bitsOf((voter) => this.#isUnread(voter)) === 0;
  }

  #bitsOf(isSet: (voter: string) => boolean): number {
    const { voters } = this.#durable.wanted.configuration;
    return voters.reduce((bits, voter, place) => (isSet(voter) ? bits | (1 << place) : bits), 0);
  }

  /** @internal See `Snapshot`. */
  snapshot() {
    return { read: this.#read };
  }
}
