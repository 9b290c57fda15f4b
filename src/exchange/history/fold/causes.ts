import { groups } from '../lists.ts';
import type { MergedNote } from '../merge.ts';
import type { HistoryNote } from '../note.ts';
import { ARRIVALS, isMove } from '../trouble.ts';
import { type Changes, changed, movesOf, partsOf } from './join.ts';

/** Maximum time between a move and the event of its node that is taken as its cause. */
const NEAR_MS = 300_000;

/** For each reason of a move, the events of the former leader's node that explain it. */
const DEPARTURES = new Map([
  ['shutdown', ['stopped']],
  ['asked', ['stopped', 'cordoned']],
  ['cordon', ['cordoned']],
  ['failed', ['failed', 'crashed']],
  ['no-quorum', ['lost']],
  ['suspended', ['frozen']],
  ['blocked', ['frozen']],
]);

export const isOfNode = ({ note: { kind } }: MergedNote): boolean =>
  kind === 'member' || kind === 'cordon' || kind === 'quorum' || kind === 'contact';

export const formerOf = ({ kind, previous, node }: HistoryNote): string =>
  kind === 'leader' ? previous : node;

/** Folds moves into the shutdown, crash, cordon or start that has caused them. */
export function foldMoves(all: readonly MergedNote[]): MergedNote[] {
  const events = new Map<string, MergedNote[]>();
  for (const one of all.filter(isOfNode))
    for (const node of one.members ?? [one.note.node, ...one.others]) append(events, node, one);
  const nearest = (
    atMs: number,
    node: string,
    reasons: readonly string[] = [],
  ): MergedNote | undefined => {
    const distance = ({ note }: MergedNote): number => Math.abs(note.atMs - atMs);
    return events
      .get(node)
      ?.filter((one) => distance(one) < NEAR_MS && reasons.includes(one.note.reason))
      .sort((a, b) => distance(a) - distance(b))[0];
  };
  const changes: Changes = new Map();
  const effects = new Map<MergedNote, MergedNote[]>();
  for (const one of all) {
    const { note } = one;
    if (!isMove(note) && (note.kind !== 'exit' || note.outcome === 'SIGKILL')) continue;
    const isSpread = note.kind === 'leader' && (note.previous === '' || note.reason === 'routine');
    const leftMs = note.atMs - (note.kind === 'leader' ? (note.spanMs ?? 0) : 0);
    // Whether the crash is only a guess by a witness, which may have missed the goodbye. The note
    // that corrects it may be gone.
    const isGuess = note.reason === 'failed' && !note.isOwn && note.spanMs === null;
    const cause = isSpread
      ? nearest(note.atMs, note.node, ARRIVALS)
      : (nearest(leftMs, formerOf(note), DEPARTURES.get(note.reason)) ??
        (isGuess ? nearest(leftMs, formerOf(note), ['stopped']) : undefined));
    if (cause === undefined) continue;
    if (one.isLatestMove !== true) changes.set(one, null);
    append(effects, cause, one);
  }
  for (const [cause, moves] of effects)
    changes.set(cause, { ...cause, moves, parts: [...partsOf(cause), ...moves] });
  return changed(all, changes);
}

/** Folds the start of a node into the shutdown or crash before it. */
export function foldRestarts(all: readonly MergedNote[]): MergedNote[] {
  const changes: Changes = new Map();
  const members = all.filter((one) => one.note.kind === 'member' && one.members === undefined);
  for (const events of groups(members, ({ note }) => note.node)) {
    for (const [i, start] of events.entries()) {
      if (start.note.reason !== 'started') continue;
      // Look just after the start too, because a witness infers the crash from the new start.
      const near = events.slice(Math.max(0, i - 2), i + 2);
      const last = events[i - 1]?.note;
      const isEnd = ({ note }: MergedNote): boolean =>
        note.id === last?.id && ['stopped', 'failed', 'crashed'].includes(note.reason);
      const ends = near.filter((one) => isEnd(one) && !changes.has(one));
      if (ends.length === 0 || last?.reason === 'returned') continue;
      for (const one of [...ends, start]) changes.set(one, null);
      changes.set(ends[0]!, restartOf(ends, start));
    }
  }
  return changed(all, changes);
}

function restartOf(ends: readonly MergedNote[], start: MergedNote): MergedNote {
  const { reason, atMs } = ends[0]!.note;
  const hasCrashed = ends.some(({ note }) => note.reason === 'crashed');
  const how =
    reason === 'stopped'
      ? 'was shut down'
      : hasCrashed
        ? 'crashed or lost power'
        : 'stopped answering';
  const what = (length: string): string =>
    reason === 'crashed'
      ? 'restarted with no shutdown on record: probably a crash, a kill or a power cut'
      : `${how}, and restarted ${length} later`;
  return {
    ...ends[0]!,
    text: (length) => `${what(length)} (${start.note.detail})`,
    parts: [...ends, start].flatMap(partsOf),
    spansMs: [start.note.atMs - atMs],
    moves: ends.flatMap(movesOf),
    isRestart: true,
  };
}

function append<K>(lists: Map<K, MergedNote[]>, key: K, one: MergedNote): void {
  lists.getOrInsert(key, []).push(one);
}
