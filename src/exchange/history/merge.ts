import { groupBy } from '../../common/group-by.ts';
import type { CollectedNotes } from './collected-notes.ts';
import { groups } from './lists.ts';
import { type HistoryNote, attemptKey, canRepeat, rowOf, tenureKey } from './note.ts';
import { isBulk, isMove } from './trouble.ts';
import { undeployedMs } from './undeployed.ts';

/** Nodes that say the same within this time speak of one event. */
const SAME_EVENT_MS = 10_000;
/** A shorter time without a leader has no room for two deploys. */
const TWO_DEPLOYS_MS = 1_000;
/** The restarts that remove a job and bring it back may take this long without being an outage. */
const RESTARTS_MS = 60_000;

/** A note that becomes an entry, with what other notes add to it. */
export interface MergedNote {
  readonly note: HistoryNote;
  /** Further nodes that said the same. */
  readonly others: string[];
  /** How many equal notes it stands for, and how long before it they began. */
  readonly count: number;
  readonly rowMs: number;
  /** From folding: a text in place of the note's own, and what the folded entries add to it. */
  readonly text?: (length: string) => string;
  readonly remarks?: readonly string[];
  /** From folding: the single entries that it stands for, in no order. */
  readonly parts?: readonly MergedNote[];
  /** From folding: the `spanMs` of each event like its own. */
  readonly spansMs?: readonly number[];
  /** From folding: the moves that this event of a node has caused. */
  readonly moves?: readonly MergedNote[];
  /** From folding: all the members that it stands for. */
  readonly members?: readonly string[];
  /** It is the end of a process, and also stands for the start of the next. */
  readonly isRestart?: boolean;
  /** Whether this is the latest move of its job, which keeps a line of its own. */
  readonly isLatestMove?: boolean;
  /** Some of the earlier skips that it counts are ranges. */
  readonly hasRanges?: boolean;
}

/**
 * The notes that were found, the oldest first. Each change of leader has its reason.
 *
 * @param answered The boot of each member that has answered.
 * @param context Notes of members from `shutdownGaps`. They become no entries.
 */
export function inOrder(
  { notes, sinceMs, bulkSinceMs }: CollectedNotes,
  answered: Map<string, number>,
  context: Iterable<HistoryNote> = [],
): HistoryNote[] {
  const all = [...notes.values()];
  // A node that is cut off cannot save the end of its run, so the next leader finds it unfinished.
  const inferred = new Set(
    all.filter(({ kind, isOwn }) => kind === 'run' && !isOwn).map(({ dueMs }) => dueMs),
  );
  const hasEnded = ({ outcome, dueMs }: HistoryNote): boolean =>
    (outcome === 'done' || outcome === 'failed') && inferred.has(dueMs);
  const ended = new Set(all.filter(hasEnded).map(attemptKey));
  const isInTime = (note: HistoryNote): boolean =>
    note.atMs >= (isBulk(note) ? bulkSinceMs : sinceMs);
  const believed = all.filter((note) => {
    if (!isInTime(note) && note.kind !== 'lost') return false;
    if (note.isOwn) return true;
    // A witness may hear of a leader late. That process would have told if it had begun by then.
    if (note.kind === 'leader') return answered.get(note.node) !== note.id;
    return note.kind !== 'run' || !ended.has(attemptKey(note));
  });
  // Pages have the newest first, also within a millisecond.
  believed.reverse().sort((a, b) => a.atMs - b.atMs);
  const elections = groups(believed.filter(isOfTenure), ({ name }) => name);
  const removals = believed.filter(({ kind, reason }) => kind === 'pause' && reason === 'removed');
  const ofMembers = groupBy(
    [...believed, ...context]
      .filter(({ kind }) => kind === 'member')
      .sort((a, b) => a.atMs - b.atMs),
    ({ node }) => node,
  );
  const byTerm = elections.map((ofOne) =>
    withReasons(
      ofOne.sort(byTenure),
      notes,
      removals.filter(({ name }) => name === ofOne[0]!.name),
      ofMembers,
    ).filter(isInTime),
  );
  // A note that is late, or has a fast clock, moves up to the first one that must follow it.
  const places = byTerm.flatMap((ofOne) => {
    let atMs = Infinity;
    return ofOne
      .reverse()
      .map((note) => ({ atMs: (atMs = Math.min(atMs, note.atMs)), note }))
      .reverse();
  });
  return believed
    .filter((note) => !isOfTenure(note))
    .map((note) => ({ atMs: note.atMs, note }))
    .concat(places)
    .sort((a, b) => a.atMs - b.atMs)
    .map(({ note }) => note);
}

const isOfTenure = ({ name, term }: HistoryNote): boolean => name !== '' && term > 0;
const stageOf = ({ kind }: HistoryNote): number =>
  kind === 'leader' ? 0 : kind === 'lost' ? 2 : 1;
const byTenure = (a: HistoryNote, b: HistoryNote): number =>
  a.term - b.term || stageOf(a) - stageOf(b);

/**
 * The period that covers all long gaps after a leader's shutdown; null if there is none. Only the
 * members' starts and stops in it tell whether the job was deployed, and a filter may hide those.
 */
export function shutdownGaps({
  notes,
}: CollectedNotes): { sinceMs: number; untilMs: number } | null {
  let [sinceMs, untilMs] = [Infinity, 0];
  for (const ofOne of groups([...notes.values()].filter(isMove), ({ name }) => name))
    for (const [i, { kind, reason, atMs }] of ofOne.sort(byTenure).entries()) {
      const nextMs = ofOne[i + 1]?.atMs ?? atMs;
      if (kind === 'lost' && reason === 'shutdown' && nextMs - atMs >= TWO_DEPLOYS_MS)
        [sinceMs, untilMs] = [Math.min(sinceMs, atMs), Math.max(untilMs, nextMs)];
    }
  return untilMs === 0 ? null : { sinceMs, untilMs };
}

/** Joins the end of each tenure with the start of the next. @param ofOne In the order of terms. */
function withReasons(
  ofOne: readonly HistoryNote[],
  all: ReadonlyMap<string, HistoryNote>,
  removals: readonly HistoryNote[],
  ofMembers: ReadonlyMap<string, readonly HistoryNote[]>,
): HistoryNote[] {
  const joined = new Set<HistoryNote | undefined>();
  const amended = ofOne.map((note, i) => {
    if (note.kind !== 'leader') return note;
    const before = ofOne[i - 1];
    // After a removal the schedule is a new one, and the time in between was no outage.
    if (removals.some(({ atMs }) => (before?.atMs ?? 0) <= atMs && atMs <= note.atMs))
      return { ...note, previous: '', previousTerm: 0 };
    // The voters forget a leader when they restart, or when nobody bids.
    const leader =
      before !== undefined && before.term > note.previousTerm
        ? { ...note, previous: before.node, previousTerm: before.term, reason: '', detail: '' }
        : note;
    const lost = all.get(tenureKey('lost', note.name, leader.previousTerm));
    if (lost === undefined) return leader;
    const gapMs = note.atMs - lost.atMs;
    const awayMs = gapMs < TWO_DEPLOYS_MS ? 0 : undeployedMs(lost, note, ofMembers);
    if (awayMs > 0 && gapMs - awayMs < Math.min(awayMs, RESTARTS_MS))
      return { ...note, previous: '', previousTerm: 0, spanMs: null };
    joined.add(lost);
    const byClocks = lost.isOwn && gapMs >= 0 ? gapMs : null;
    const spanMs = awayMs > 0 ? gapMs - awayMs : (note.spanMs ?? byClocks);
    return { ...leader, reason: lost.reason, detail: lost.detail, spanMs };
  });
  // That a leader's node seems to have failed does not prove that its lease has ended.
  return amended.filter((note) => note.kind !== 'lost' || (note.isOwn && !joined.has(note)));
}

/** Gives each event one line. */
export function tell(notes: readonly HistoryNote[]): MergedNote[] {
  const told: MergedNote[] = [];
  const lastOfRow = new Map<string, HistoryNote>();
  const lastAlike = new Map<string, MergedNote>();
  let voters = '';
  for (const note of notes) {
    const { kind, node } = note;
    if (kind === 'voters' && note.detail === voters) continue;
    if (kind === 'voters') voters = note.detail;
    const before = note.repeats > 0 ? lastOfRow.get(rowOf(note)) : undefined;
    if (canRepeat(note)) lastOfRow.set(rowOf(note), note);
    const count = note.repeats - (before?.repeats ?? -1);
    const one = { note, others: [], count, rowMs: note.rowMs - (before?.rowMs ?? 0) };
    if (kind === 'quorum' || kind === 'contact' || kind === 'warning') {
      const words = `${note.name} ${note.reason} ${note.detail}`;
      const alike = lastAlike.get(words);
      if (alike !== undefined && isSameEvent(note, alike)) {
        alike.others.push(node);
        continue;
      }
      lastAlike.set(words, one);
    }
    told.push(one);
  }
  return told;
}

const isSameEvent = ({ atMs, node, outcome }: HistoryNote, { note, others }: MergedNote): boolean =>
  outcome !== 'failed' && // a job throws on one node at a time
  atMs - note.atMs < SAME_EVENT_MS &&
  node !== note.node &&
  !others.includes(node);
