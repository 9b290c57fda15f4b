import type { Received } from '../messages.ts';
import type { Snapshot } from '../snapshot.ts';
import type { DurableState } from './durable-state.ts';

/**
 * A term that is this far above the last known one comes from another clock, and not from a few
 * elections that the voter has missed. It is what a clock adds in a millisecond (restart.R3).
 */
const LEAP = 256;

/**
 * A voter that went on with too few answers doubts all records up to a term from its wall clock. If
 * that clock is behind, the records that it has lost have higher terms. So until it has read every
 * other voter's records, the doubt also covers all terms that are far above those it knows (record.D14).
 */
export class OpenDoubt {
  readonly #self: string;
  readonly #durable: DurableState;
  /** The voters whose records this process has read. */
  readonly #heard = new Set<string>();
  /** The last term that the doubt has been compared with. */
  #known: number;

  constructor(self: string, durable: DurableState) {
    this.#self = self;
    this.#durable = durable;
    this.#known = durable.stored.highest;
  }

  /** Records with a higher term may be outdated too; 0: the doubt is not open. */
  get above(): number {
    return this.#durable.wanted.isDoubtOpen === true ? this.#known + LEAP : 0;
  }

  /** Call this when the voter begins to doubt, with the voters whose records it has read. */
  open(highest: number, answered: readonly string[]): void {
    this.#known = highest;
    this.#heard.clear();
    for (const voter of answered) this.#heard.add(voter);
    if (!this.#hasHeardAll) this.#durable.set({ isDoubtOpen: true });
  }

  /** Call this when the voter learns that terms up to `term` may have been used. */
  cover(term: number): void {
    const { above } = this;
    if (above === 0) return;
    const { mayBeLostUpTo = 0 } = this.#durable.wanted;
    if (term > Math.max(above, mayBeLostUpTo)) this.#durable.set({ mayBeLostUpTo: term });
    this.#known = Math.max(this.#known, term);
  }

  /** @param isComplete This answer ends a pass, or its sender has nothing to send. */
  hear({ from, highest, records }: Received<'recalled'>, isComplete: boolean): void {
    const { above } = this;
    if (above === 0) return;
    // Only records count, because `highest` may be no more than the sender's own clock.
    if (records.some(({ record }) => record.term > above)) this.cover(highest);
    if (isComplete) this.#heard.add(from);
    if (this.#hasHeardAll) this.#durable.set({ isDoubtOpen: false });
  }

  get #hasHeardAll(): boolean {
    const { voters } = this.#durable.wanted.configuration;
    return voters.every((voter) => voter === this.#self || this.#heard.has(voter));
  }

  /** @internal See `Snapshot`. */
  snapshot() {
    return { heard: this.#heard, known: this.#known };
  }

  /** @internal */
  restore(snapshot: Snapshot<OpenDoubt>): void {
    this.#known = snapshot.known;
  }
}

/** Up to which term another voter doubts, if there are records with terms up to `highest`. */
export const doubtOf = (
  { mayBeLostUpTo, mayBeLostAbove }: Pick<Received<'recalled'>, 'mayBeLostUpTo' | 'mayBeLostAbove'>,
  highest: number,
): number => (mayBeLostAbove > 0 && highest > mayBeLostAbove ? highest : mayBeLostUpTo);
