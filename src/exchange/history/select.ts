import type { Question } from './collected-notes.ts';
import { foldMoves, foldRestarts } from './fold/causes.ts';
import { type Changes, changed, partsOf, withRemark } from './fold/join.ts';
import { keepLatestMoves } from './fold/latest-moves.ts';
import { foldOutages } from './fold/outages.ts';
import { foldFailures, foldRepeats } from './fold/repeats.ts';
import { sumUpDeploys, sumUpJobs, sumUpNodes } from './fold/summaries.ts';
import { sharedLinesOf } from './lines.ts';
import { groups, inTurns } from './lists.ts';
import { type MergedNote, tell } from './merge.ts';
import { type HistoryNote, ownerOf } from './note.ts';
import { entryOf } from './text.ts';
import { isBulk, isJobTrouble, isMove, isSuccess, isTrouble } from './trouble.ts';

/** An answer of more than `SHORT` entries is folded, and then summed up while over `SCREEN`. */
export const SHORT = 20;
const SCREEN = 32;

export interface Selection {
  readonly told: readonly MergedNote[];
  readonly isCut: boolean;
  readonly isFolded: boolean;
}

/** Filters, folds and cuts the merged notes. It yields where the event loop should get a turn. */
export function* select(
  notes: readonly HistoryNote[],
  question: Question,
): Generator<void, Selection> {
  const { name, node, limit, isTroubleOnly = false, prefersTrouble = false } = question;
  const isWanted = ({ note }: MergedNote): boolean => !isTroubleOnly || isTrouble(note);
  const all = tell(
    notes.filter((one) => node === undefined || [one.node, one.previous].includes(node)),
  );
  // Keep routine entries until after folding, because they tell when the trouble was over.
  let told = prefersTrouble ? all : all.filter(isWanted).slice(-limit);
  const before = told.filter(isWanted).length;
  if (question.isFolded === true && (question.foldsOnlyToFit !== true || before > limit))
    told = foldOutages(told);
  if (question.isFolded === true && before > (question.foldsOnlyToFit === true ? limit : SHORT)) {
    for (const step of name === '' ? FOLDS : FOLDS_OF_ONE) {
      yield;
      told = step(told);
    }
    yield;
    told = told.filter(isWanted);
    for (const step of name === '' ? SUMMARIES : []) if (told.length > SCREEN) told = step(told);
    yield;
    if (question.foldsOnlyToFit !== true && told.length > limit) told = foldSharedLines(told);
  }
  told = told.filter(isWanted);
  const isCut = (prefersTrouble ? told : all.filter(isWanted)).length > limit;
  yield;
  return { told: mostTelling(told, limit), isCut, isFolded: told.length < before };
}

type Step = (all: readonly MergedNote[]) => MergedNote[];

const FOLDS: readonly Step[] = [
  keepLatestMoves,
  foldMoves,
  foldRestarts,
  foldFailures,
  (all) => foldRepeats(all, (note) => isSuccess(note) || isMove(note)),
];
/** The folds for the history of one job. Its reader wants to see each success and leader. */
const FOLDS_OF_ONE: readonly Step[] = [foldFailures];
const SUMMARIES: readonly Step[] = [sumUpJobs, sumUpNodes, sumUpDeploys];

/** The limit must not drop an entry to make room for others that are printed as one line. */
function foldSharedLines(all: readonly MergedNote[]): MergedNote[] {
  const entries = all.flatMap((told) => {
    const entry = entryOf(told);
    return entry === null ? [] : { ...entry, told };
  });
  const changes: Changes = new Map();
  for (const { group, remark } of sharedLinesOf(entries)) {
    const last = group.at(-1)!.told;
    for (const { told } of group) changes.set(told, null);
    const parts = group.flatMap(({ told }) => partsOf(told));
    changes.set(last, withRemark({ ...last, parts }, remark));
  }
  return changed(all, changes);
}

const rankOf = ({ note, isLatestMove }: MergedNote): number =>
  isBulk(note) && isLatestMove !== true
    ? 3
    : !isTrouble(note)
      ? 2
      : isJobTrouble(note) && note.outcome !== 'failed'
        ? 1
        : 0;

/** Drops routine before trouble, and a job's older trouble before the last of another job. */
function mostTelling(all: readonly MergedNote[], limit: number): readonly MergedNote[] {
  if (all.length <= limit) return all;
  const ranked = [0, 1, 2, 3].flatMap((rank) => {
    const newestFirst = all.filter((one) => rankOf(one) === rank).reverse();
    return inTurns(groups(newestFirst, ({ note }) => (isTrouble(note) ? ownerOf(note) : '')));
  });
  const kept = new Set(ranked.slice(0, limit));
  return all.filter((one) => kept.has(one));
}
