import { END_OF_TIME, type HistoryNote, canRepeat, isBetter, keyOf, rowOf } from './note.ts';
import { isBulk, isMove } from './trouble.ts';

/** A question whose arguments were checked. */
export interface Question {
  /** '' for all. */
  readonly name: string;
  readonly sinceMs: number;
  readonly untilMs?: number;
  readonly node?: string | undefined;
  readonly isTroubleOnly?: boolean;
  readonly isFolded?: boolean;
  /** Folds only an answer that the limit would cut. */
  readonly foldsOnlyToFit?: boolean;
  /** Each folded entry gets the field `parts`, for the page. */
  readonly opensLines?: boolean;
  readonly limit: number;
  /** The limit drops routine before trouble. Otherwise it drops the oldest entries. */
  readonly prefersTrouble?: boolean;
}

/** Maximum notes merged for one answer. More would block the event loop. */
const BULK_MAX = 3_000;
const OTHERS_MAX = 5_000;

/** Whether the note is sure to become an entry of its own, whatever else is found. */
const isCertain = ({ kind, isOwn }: HistoryNote): boolean =>
  kind === 'member' ||
  (isOwn && ['run', 'leader', 'exit', 'cordon', 'pause', 'saved', 'share'].includes(kind));

/** Finds the time from which there are enough notes of one sort. */
class Horizon {
  readonly #enough: number;
  readonly #counts: (note: HistoryNote) => boolean;
  readonly #newestFirst: number[] = [];

  constructor(enough: number, counts: (note: HistoryNote) => boolean) {
    this.#enough = enough;
    this.#counts = counts;
  }

  get atMs(): number {
    return this.#newestFirst[this.#enough - 1] ?? 0;
  }

  add(note: HistoryNote, replaced: HistoryNote | undefined): void {
    const times = this.#newestFirst;
    const counted = replaced && this.#counts(replaced) ? times.lastIndexOf(replaced.atMs) : -1;
    if (counted >= 0) times.splice(counted, 1);
    if (this.#counts(note))
      times.splice(times.findLastIndex((atMs) => atMs >= note.atMs) + 1, 0, note.atMs);
  }
}

/** Collects the members' answers to one question, and keeps the best note of each event. */
export class CollectedNotes {
  readonly notes = new Map<string, HistoryNote>();
  readonly #question: Question;
  readonly #all: Horizon;
  readonly #bulk: Horizon;
  /** The rows that have a note from before `untilMs`. */
  readonly #rowsInTime = new Set<string>();

  constructor(question: Question) {
    this.#question = question;
    const { limit, node, prefersTrouble = false, isTroubleOnly = false } = question;
    const selects = prefersTrouble || isTroubleOnly || node !== undefined;
    this.#bulk = new Horizon(BULK_MAX, (note) => selects && isBulk(note));
    // One entry beyond the limit shows that the answer is cut.
    this.#all = selects
      ? new Horizon(OTHERS_MAX, (note) => !isBulk(note))
      : new Horizon(limit + 1, isCertain);
  }

  /** No older note can be part of the answer, so nobody needs to send one. */
  get sinceMs(): number {
    return Math.max(this.#question.sinceMs, this.#all.atMs);
  }

  /** The same for routine runs, moves and shares. */
  get bulkSinceMs(): number {
    return Math.max(this.sinceMs, this.#bulk.atMs);
  }

  /** Whether notes that were asked for may have been left unread. */
  get isCut(): boolean {
    const { sinceMs, isTroubleOnly = false } = this.#question;
    return (isTroubleOnly ? this.sinceMs : this.bulkSinceMs) > sinceMs;
  }

  add(note: HistoryNote): void {
    const { name, node = note.node, untilMs = END_OF_TIME } = this.#question;
    // Keep the moves of all nodes, because only the merge can tell which node a lease has left.
    if ((note.node !== node && !isMove(note)) || note.atMs - note.rowMs > untilMs) return;
    if (note.atMs > untilMs) return this.#addLate(note);
    if (untilMs < END_OF_TIME && canRepeat(note)) {
      this.#rowsInTime.add(rowOf(note));
      this.notes.delete(lateKey(note));
    }
    // A member may have a copy from the middle of a row.
    const isRow = name === '' && canRepeat(note) && note.outcome !== 'interrupted';
    const key = isRow ? rowOf(note) : keyOf(note);
    const known = this.notes.get(key);
    if (known !== undefined && !(isRow ? note.repeats > known.repeats : isBetter(note, known)))
      return;
    this.notes.set(key, note);
    this.#all.add(note, known);
    this.#bulk.add(note, known);
  }

  /**
   * Keeps a row's earliest note after `untilMs`, if it has none before. Members store only the end
   * of a long row, so that note may be all that tells of its start.
   */
  #addLate(note: HistoryNote): void {
    const knownMs = this.notes.get(lateKey(note))?.atMs ?? Infinity;
    if (note.atMs < knownMs && !this.#rowsInTime.has(rowOf(note)))
      this.notes.set(lateKey(note), note);
  }
}

const lateKey = (note: HistoryNote): string => `late: ${rowOf(note)}`;
