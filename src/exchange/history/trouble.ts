import type { HistoryNote } from './note.ts';

const UNPLANNED = new Set([
  'failed',
  'no-quorum',
  'suspended',
  'blocked',
  'violation',
  'unhealthy',
  'job-failed',
  'client-failed',
]);

/** The events with which a node begins to take jobs. */
export const ARRIVALS: readonly string[] = ['started', 'returned', 'uncordoned'];

export const isMove = ({ kind }: HistoryNote): boolean => kind === 'leader' || kind === 'lost';

/**
 * Whether the note is of a successful run. A run that is `done` but has a reason was cut short, and
 * may not have done its work.
 */
export const isSuccess = ({ kind, outcome, reason }: HistoryNote): boolean =>
  kind === 'run' && outcome === 'done' && reason === '';

/** Whether something went wrong. What an operator has asked for is routine. */
export function isTrouble(note: HistoryNote): boolean {
  const { reason, outcome } = note;
  switch (note.kind) {
    case 'run':
      return outcome === 'skipped'
        ? reason !== 'paused' && reason !== 'cancelled'
        : !isSuccess(note);
    case 'exit':
      return reason === 'asked' ? outcome === 'SIGKILL' : reason !== '' || outcome !== '0';
    case 'member':
      return reason === 'failed' || reason === 'crashed' || reason === 'frozen';
    case 'quorum':
    case 'contact':
      return reason === 'lost';
    case 'warning':
      return true;
    default:
      return isMove(note) && UNPLANNED.has(reason);
  }
}

/** Trouble that a job or an item has had itself, as opposed to a move or a node's trouble. */
export const isJobTrouble = (note: HistoryNote): boolean =>
  note.name !== '' && !isMove(note) && isTrouble(note);

/** Whether the note is routine of a kind that grows with the number of jobs. */
export const isBulk = (note: HistoryNote): boolean =>
  isSuccess(note) || note.kind === 'share' || (isMove(note) && !isTrouble(note));
