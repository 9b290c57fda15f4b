import { majorityOf } from '../../common/majority.ts';
import type { ReadWish, Received } from '../messages.ts';
import type { Configuration } from '../reconfiguration/configuration.ts';
import { type Reference, refersTo } from './reference.ts';

export type Answer = Received<'recalled'>;

/**
 * A read by a node without a lease: it asks all voters, and collects their answers (record.D15).
 */
export abstract class VoterRead<Result> {
  /** The voters answer with records after this name. */
  readonly after: string;
  readonly wish: Partial<ReadWish>;
  /** Whether the question had to be repeated, so that waiting for more answers may be in vain. */
  isLate = false;
  readonly #drawNonce: () => number;
  readonly #answers = new Map<string, Answer>();
  #nonce: number;
  #isSecondRound = false;

  constructor(after: string, drawNonce: () => number, wish: Partial<ReadWish> = {}) {
    this.after = after;
    this.wish = wish;
    this.#drawNonce = drawNonce;
    this.#nonce = drawNonce();
  }

  /** @returns Null while answers are missing. */
  abstract finish(list: Configuration): Result | null;

  /** The nonce that identifies the current round of requests. */
  get nonce(): number {
    return this.#nonce;
  }

  take(answer: Answer): void {
    if (answer.nonce === this.#nonce) this.#answers.set(answer.from, answer);
  }

  /** Whether a voter has answered with another list of voters, which this node may not know yet. */
  hasOtherList(list: Configuration): boolean {
    return this.#answers.values().some((answer) => !isUnder(list, answer));
  }

  /** The voters that are still to be asked in this round. */
  missing(list: Configuration): readonly string[] {
    return list.voters.filter((voter) => !counts(list, this.#answers.get(voter)));
  }

  /** The voters whose answers had this long value. */
  sourcesOf({ digest }: Reference): readonly string[] {
    const has = ({ records }: Answer): boolean => refersTo(records[0]?.record.value, digest);
    return [...this.#answers.values()].filter(has).map(({ from }) => from);
  }

  /** The answers that count; null unless they are those of a majority. */
  protected majority(list: Configuration): readonly Answer[] | null {
    const answers = list.voters
      .map((voter) => this.#answers.get(voter))
      .filter((answer) => counts(list, answer));
    return answers.length < Math.max(1, majorityOf(list.voters.length)) ? null : answers;
  }

  /** @returns False if this is the second round already. */
  protected beginSecondRound(): boolean {
    if (this.#isSecondRound) return false;
    this.#isSecondRound = true;
    this.#nonce = this.#drawNonce();
    this.#answers.clear();
    this.isLate = false;
    return true;
  }
}

const isUnder = ({ epoch, term, version }: Configuration, answer: Answer): boolean =>
  answer.epoch === epoch && answer.listTerm === term && answer.version === version;

const counts = (list: Configuration, answer: Answer | undefined): answer is Answer =>
  answer !== undefined && answer.remembers && isUnder(list, answer);
