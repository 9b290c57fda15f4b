import type { Violations } from './invariants.ts';

/** A leader's attempt to change or confirm the record of a name. */
export interface Attempt {
  /** Counts the attempts for one name. A saved value is the number of its attempt. */
  readonly number: number;
  /** Null: the record is deleted, or was found empty. */
  readonly value: number | null;
  /** `Losses.count` when the attempt began. */
  readonly losses: number;
  /** What watchers had yielded when the attempt began. */
  readonly watched: Watched;
}

/** The save or deletion that watchers have reached. */
export type Watched = Pick<Attempt, 'number' | 'value' | 'losses'>;

export const NOTHING_WATCHED: Watched = { number: 0, value: null, losses: 0 };

/**
 * The events after which docs/reference/guarantees.md allows that a value is lost, if the reader is
 * told.
 */
export interface Losses {
  /** How often a voter without its state went on without a quorum, or voters were forced. */
  count: number;
  /** No voter that serves can know that state was lost, so readers need not be told for now. */
  isUndetectable?: boolean;
}

/**
 * Checks the promise of `save()` for one name. A leader finds the value that was acknowledged or
 * read last, or one that a leader tried to save or delete after that (safety.S12). If it finds
 * anything else, it must be told, and one of the {@link Losses} must be the reason (safety.S14).
 */
export class RecordCheck {
  readonly #election: string;
  readonly #violations: Violations;
  readonly #losses: Readonly<Losses>;
  #attempts = 0;
  #last: Attempt = { ...NOTHING_WATCHED, watched: NOTHING_WATCHED };
  /** All saves and deletions that were not refused, by number. */
  readonly #changes = new Map<number, Watched>();
  #watched = NOTHING_WATCHED;
  /** The values of later attempts. Each may have reached a voter. */
  #open: Attempt[] = [];
  /** A value is gone, and no leader has saved one since. */
  #isLost = false;
  #highestTerm = 0;
  #isInOrder = true;
  /** `#last` was confirmed under a term that had fallen. */
  #isOutranked = false;

  constructor(election: string, violations: Violations, losses: Readonly<Losses>) {
    this.#election = election;
    this.#violations = violations;
    this.#losses = losses;
  }

  /** Whether the last record that was acknowledged or read has a value. */
  get hasValue(): boolean {
    return this.#last.value !== null;
  }

  /**
   * Terms fall only as docs/reference/guarantees.md describes; safety.S3 sees to that. A record of
   * an earlier leader with a higher term may then turn up and count as the later one. The reader
   * must be told even so (record.D14).
   */
  elected(term: number): void {
    this.#isInOrder = term > this.#highestTerm;
    this.#highestTerm = Math.max(this.#highestTerm, term);
  }

  /** A leader begins to save the value that this returns, or to delete the record. */
  begin(isDeletion: boolean): Attempt {
    const attempt = this.#attempt(isDeletion ? null : this.#attempts + 1);
    this.#open.push(attempt);
    this.#changes.set(attempt.number, attempt);
    return attempt;
  }

  /** A leader begins to read. The application gets `value` once a quorum has confirmed it. */
  beginRead(value: number | null): Attempt {
    return this.#attempt(value);
  }

  /** A quorum has confirmed a save or a deletion. */
  saved(attempt: Attempt): void {
    this.#isLost = false;
    this.#settle(attempt);
  }

  /** The voters had no room for a save, so nobody may find its value. */
  refused(attempt: Attempt): void {
    this.#open = this.#open.filter((open) => open !== attempt);
    this.#changes.delete(attempt.number);
  }

  /**
   * A watcher has yielded `value`, without a doubt (safety.S16).
   *
   * @param before What this returned for the watcher's last value.
   */
  watched(node: string, value: number | null, before: Watched, nowUs: number): Watched {
    const change = this.#checkOrder(`the watcher on ${node} yields`, value, before, nowUs);
    const isStale = this.#watched.losses < change.losses;
    if (isStale || change.number > this.#watched.number) this.#watched = change;
    return change;
  }

  /** @returns The first change from `floor` on that has this value. */
  #checkOrder(who: string, value: number | null, floor: Watched, nowUs: number): Watched {
    const isIt = (one: Watched): boolean => one.value === value && one.number >= floor.number;
    const change = isIt(floor) ? floor : this.#changes.values().find(isIt);
    const { count, isUndetectable = false } = this.#losses;
    if (change === undefined && (isUndetectable || count > floor.losses || !this.#isInOrder)) {
      this.#violations.excuse('safety.S16', 'voters have lost state');
      return this.#changes.get(value ?? 0) ?? NOTHING_WATCHED;
    }
    this.#violations.check(
      'safety.S16',
      change !== undefined,
      nowUs,
      () =>
        `${who} ${wordsFor(value)} for '${this.#election}', after a watcher has yielded ${wordsFor(floor.value)}`,
    );
    return change ?? floor;
  }

  /** A quorum has confirmed a read. */
  found(node: string, read: Attempt, mayBeLost: boolean, nowUs: number): void {
    if (!mayBeLost && read.watched.number > 0)
      this.#checkOrder(`${node} finds`, read.value, read.watched, nowUs);
    const isLater = this.#open.some(({ value }) => value === read.value);
    const isRight = isLater || read.value === this.#last.value;
    const finds = `${node} finds ${wordsFor(read.value)} for '${this.#election}'`;
    const last = `the last one was ${wordsFor(this.#last.value)}`;
    if (isLater) this.#isLost = false;
    const isHonest = mayBeLost || (isRight && !this.#isLost);
    if (this.#losses.isUndetectable === true) {
      if (!isHonest) this.#violations.excuse('safety.S12', 'no voter could know of the lost state');
      this.#isLost ||= !isRight;
    } else {
      this.#violations.check('safety.S12', isHonest, nowUs, () =>
        isRight
          ? `${finds}, and is not told that a value was lost before`
          : `${finds}, but ${last}, and it is not told that a value may be lost`,
      );
      const hasReason = this.#losses.count > this.#last.losses;
      if (mayBeLost && !this.#isOutranked)
        this.#violations.check(
          'safety.S14',
          isRight || hasReason,
          nowUs,
          () => `${finds}, but ${last}, and nothing has happened that allows a value to be lost`,
        );
      this.#isLost ||= !isRight;
    }
    this.#settle(read);
  }

  #attempt(value: number | null): Attempt {
    this.#attempts += 1;
    return { number: this.#attempts, value, losses: this.#losses.count, watched: this.#watched };
  }

  #settle(attempt: Attempt): void {
    this.#last = attempt;
    this.#open = this.#open.filter(({ number }) => number > attempt.number);
    this.#isOutranked = !this.#isInOrder;
    if (this.#isOutranked) this.#isLost = false;
  }
}

const wordsFor = (value: number | null): string => (value === null ? 'no value' : `value ${value}`);
