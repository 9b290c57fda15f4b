import { type HistoryNote, canRepeat, isBetter, keyOf, rowOf } from './note.ts';

/** A question whose arguments were checked. */
export interface Question {
  /** '' for all. */
  readonly name: string;
  readonly sinceMs: number;
  readonly limit: number;
}

/** Whether the note is sure to become an entry of its own, whatever else is found. */
const isCertain = ({ kind, isOwn }: HistoryNote): boolean =>
  kind === 'member' ||
  (isOwn && ['run', 'leader', 'exit', 'cordon', 'pause', 'share'].includes(kind));

/** Collects the members' answers to one question, and keeps the best note of each event. */
export class Findings {
  readonly notes = new Map<string, HistoryNote>();
  readonly #question: Question;
  /** The times of the certain entries, the newest first. */
  readonly #newest: number[] = [];

  constructor(question: Question) {
    this.#question = question;
  }

  /** No older note can be part of the answer, so nobody needs to send one. */
  get sinceMs(): number {
    const { sinceMs, limit } = this.#question;
    return Math.max(sinceMs, this.#newest[limit - 1] ?? 0);
  }

  add(note: HistoryNote): void {
    // A member may have a copy from the middle of a row.
    const isRow = this.#question.name === '' && canRepeat(note) && note.outcome !== 'interrupted';
    const key = isRow ? rowOf(note) : keyOf(note);
    const known = this.notes.get(key);
    if (known !== undefined && !(isRow ? note.repeats > known.repeats : isBetter(note, known)))
      return;
    this.notes.set(key, note);
    const newest = this.#newest;
    const counted = known !== undefined && isCertain(known) ? newest.lastIndexOf(known.atMs) : -1;
    if (counted >= 0) newest.splice(counted, 1);
    if (!isCertain(note)) return;
    newest.splice(newest.findLastIndex((atMs) => atMs >= note.atMs) + 1, 0, note.atMs);
  }
}
