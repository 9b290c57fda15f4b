import { majorityOf } from '../../common/majority.ts';
import {
  NO_RECORD,
  type SavedRecord,
  type SentRecord,
  Standing,
  type WatchedRecord,
  isLater,
  isSame,
} from '../messages.ts';
import type { Configuration } from '../reconfiguration/configuration.ts';
import { justBefore, latestIn, recordIn } from '../record-read.ts';
import { isReference, referenceTo } from './reference.ts';
import { type Answer, VoterRead } from './voter-read.ts';

/**
 * The result of a poll that has found no new confirmed record.
 *
 * - `same`: no record later than the watcher's is confirmed.
 * - `held`: the latest record is unconfirmed, and a node holds the name.
 * - `free`: the latest record is unconfirmed, and only a new holder of the name can settle it.
 */
export type NoNews = 'same' | 'held' | 'free';

/**
 * The position of a watcher before its first poll. It matches no record, because a record of term 0
 * always has version 0.
 */
export const NOTHING_KNOWN = { term: 0, version: 1 };

/**
 * The record that brought a watcher its value, once a poll has given `record`. A later record with
 * the same value does not replace it, because that one may be unconfirmed.
 */
export const shownAfter = (shown: SavedRecord | undefined, record: SavedRecord): SavedRecord =>
  shown !== undefined && digestIn(shown) === digestIn(record) ? shown : record;

/**
 * One poll of a watcher. It is not enough that a majority has a record, because the voters also
 * copy unconfirmed records. A leader that has missed such a record may still save the previous
 * value again.
 */
export class ConfirmedRead extends VoterRead<SentRecord | NoNews> {
  readonly #watched: WatchedRecord;
  readonly #shown: SavedRecord | undefined;
  readonly #digest: string | null | undefined;
  /** The record that all voters had in the first round. */
  #unanimous: SentRecord | null = null;

  /** @param shown See `shownAfter`. */
  constructor(watched: WatchedRecord, drawNonce: () => number, shown?: SavedRecord) {
    super(justBefore(watched.name), drawNonce, { watched });
    this.#watched = watched;
    this.#shown = shown;
    this.#digest = shown && digestIn(shown);
  }

  finish(list: Configuration): SentRecord | NoNews | null {
    const answers = this.majority(list);
    if (answers === null) return null;
    const watched = this.#watched;
    const latest = latestIn(answers, watched.name);
    if (isSame(latest, watched)) return 'same';
    // A value that the watcher already has needs no confirmation. Otherwise each watcher that
    // settles the record would make the others settle it again.
    if (digestIn(latest) === this.#digest) return latest;
    const haveAllAnswered = answers.length === list.voters.length;
    const confirmed = this.#atMajority(answers, list) ?? (haveAllAnswered && this.#atAll(answers));
    if (confirmed === null) return null;
    if (confirmed === false) {
      if (!haveAllAnswered && !this.isLate) return null;
      return answers.some((answer) => has(answer, Standing.granted)) ? 'held' : 'free';
    }
    // Another majority may lag behind the one that has confirmed the watcher's version.
    const covers = (known?: Pick<SavedRecord, 'term' | 'version'>): boolean =>
      confirmed.term > 0 && confirmed.term === known?.term && !isLater(confirmed, known);
    if (covers(watched) || covers(this.#shown)) return 'same';
    return latest.mayBeLost === true ? { ...confirmed, mayBeLost: true } : confirmed;
  }

  /** The latest record that a majority has stored for the leader that saved it (value.W1). */
  #atMajority(answers: readonly Answer[], list: Configuration): SentRecord | undefined {
    const needed = majorityOf(list.voters.length);
    const { name } = this.#watched;
    if (answers.filter((answer) => recordIn(answer, name) === null).length >= needed)
      return NO_RECORD;
    const records = answers
      .filter((answer) => has(answer, Standing.fromHolder))
      .flatMap((answer) => recordIn(answer, name) ?? [])
      .sort((a, b) => (isLater(a, b) ? -1 : 1));
    // A later version vouches for an earlier one, unless it may be taking that one back.
    const mayRetract = answers.some((answer) => has(answer, Standing.halfFull));
    const vouches = (other: SentRecord, record: SentRecord): boolean =>
      mayRetract ? isSame(other, record) : other.term === record.term && !isLater(record, other);
    return records.find((record) => records.filter((one) => vouches(one, record)).length >= needed);
  }

  /**
   * The record that all voters have, if no leader can have missed it (value.W2).
   *
   * @returns False if there is none, and null if a second round must show that it stays.
   */
  #atAll(answers: readonly Answer[]): SentRecord | false | null {
    const { name } = this.#watched;
    const record = latestIn(answers, name);
    // Voters drop a tombstone one after the other.
    const agrees = (one: SentRecord | null): boolean =>
      one === null ? record.value === null : isSame(one, record);
    const isSure = (answer: Answer): boolean =>
      agrees(recordIn(answer, name)) && !has(answer, Standing.contested);
    if (!answers.every(isSure)) return false;
    if (this.#unanimous !== null) return isSame(this.#unanimous, record) && record;
    this.#unanimous = record;
    this.beginSecondRound();
    return null;
  }
}

const digestIn = ({ value }: SentRecord): string | null =>
  value && (isReference(value) ? value : referenceTo(value)).digest;

const has = ({ standing }: Answer, bit: number): boolean => (standing & bit) !== 0;
