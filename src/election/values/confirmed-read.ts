import { majorityOf } from '../../common/majority.ts';
import type { Bytes } from '../../common/wire/wire-types.ts';
import {
  NO_RECORD,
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
 * What a watcher learns if there is no new record.
 *
 * - `same`: none that is later than its own is confirmed.
 * - `held`: a leader may or may not find the latest one, and a node has the name.
 * - `free`: the same, but no node has the name, so only a new holder can settle it.
 */
export type NoNews = 'same' | 'held' | 'free';

/** For a watcher's first poll. No record has this number, because one of term 0 has version 0. */
export const NOTHING_KNOWN = { term: 0, version: 1 };

/**
 * One poll of a watcher. A record at a majority is not enough for it, because the voters copy
 * unconfirmed records too, and a leader that has missed one may yet save the value before it again.
 */
export class ConfirmedRead extends VoterRead<SentRecord | NoNews> {
  readonly #watched: WatchedRecord;
  readonly #digest: string | null | undefined;
  /** The record that all voters had in the first round. */
  #unanimous: SentRecord | null = null;

  /** @param value The watcher's value, if it has a record. */
  constructor(watched: WatchedRecord, drawNonce: () => number, value?: Bytes | null) {
    super(justBefore(watched.name), drawNonce, { watched });
    this.#watched = watched;
    this.#digest = value && referenceTo(value).digest;
  }

  finish(list: Configuration): SentRecord | NoNews | null {
    const answers = this.majority(list);
    if (answers === null) return null;
    const watched = this.#watched;
    const latest = latestIn(answers, watched.name);
    if (isSame(latest, watched)) return 'same';
    // The watcher's own value needs no proof. Otherwise watchers would settle each other's reads.
    if (digestIn(latest) === this.#digest) return latest;
    const haveAllAnswered = answers.length === list.voters.length;
    const confirmed = this.#atMajority(answers, list) ?? (haveAllAnswered && this.#atAll(answers));
    if (confirmed === null) return null;
    if (confirmed === false) {
      if (!haveAllAnswered && !this.isLate) return null;
      return answers.some((answer) => has(answer, Standing.granted)) ? 'held' : 'free';
    }
    // Another majority may lag behind the one that has confirmed the watcher's version.
    const isOfSameLeader = watched.term > 0 && confirmed.term === watched.term;
    if (isOfSameLeader && !isLater(confirmed, watched)) return 'same';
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
