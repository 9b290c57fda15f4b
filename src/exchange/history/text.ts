import { describeDoubt } from '../../common/text/run-doubts.ts';
import { age, duration, listed } from '../../common/text/words.ts';
import type { ChangeReason, HistoryEntry } from './entries.ts';
import { throughOf } from './facts.ts';
import { distinct, firstMsOf, movesOf, spansMsOf } from './fold/join.ts';
import type { MergedNote } from './merge.ts';
import type { HistoryNote } from './note.ts';
import { ARRIVALS, isTrouble } from './trouble.ts';

/** Each fits after "which" and after "it". */
const STOPPED: Readonly<Record<ChangeReason, string>> = {
  failed: 'stopped answering',
  'no-quorum': 'could not reach a quorum',
  suspended: 'was frozen or blocked until its lease had ended',
  blocked: 'blocked its event loop for too long',
  violation: 'learned of a higher term',
  unhealthy: 'failed its health check',
  'job-failed': 'gave way because its job had failed',
  exited: 'gave way because its program had ended',
  'client-failed': 'heard no more from exec, or the other client that had the lease',
  shutdown: 'was shut down',
  cordon: 'was cordoned',
  routine: 'passed the schedule on between two runs, as a routine move',
  preempted: 'made room for a higher priority',
  handover: 'handed over',
  released: 'gave up the lease',
  unknown: 'stopped for a reason that no member knows',
};

const SKIPPED: Readonly<Record<string, string>> = {
  superseded: 'a later run was due by then, or the expression had changed',
  'too-late': 'it could not begin within maxLateMs',
  'at-most-once': 'it may have begun before, and the guarantee is at-most-once',
  'given-up': 'three attempts ended with the loss of their node',
  paused: 'the schedule was paused',
  removed: 'it may have run before the schedule was removed',
  cancelled: 'it was cancelled',
};

/** A run that began later than this after its due time names that time. */
const ON_TIME_MS = 5_000;
const OTHERS_NAMED = 3;
const NAMES_LENGTH = 40;

/** A note of a later release may have any word. */
const lookUp = <T>(table: Readonly<Record<string, T>>, word: string): T | undefined =>
  Object.hasOwn(table, word) ? table[word] : undefined;

/** The names if they are few and short, and otherwise their number. */
export const few = (names: readonly string[], plural: string): string =>
  names.length === 1 || names.join().length <= NAMES_LENGTH
    ? listed(names)
    : `${names.length} ${plural}`;

const timeOf = (time: number | Date): string => new Date(time).toISOString().replace('.000', '');

export function span(ms: number): string {
  if (ms < 60_000) return duration(ms);
  const [s, min] = [Math.floor(ms / 1_000), Math.floor(ms / 60_000)];
  if (min < 60) return `${min} min ${s % 60} s`;
  return min < 2_880 ? `${Math.floor(min / 60)} h ${min % 60} min` : age(ms);
}

export const jobsOf = (group: readonly MergedNote[]): string =>
  few(distinct(group.map(({ note }) => note.name)), 'jobs');

export function longestGapOf(group: readonly MergedNote[]): string {
  const gapsMs = group.filter(({ note }) => note.kind === 'leader').flatMap(spansMsOf);
  return gapsMs.length === 0 ? '' : `; no leader for up to ${span(Math.max(...gapsMs))}`;
}

/**
 * How long the event of an entry lasted, or the longest of its events. Empty if that is unknown.
 */
function lengthOf(told: MergedNote): string {
  const spansMs = spansMsOf(told);
  if (spansMs.length === 0) return '';
  const longest = span(Math.max(...spansMs));
  return span(Math.min(...spansMs)) === longest ? longest : `up to ${longest}`;
}

const after = (length: string): string => length && ` after ${length}`;
const aside = (text: string): string => (text === '' ? '' : ` (${text})`);
const because = (text: string): string => (text === '' ? '' : `: ${text}`);
const stopped = ({ reason, detail }: HistoryNote): string =>
  (lookUp(STOPPED, reason || 'unknown') ?? `stopped as ${reason}`) + aside(detail);

function ofRun(note: HistoryNote, length: string): string {
  const { outcome, reason, attempt, dueMs, spanMs } = note;
  const isOnTime = spanMs !== null && Math.abs(note.atMs - spanMs - dueMs) < ON_TIME_MS;
  const which = [
    ...(note.isManual ? ['manual'] : []),
    ...(attempt > 1 ? [`attempt ${attempt}`] : []),
    ...(isOnTime ? [] : [`due ${timeOf(dueMs)}`]),
  ].join(', ');
  const through = throughOf(note);
  if (through !== null)
    return `runs skipped (each due ${timeOf(dueMs)} through ${timeOf(through)}): ${lookUp(SKIPPED, reason) ?? reason}`;
  if (outcome === 'skipped')
    return `run skipped${aside(which)}: ${lookUp(SKIPPED, reason) ?? reason}${aside(note.detail)}`;
  if (outcome === 'done' && reason !== '')
    return `run ended${after(length)}${aside(which)}, but ${describeDoubt(reason)}`;
  const what = reason === 'cancelled' ? reason : outcome;
  const ofLoss = spanMs === null ? 'its leader was lost before it ended' : 'the lease was ending';
  const why = note.detail || (what === 'interrupted' ? ofLoss : '');
  return `run ${what}${after(length)}${aside(which)}${because(why)}`;
}

function ofLeader(note: HistoryNote, length: string): string {
  const { node, previous } = note;
  if (previous === '') return 'leads';
  const who = previous === node ? 'again after it' : `after ${previous}, which`;
  const gap = length && `; no leader for ${length}`;
  return `leads ${who} ${stopped(note)}${gap}`;
}

function ofMember(note: HistoryNote, length: string): string {
  switch (note.reason) {
    case 'started':
      return `started${aside(note.detail)}`;
    case 'stopped':
      return 'was shut down';
    case 'failed':
      return `failed: no answer${length && ` for ${length}`}`;
    case 'returned':
      return `answers again${after(length)}, without a restart`;
    case 'crashed':
      return 'had ended earlier, with no shutdown on record: probably a crash, a kill or a power cut';
    case 'frozen':
      return `did not run for ${length || span(0)}: the process was frozen, or its event loop blocked`;
    default:
      return note.reason;
  }
}

const exitCodeOf = ({ outcome }: HistoryNote): number | null =>
  /^\d+$/.test(outcome) ? Number(outcome) : null;

function ofExit(note: HistoryNote, length: string): string {
  if (note.outcome === '') return `program could not be started${because(note.detail)}`;
  const how = exitCodeOf(note) === null ? note.outcome : `exit code ${note.outcome}`;
  return `program ended with ${how}${after(length)}${aside(note.detail)}`;
}

const TEXTS: Readonly<Record<HistoryEntry['kind'], (note: HistoryNote, length: string) => string>> =
  {
    run: ofRun,
    leader: ofLeader,
    lost: (note) => `stopped leading: it ${stopped(note)}`,
    exit: ofExit,
    member: ofMember,
    quorum: (note, length) =>
      note.reason === 'lost'
        ? `has no quorum${because(note.detail && `no answer from ${note.detail}`)}`
        : `reaches a quorum${after(length)}`,
    contact: (note, length) =>
      note.reason === 'lost'
        ? `lost contact with ${note.detail}: it is cut off, or they are down`
        : `is in contact with the cluster again${after(length)}`,
    voters: ({ detail }) => `saw the voters change to ${detail}`,
    cordon: ({ reason, detail }) => `was ${reason}${aside(detail)}`,
    pause: ({ reason, spanMs, detail }) =>
      `${reason} the schedule${spanMs === null ? '' : ` for ${span(spanMs)}`}${aside(detail)}`,
    saved: ({ reason }) => `${reason} the saved value for an operator`,
    share: ({ detail }) => detail,
    summary: ({ detail }) => detail,
    warning: ({ reason, detail, item }, length) => {
      const who = item && `item ${JSON.stringify(item)}`;
      // The text is that of the last warning, with its own figure.
      const worst = length.startsWith('up to') ? `; the figure was ${length}` : '';
      return reason === 'job-failed'
        ? `${who || 'job'} failed: ${detail}`
        : `warned of ${reason}${aside(who)}: ${detail}${worst}`;
    },
  };

function howOften({ note, count, rowMs, hasRanges }: MergedNote): string {
  if (count <= 1 || note.kind === 'summary') return '';
  if (note.kind === 'share') return `the shares changed ${count} times in ${span(rowMs)}`;
  // Give no time span for skips, because they are noted all at once.
  return note.kind === 'run' && note.outcome === 'skipped'
    ? `${hasRanges ? 'more than ' : ''}${count - 1} more skipped before that`
    : `${count} times ${rowMs === 0 ? 'at once' : `in ${span(rowMs)}`}`;
}

/** Describes the effect that a node's event had on the jobs. */
function effectOf(told: MergedNote): string {
  const moves = movesOf(told);
  if (moves.length === 0) return '';
  const who = told.members === undefined ? 'it' : 'they';
  return ARRIVALS.includes(told.note.reason)
    ? `${who} took ${jobsOf(moves)}`
    : `${who} had led ${jobsOf(moves)}${longestGapOf(moves)}`;
}

function sentenceOf(told: MergedNote): string | null {
  const { note, others, remarks = [] } = told;
  const length = lengthOf(told);
  const text = told.text?.(length) ?? lookUp(TEXTS, note.kind)?.(note, length);
  if (text === undefined) return null;
  const who = others.length > OTHERS_NAMED ? `${others.length} more nodes` : listed(others);
  const where =
    who &&
    !told.members &&
    note.kind !== 'share' &&
    `${told.count > 1 ? 'also' : 'the same'} on ${who}`;
  return [text, howOften(told), where, effectOf(told), ...remarks].filter(Boolean).join('; ');
}

/** @returns Null for a kind of a later release. */
export function entryOf(told: MergedNote): HistoryEntry | null {
  const text = sentenceOf(told);
  if (text === null) return null;
  const { atMs, kind, node, name } = told.note;
  const entry = { at: new Date(atMs), kind, node, name: name || null, text };
  const common = { firstAt: new Date(firstMsOf(told)), isTrouble: isTrouble(told.note) };
  return Object.assign(entry, fieldsOf(told), common) as HistoryEntry;
}

function fieldsOf(told: MergedNote): object {
  const { note, count, members } = told;
  const { term, outcome, attempt, spanMs, previous } = note;
  const reason = note.reason || null;
  switch (note.kind) {
    case 'run': {
      const [due, manual] = [new Date(note.dueMs), note.isManual];
      const error = outcome === 'failed' ? note.detail : null;
      const run = { term, due, attempt, manual, outcome, reason, durationMs: spanMs, error, count };
      const through = throughOf(note);
      return through === null ? run : { ...run, through };
    }
    case 'warning':
      return {
        reason,
        item: note.item || null,
        error: reason === 'job-failed' ? note.detail : null,
        count,
      };
    case 'summary':
      return { reason, count };
    case 'leader': {
      if (previous === '') return { term, previous: null, reason: null, leaderlessMs: null };
      const gapsMs = spansMsOf(told);
      const leaderlessMs = gapsMs.length === 0 ? null : Math.max(...gapsMs);
      return { term, previous, reason: reason ?? 'unknown', leaderlessMs };
    }
    case 'lost':
      return { term, reason };
    case 'exit': {
      const exitCode = exitCodeOf(note);
      return { term, exitCode, signal: exitCode === null ? outcome || null : null };
    }
    default:
      return { reason, ...(members && { members }) };
  }
}
