import { groups, inTurns } from './lists.ts';
import { type HistoryFields, pageRoom } from './messages.ts';
import {
  GAP,
  type HistoryNote,
  canRepeat,
  compact,
  gapNote,
  isBetter,
  keyOf,
  ownerOf,
  rowOf,
} from './note.ts';
import { isBulk, isJobTrouble } from './trouble.ts';

/** The most that all notes may cost, and what is left of that when room has been made. */
export const COST_MAX = 900_000;
const COST_AFTER_SWEEP = 675_000;
/** Of a row of equal notes, so many of the last are kept. Each says how many came before it. */
export const ROW_KEPT = 20;
/** Equal notes further apart than this form no row, so a nightly job has a line a night. */
const ROW_GAP_MS = 1_800_000;
/** Names that nobody uses any more must not keep their room for ever. A monthly job still does. */
const STALE_MS = 35 * 86_400_000;
/** Why a leader stopped is noted a drain before the entry of its successor, which needs it. */
const REASON_AHEAD_MS = 600_000;
/** The room reserved for the last trouble of each job and item, in the units of `costOf`. */
const TROUBLE_COST = 500_000;

/** At least the note's bytes on the heap, and twice those in the file. */
const costOf = ({
  kind,
  node,
  name,
  reason,
  previous,
  outcome,
  detail,
  item,
  jobs,
}: HistoryNote): number =>
  600 +
  4 * (kind.length + node.length + name.length + reason.length + previous.length + outcome.length) +
  6 * (detail.length + item.length) +
  2 * jobs.length;

interface Kept {
  readonly note: HistoryNote;
  readonly key: string;
  /** Counts from 1, in the order in which the notes have come here. */
  readonly serial: number;
  readonly row: Row | null;
  /** The group with which it shares its room, unless a later note of its row stands for it. */
  readonly category: string;
  isDropped: boolean;
}

interface Row {
  readonly key: string;
  /** The latest last. */
  kept: Kept[];
}

const isFolded = (one: Kept): boolean => one.row !== null && one.row.kept.at(-1) !== one;
const subjectOf = ({ kind, name, reason, outcome, item }: HistoryNote): string =>
  kind === 'run' ? name : `${name} ${reason} ${outcome} ${item}`;

/** The notes that one node keeps, its own and copies, in bounded memory. */
export class HistoryBuffer {
  /** Called when a note was added. */
  onAdded = (): void => {};
  /** By time, and then by serial. */
  #sorted: Kept[] = [];
  readonly #byKey = new Map<string, Kept>();
  readonly #rows = new Map<string, Row>();
  /** This process's last note of each subject that can repeat. */
  readonly #lastOwn = new Map<string, Kept>();
  #serial = 0;
  #cost = 0;
  /** The time of this process's last note. The clock in a copy may be wrong. */
  #nowMs = 0;

  /** Rises with each note. */
  get serial(): number {
    return this.#serial;
  }

  /** The notes that have come after that serial and are still kept, the oldest first. */
  after(serial: number): HistoryNote[] {
    return this.#sorted.filter((one) => one.serial > serial).map(({ note }) => note);
  }

  get(key: string): HistoryNote | undefined {
    return this.#byKey.get(key)?.note;
  }

  findLast(isIt: (note: HistoryNote) => boolean): HistoryNote | undefined {
    return this.#sorted.findLast(({ note }) => isIt(note))?.note;
  }

  /** Adds a new note of this process. @returns It as it is kept; null if a better one is. */
  write(fresh: HistoryNote): HistoryNote | null {
    this.#nowMs = fresh.atMs;
    if (!canRepeat(fresh)) return this.#add(fresh, null)?.note ?? null;
    const subject = subjectOf(fresh);
    const last = this.#lastOwn.get(subject);
    const one =
      last !== undefined && continues(fresh, last.note)
        ? this.#add(following(fresh, last.note), last.row)
        : this.#add(fresh, null);
    if (one !== null && !one.isDropped) this.#lastOwn.set(subject, one);
    return one?.note ?? null;
  }

  /** Adds a copy or a stored note, unless its event has one that is as good. */
  add(note: HistoryNote): void {
    this.#add(note, null);
  }

  /** The time of the newest note that found no room; 0 if all did. */
  get gapsUntilMs(): number {
    return this.get(GAP)?.atMs ?? 0;
  }

  /** Records that a note was dropped. That is a note itself, so it is stored and handed on. */
  markGap(atMs: number): void {
    if (atMs > this.gapsUntilMs) this.add(gapNote(atMs));
  }

  #add(note: HistoryNote, knownRow: Row | null): Kept | null {
    const key = keyOf(note);
    const known = this.#byKey.get(key);
    if (known !== undefined && !isBetter(note, known.note)) return null;
    const row = knownRow ?? (canRepeat(note) ? this.#rowFor(rowOf(note)) : null);
    const serial = (this.#serial += 1);
    const one = { note, key, serial, row, category: categoryOf(note), isDropped: false };
    if (note.atMs >= (this.#sorted.at(-1)?.note.atMs ?? 0)) this.#sorted.push(one);
    else this.#sorted.splice(this.#placeOf(note.atMs, serial), 0, one);
    if (row !== null) {
      const place = row.kept.findLastIndex((other) => other.note.repeats <= note.repeats) + 1;
      row.kept = row.kept.toSpliced(place, 0, one); // `splice` would reserve room for 16 more
    }
    if (known !== undefined) this.#remove(known);
    this.#byKey.set(key, one);
    this.#cost += costOf(note);
    if (row !== null && row.kept.length > ROW_KEPT) this.#remove(row.kept[0]!);
    if (this.#cost > COST_MAX) this.#makeRoom();
    this.onAdded();
    return one;
  }

  /** Without a name, the last note of each row stands for all of it. */
  page(
    ask: HistoryFields<'ask'>,
    packetBudget: number,
  ): Omit<HistoryFields<'page'>, 'isKnown' | 'gapsUntilMs'> {
    const { name, only, sinceMs, bulkSinceMs, untilMs } = ask;
    const fits = pageRoom(packetBudget);
    const notes: HistoryNote[] = [];
    for (let i = this.#placeOf(ask.beforeMs, ask.beforeSerial) - 1; i >= 0; i -= 1) {
      const one = this.#sorted[i]!;
      const { note } = one;
      if (note.atMs < sinceMs - REASON_AHEAD_MS) break;
      if (note.atMs < sinceMs && note.kind !== 'lost') continue;
      if (note.atMs < bulkSinceMs - REASON_AHEAD_MS && isBulk(note)) continue;
      if (note.kind === GAP || note.atMs - note.rowMs > untilMs) continue;
      const isCovered = isFolded(one) && one.row!.kept.at(-1)!.note.atMs <= untilMs;
      if (name === '' ? isCovered : note.name !== name) continue;
      if (only !== '' && note.kind !== only) continue;
      if (!fits(note)) return { notes, beforeMs: note.atMs, beforeSerial: one.serial + 1 };
      notes.push(note);
    }
    return { notes, beforeMs: 0, beforeSerial: 0 };
  }

  /** All notes, beginning with those that would be dropped last. */
  rarestFirst(): HistoryNote[] {
    return this.#ranked().map(({ note }) => note);
  }

  /**
   * The notes, those most worth keeping first. Each category gets the same room, and within a
   * category each name does, so a flood pushes out only its own older notes. The last trouble of
   * each job comes first, because the moves of hundreds of jobs fill many categories.
   */
  #ranked(): Kept[] {
    const newestFirst = this.#sorted.toReversed();
    const isStale = ({ note }: Kept): boolean => note.atMs < this.#nowMs - STALE_MS;
    const fresh = newestFirst.filter((one) => !isStale(one));
    const categories = groups(fresh, (one) => (isFolded(one) ? '' : one.category));
    const first = keyTroubles(categories);
    const rest = inTurns(categories.map(byOwner)).filter((one) => !first.has(one));
    return [...first, ...rest, ...newestFirst.filter(isStale)];
  }

  #makeRoom(): void {
    const ranked = this.#ranked();
    let gapMs = 0;
    while (this.#cost > COST_AFTER_SWEEP) {
      const one = ranked.pop()!;
      if (!isFolded(one)) gapMs = Math.max(gapMs, one.note.atMs);
      this.#drop(one);
    }
    this.#sorted = this.#sorted.filter(({ isDropped }) => !isDropped);
    this.markGap(gapMs);
  }

  #remove(one: Kept): void {
    this.#sorted.splice(this.#placeOf(one.note.atMs, one.serial), 1);
    this.#drop(one);
  }

  /** Leaves `#sorted` to the caller. */
  #drop(one: Kept): void {
    const { note, row } = one;
    one.isDropped = true;
    this.#byKey.delete(one.key);
    this.#cost -= costOf(note);
    if (row === null) return;
    row.kept.splice(row.kept.indexOf(one), 1);
    if (row.kept.length === 0) this.#rows.delete(row.key);
    if (this.#lastOwn.get(subjectOf(note)) === one) this.#lastOwn.delete(subjectOf(note));
  }

  #rowFor(key: string): Row {
    return this.#rows.getOrInsert(key, { key, kept: [] });
  }

  /** How many notes come before this time and serial. */
  #placeOf(atMs: number, serial: number): number {
    let low = 0;
    for (let high = this.#sorted.length; low < high;) {
      const middle = (low + high) >> 1;
      const one = this.#sorted[middle]!;
      if ((one.note.atMs - atMs || one.serial - serial) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Interleaves the notes by name. The items of a distribution share that name's turns. */
const byOwner = (notes: readonly Kept[]): Kept[] =>
  inTurns(
    groups(notes, ({ note }) => note.name || note.node).map((ofName) =>
      ofName.length === 1 ? ofName : inTurns(groups(ofName, ({ note }) => note.item)),
    ),
  );

/**
 * The notes to keep before all others, up to `TROUBLE_COST`: the last trouble of each job and item
 * in each category, and then the first, which shows when it began. A first one with another error
 * has priority, or an outage of all jobs would erase what was wrong with a few before it.
 */
function keyTroubles(categories: readonly Kept[][]): Set<Kept> {
  const owners = categories
    .map((category) => category.filter((one) => isJobTrouble(one.note) && !isFolded(one)))
    .filter(({ length }) => length > 0)
    .map((troubles) => groups(troubles, ({ note }) => ownerOf(note)));
  const changed = owners
    .map((category) =>
      category.filter((ofOne) => ofOne[0]!.note.detail !== ofOne.at(-1)!.note.detail),
    )
    .filter(({ length }) => length > 0);
  const ends = (some: typeof owners, end: number): Kept[] =>
    inTurns(some.map((category) => byOwner(category.map((ofOne) => ofOne.at(end)!))));
  const ranked = [...ends(owners, 0), ...ends(changed, -1), ...ends(owners, -1)];
  let cost = 0;
  return new Set([...new Set(ranked)].filter(({ note }) => (cost += costOf(note)) <= TROUBLE_COST));
}

const continues = (note: HistoryNote, last: HistoryNote): boolean =>
  note.atMs >= last.atMs &&
  note.atMs - last.atMs < ROW_GAP_MS &&
  (note.term === last.term || note.outcome === 'failed') && // a failure moves the schedule
  note.outcome === last.outcome &&
  note.reason === last.reason &&
  note.attempt === last.attempt &&
  note.isManual === last.isManual &&
  // Compare the text only of an error or a range. That of a warning has figures that change.
  (note.outcome === 'failed' || note.kind === 'run'
    ? note.detail === last.detail
    : !note.detail === !last.detail);

const following = (note: HistoryNote, last: HistoryNote): HistoryNote =>
  Object.assign(compact(note), {
    repeats: last.repeats + 1,
    rowMs: last.rowMs + note.atMs - last.atMs,
  });

const categoryOf = ({ kind, outcome, reason }: HistoryNote): string =>
  `${kind === 'run' ? outcome : kind} ${reason}`;
