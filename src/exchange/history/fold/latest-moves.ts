import { groups } from '../lists.ts';
import type { MergedNote } from '../merge.ts';
import { isMove } from '../trouble.ts';
import { changed } from './join.ts';

/** One deploy moves every job, and a line for each of hundreds would hide all else. */
const JOBS_MAX = 10;

const wasAskedFor = ({ note: { reason } }: MergedNote): boolean =>
  reason === 'handover' || reason === 'released';

/**
 * Marks the latest move of each job, which no later step folds. If many jobs have moved, it marks
 * only the newest moves that somebody has asked for.
 */
export function keepLatestMoves(all: readonly MergedNote[]): MergedNote[] {
  const moves = all.filter(({ note }) => isMove(note));
  const latest = groups(moves.toReversed(), ({ note }) => note.name)
    .map(([last]) => last!)
    // A job's first leader is no move.
    .filter(({ note }) => note.kind === 'lost' || note.previous !== '');
  const kept = latest.length > JOBS_MAX ? latest.filter(wasAskedFor).slice(0, JOBS_MAX) : latest;
  return changed(all, new Map(kept.map((one) => [one, { ...one, isLatestMove: true }])));
}
