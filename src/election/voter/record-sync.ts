import type { Now } from '../../common/clocks.ts';
import type { Random } from '../../common/random.ts';
import { type Body, PLAIN_RECALL, type Received } from '../messages.ts';
import { drawId } from '../session/offers.ts';
import type { LongValues } from '../values/long-values.ts';
import type { Reference } from '../values/reference.ts';
import type { DurableState } from './durable-state.ts';
import { RECALL_PARTS } from './recall.ts';
import type { Records } from './records.ts';

/** A string that sorts after all names, which consist of printable ASCII characters. */
const ALL_NAMES = '\x7f';

/** One scan of another voter's records, which fetches those that changed since the last scan. */
export interface Pass {
  readonly nonce: number;
  /** The other voter numbers its changes of records. This voter has stored those up to `since`. */
  readonly since: number;
  /** The scan has read the records up to this name; `ALL_NAMES`: it has read them all. */
  after: string;
  /**
   * The answer to the last request comes in parts, each for a range of record names. For each part
   * received, this maps the name just before its range to the last name in it.
   */
  readonly parts: Map<string, string>;
  /** The other voter's latest valid answer, without its records; null: there is none yet. */
  answer: Received<'recalled'> | null;
  /** The other voter's count of changed records when it first answered in this scan. */
  changes: number;
  /** The number of the disk write that stores all records of this pass; null until all are read. */
  ticket: number | null;
  /** How many long values of the last answers are still being fetched. */
  fetching: number;
  askUs: number;
  /** When records came last, or the pass began. */
  heardUs: number;
}

interface Source {
  boot: number | null;
  since: number;
  pass: Pass;
  /** The names whose records the voter has sent, tracked only by a non-voter (record.D9). */
  readonly names: Set<string>;
}

interface Options {
  readonly renewUs: number;
  readonly random: Random;
  readonly durable: DurableState;
  readonly records: Records;
  readonly longValues: LongValues;
  /** Reads an answer again, now with its long values, as if it had come late. */
  readonly onWhole: (answer: Received<'recalled'>, now: Now) => void;
  readonly ask: (voter: string, message: Omit<Body<'recall'>, 'seen' | 'stamp'>) => void;
}

/**
 * Copies the records of other voters. It remembers how far it has read each, so the first pass
 * brings all records and later ones only what has changed (record.D10).
 */
export class RecordSync {
  readonly #options: Options;
  readonly #sources = new Map<string, Source>();
  /** Whether a pass may be under way. While it is false, `isIdle` need not look. */
  #mayBeBusy = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Whether every pass has ended. */
  get isIdle(): boolean {
    if (!this.#mayBeBusy) return true;
    for (const { pass } of this.#sources.values()) if (pass.ticket === null) return false;
    this.#mayBeBusy = false;
    return true;
  }

  /** The latest scan of that voter's records, finished or not. */
  passOf(voter: string): Readonly<Pass> | null {
    return this.#sources.get(voter)?.pass ?? null;
  }

  /** Whether `voter` has sent a record of `name`. */
  hasSent(voter: string, name: string): boolean {
    return this.#sources.get(voter)?.names.has(name) === true;
  }

  /** Begins a new scan of a voter's records, replacing any other. `advance` sends the requests. */
  begin(voter: string, now: Now): void {
    const source = this.#sources.get(voter);
    if (source === undefined) {
      const pass = this.#newPass(0, now);
      this.#sources.set(voter, { boot: null, since: 0, pass, names: new Set() });
      return;
    }
    const { ticket, changes } = source.pass;
    // Advance `since` only once the last scan's records are on disk. The other voter takes `since`
    // as proof that its tombstones are stored here, and may then drop them (record.D8).
    if (ticket !== null && this.#options.durable.has(ticket)) source.since = changes;
    // A scan of all records starts a new set of received names. A record that an earlier scan
    // brought may have been deleted since, and a full scan would not report that (record.D9).
    if (source.since === 0) source.names.clear();
    source.pass = this.#newPass(source.since, now);
  }

  /** Forgets the progress of copying from every voter that is not in `voters`. */
  keepOnly(voters: readonly string[]): void {
    for (const [voter, { names }] of this.#sources)
      if (!voters.includes(voter)) this.#sources.delete(voter);
      else if (this.#options.durable.wanted.isOutsider !== true) names.clear();
  }

  /** Sends the requests for records that are due to `voters`. @returns When to call again. */
  advance(voters: readonly string[], now: Now): number {
    let nextUs = Infinity;
    for (const voter of voters) {
      const source = this.#sources.get(voter);
      if (source === undefined || source.pass.ticket !== null) continue;
      if (source.pass.fetching > 0) {
        // The voter is not silent while its values come, and more answers would only delay them.
        source.pass.heardUs = now.elapsedUs;
        continue;
      }
      if (now.elapsedUs >= source.pass.askUs) this.#ask(voter, source, now);
      nextUs = Math.min(nextUs, source.pass.askUs);
    }
    return nextUs;
  }

  /** Whether `answer` belongs to a scan of its sender's records that is under way. */
  expects({ from, nonce }: Received<'recalled'>): boolean {
    const pass = this.passOf(from);
    return pass?.nonce === nonce && pass.ticket === null;
  }

  /** Copies the records in an answer that `expects` has accepted. One request can have several. */
  take(answer: Received<'recalled'>, now: Now): void {
    const { durable, records, longValues } = this.#options;
    const source = this.#sources.get(answer.from)!;
    source.boot ??= answer.boot;
    if (answer.boot !== source.boot || answer.since !== source.pass.since)
      return this.#startOver(source, answer.boot, now);
    if (!records.hasRoomToCopy) return;
    const { pass } = source;
    pass.answer = { ...answer, records: [] };
    if (!answer.remembers) return records.possibleLoss.markRead(answer.from);
    const isOutsider = durable.wanted.isOutsider === true;
    const missing: number[] = [];
    for (const [place, { name, record }] of answer.records.entries()) {
      const isFirst =
        isOutsider && ![...this.#sources.values()].some(({ names }) => names.has(name));
      if (records.lacks(name, record, isFirst)) {
        const whole = longValues.resolve(name, record);
        if (whole === null) {
          missing.push(place);
          continue;
        }
        records.copy(name, whole, answer);
      }
      if (isOutsider) source.names.add(name);
    }
    pass.heardUs = now.elapsedUs;
    if (missing.length > 0) return this.#fetch(pass, answer, missing);
    pass.changes = Math.min(pass.changes, answer.changes);
    const { parts } = pass;
    parts.set(answer.after, answer.isLast ? ALL_NAMES : (answer.records.at(-1)?.name ?? ''));
    while ((parts.get(pass.after) ?? '') > pass.after) pass.after = parts.get(pass.after)!;
    if (pass.after === ALL_NAMES) {
      records.possibleLoss.markRead(answer.from);
      pass.ticket = durable.ticket;
    } else if (parts.size === RECALL_PARTS) this.#ask(answer.from, source, now);
  }

  /** An answer counts only with all its values. If one does not come, it counts as lost. */
  #fetch(pass: Pass, answer: Received<'recalled'>, places: readonly number[]): void {
    const { longValues, onWhole } = this.#options;
    const records = [...answer.records];
    let left = places.length;
    pass.fetching += left;
    for (const place of places) {
      const { name, record } = records[place]!;
      longValues.fetch(answer.from, name, record.value as Reference, (value, now) => {
        pass.fetching -= 1;
        pass.heardUs = now.elapsedUs;
        if (typeof value === 'string') return;
        records[place] = { name, record: { ...record, value } };
        if ((left -= 1) === 0) onWhole({ ...answer, records }, now);
      });
    }
  }

  /** Rescans all records, as the other voter has restarted or dropped tombstones not yet copied. */
  #startOver(source: Source, boot: number, now: Now): void {
    source.boot = boot;
    source.since = 0;
    source.names.clear();
    source.pass = this.#newPass(0, now);
  }

  #newPass(since: number, now: Now): Pass {
    this.#mayBeBusy = true;
    return {
      nonce: drawId(this.#options.random),
      since,
      after: '',
      parts: new Map(),
      answer: null,
      changes: Infinity,
      ticket: null,
      fetching: 0,
      askUs: -Infinity,
      heardUs: now.elapsedUs,
    };
  }

  #ask(voter: string, { pass, boot }: Source, now: Now): void {
    const { nonce, after, since } = pass;
    pass.parts.clear();
    pass.askUs = now.elapsedUs + this.#options.renewUs / 4;
    this.#options.ask(voter, { ...PLAIN_RECALL, nonce, after, since, of: boot ?? 0 });
  }

  /** @internal See `Snapshot`. */
  snapshot() {
    return { sources: this.#sources };
  }

  /** @internal */
  restore(): void {
    this.#mayBeBusy = true;
  }
}

/** Whether a scan has read all of the other voter's records. */
export const isRead = (pass: Readonly<Pass> | null): pass is Readonly<Pass> =>
  pass !== null && pass.ticket !== null;

/** Whether the other voter has nothing more to send: all was read, or it has lost its state. */
export const hasAllOf = (pass: Readonly<Pass>): boolean =>
  pass.answer?.remembers === false || isRead(pass);
