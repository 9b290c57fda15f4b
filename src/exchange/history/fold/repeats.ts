import { throughOf } from '../facts.ts';
import { groups } from '../lists.ts';
import type { MergedNote } from '../merge.ts';
import type { HistoryNote } from '../note.ts';
import { few } from '../text.ts';
import { isJobTrouble, isMove, isSuccess } from '../trouble.ts';
import { distinct, episodes, joinEach, joined, withRemark } from './join.ts';

/**
 * The quiet time that ends an episode of repeats. With this value, an hourly job gets one entry for
 * a night, and a nightly job one for each night.
 */
export const EPISODE_GAP_MS = 12 * 3_600_000;
/** Maximum entries for the different errors of one job. */
const ERRORS_MAX = 5;
/** The warnings that say what is wrong with the item itself. */
const OF_ONE_ITEM = ['job-failed', 'item-crashes'];

const errorOf = ({ note }: MergedNote): string => (note.outcome === 'failed' ? note.detail : '');
const withoutIds = (one: MergedNote): string => errorOf(one).replace(/\b[a-z]*\d[\w-]*/gi, '#');

/** Each item has errors of its own. Any other warning about items comes from an event of their node. */
const subjectOf = ({ note: { kind, name, item, outcome, reason } }: MergedNote): string =>
  [kind, name, outcome, reason, OF_ONE_ITEM.includes(reason) ? item : item !== ''].join(' ');

function byError(episode: readonly MergedNote[]): MergedNote[][] {
  const exact = groups(episode, errorOf);
  if (exact.length <= ERRORS_MAX) return exact;
  const apart = groups(episode, withoutIds).slice(0, ERRORS_MAX - 1);
  const taken = new Set(apart.flat());
  return [...apart, episode.filter((one) => !taken.has(one))];
}

function joinRepeats(group: readonly MergedNote[]): MergedNote {
  const hasRanges = group.slice(0, -1).some(({ note }) => throughOf(note) !== null);
  const one = { ...joined(group), hasRanges };
  const { length } = distinct(group.map(errorOf));
  const items = distinct(group.map(({ note }) => note.item));
  if (items.length > 1) return withRemark(one, `this concerns ${few(items, 'items')}`);
  return length > 1 ? withRemark(one, `this is the last of ${length} different errors`) : one;
}

/** Gives one entry to what happens to a job again and again, on whichever node. */
export function foldRepeats(
  all: readonly MergedNote[],
  may: (note: HistoryNote) => boolean,
): MergedNote[] {
  const repeating = all.filter(({ note, isLatestMove }) => may(note) && isLatestMove !== true);
  return joinEach(
    all,
    episodes(repeating, subjectOf, EPISODE_GAP_MS).flatMap(byError),
    joinRepeats,
  );
}

/** Folds the failures of each job, and drops the entries that only follow from them. */
export function foldFailures(all: readonly MergedNote[]): MergedNote[] {
  const notes = all.map(({ note }) => note);
  const namesOf = (is: (note: HistoryNote) => boolean): Set<string> =>
    new Set(notes.filter(is).map(({ name }) => name));
  const failed = namesOf(({ kind, outcome }) => kind === 'exit' || outcome === 'failed');
  const withItems = namesOf(({ item, outcome }) => item !== '' && outcome === 'failed');
  const follows = ({ note }: MergedNote): boolean =>
    isMove(note)
      ? failed.has(note.name) && (note.reason === 'job-failed' || note.reason === 'exited')
      : note.reason === 'items-failing' && withItems.has(note.name);
  const doneMs = new Map(notes.filter(isSuccess).map(({ name, atMs }) => [name, atMs]));
  const isOver = ({ note }: MergedNote): boolean =>
    note.kind === 'run' && isJobTrouble(note) && (doneMs.get(note.name) ?? 0) > note.atMs;
  return foldRepeats(
    all.filter((one) => !follows(one)),
    (note) => ['run', 'warning', 'exit', 'share'].includes(note.kind) && !isSuccess(note),
  ).map((one) => (isOver(one) ? withRemark(one, 'a later run was done') : one));
}
