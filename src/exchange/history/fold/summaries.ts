import { groups } from '../lists.ts';
import type { MergedNote } from '../merge.ts';
import { few, jobsOf, longestGapOf, span } from '../text.ts';
import { isBulk, isMove, isSuccess, isTrouble } from '../trouble.ts';
import { formerOf, isOfNode } from './causes.ts';
import { distinct, episodes, joinEach, joined, movesOf, partsOf, withRemark } from './join.ts';
import { EPISODE_GAP_MS } from './repeats.ts';

/** Planned changes to nodes that follow each other this closely are one deploy. */
const DEPLOY_GAP_MS = 600_000;

function summaryOf(
  group: readonly MergedNote[],
  reason: string,
  what: (count: number) => string,
): MergedNote {
  const all = joined(group);
  const { note, count, rowMs } = all;
  const within = rowMs < 1_000 ? '' : ` within ${span(rowMs)}`;
  const detail = what(count) + within + longestGapOf([...group, ...movesOf(all)]);
  const summary = { ...note, kind: 'summary', name: '', reason, detail };
  return { note: summary, others: [], count, rowMs, parts: partsOf(all) };
}

/** One entry for the successes of all jobs, and one for their planned moves. */
export function sumUpJobs(all: readonly MergedNote[]): MergedNote[] {
  const bulk = all.filter(({ note, isLatestMove }) => isBulk(note) && isLatestMove !== true);
  return joinEach(
    all,
    groups(bulk, ({ note }) => String(isSuccess(note))),
    (group) =>
      isSuccess(group[0]!.note)
        ? summaryOf(
            group,
            'runs',
            (count) => `${count} successful runs of ${jobsOf(group)} are on record`,
          )
        : summaryOf(group, 'moves', (count) => `${count} other moves of ${jobsOf(group)}`),
  );
}

/** One entry for each kind of trouble that a node has again and again, or with many jobs. */
export function sumUpNodes(all: readonly MergedNote[]): MergedNote[] {
  const unplanned = all.filter((one) =>
    isOfNode(one)
      ? !isPlanned(one)
      : isMove(one.note) && isTrouble(one.note) && one.isLatestMove !== true,
  );
  const keyOf = ({ note, isRestart, members }: MergedNote): string =>
    [isMove(note) || note.kind, members?.join() ?? formerOf(note), note.reason, isRestart].join(
      ' ',
    );
  return joinEach(all, episodes(unplanned, keyOf, EPISODE_GAP_MS), (group) =>
    isMove(group[0]!.note)
      ? withRemark({ ...joined(group), others: [] }, `this concerns ${jobsOf(group)}`)
      : joined(group),
  );
}

const isPlanned = ({ note: { kind, reason } }: MergedNote): boolean =>
  kind === 'cordon' ||
  kind === 'voters' ||
  (kind === 'member' && (reason === 'started' || reason === 'stopped'));

/** One entry for each deploy. */
export function sumUpDeploys(all: readonly MergedNote[]): MergedNote[] {
  const verbOf = ({ note, isRestart }: MergedNote): string =>
    isRestart ? 'restarted' : note.reason;
  const clauseOf = (alike: readonly MergedNote[]): string =>
    alike[0]!.note.kind === 'voters'
      ? `the voters became ${alike.at(-1)!.note.detail}`
      : `${few(distinct(alike.flatMap(({ note, members }) => members ?? note.node)), 'nodes')} ${verbOf(alike[0]!)}`;
  return joinEach(
    all,
    episodes(all.filter(isPlanned), () => '', DEPLOY_GAP_MS),
    (group) => summaryOf(group, 'members', () => groups(group, verbOf).map(clauseOf).join(', ')),
  );
}
