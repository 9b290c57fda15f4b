import { shortText } from '../../common/text/short-text.ts';
import { formatWarning, warningKind } from '../../common/warnings/warnings.ts';
import { isName } from '../../common/wire/read-fields.ts';
import type { RunEvent } from '../../common/run-event.ts';
import { END_OF_TIME, type Facts, type HistoryNote } from './note.ts';

/** The prefix in `detail` before the end of a range of skips. Notes store that end nowhere else. */
const THROUGH = 'so was each through ';

export function throughOf({ outcome, detail }: HistoryNote): Date | null {
  if (outcome !== 'skipped' || !detail.startsWith(THROUGH)) return null;
  const through = new Date(detail.slice(THROUGH.length));
  return Number.isNaN(through.getTime()) ? null : through;
}

export function factsOfRun(run: RunEvent): Facts {
  return {
    kind: 'run',
    name: run.election,
    term: run.term,
    reason: run.reason ?? '',
    detail: run.error ?? (run.through ? THROUGH + run.through.toISOString() : ''),
    spanMs: run.durationMs,
    outcome: run.outcome,
    dueMs: run.due.getTime(),
    attempt: run.attempt,
    isManual: run.manual,
  };
}

const nameOf = (value: unknown): string => (isName(value) ? value : '');

interface Warning {
  readonly code: string;
  readonly details: Readonly<Record<string, string | number | boolean>>;
}

/** @returns Null if another note says the same, or the warning is about the set-up. */
export function factsOfWarning({ code: reason, details }: Warning): Facts | null {
  if (warningKind(reason)?.inHistory === false || (reason === 'job-failed' && 'due' in details))
    return null;
  if (reason === 'doubtful-argument' || warningKind(reason)?.lasts === 'until-restart') return null;
  // Any stranger can cause a warning about a datagram, and must not make this node write.
  if ('from' in details) return null;
  const { election, distribution = election, peer, member = peer } = details;
  const facts = { kind: 'warning', name: nameOf(distribution), reason } as const;
  if (reason === 'job-failed')
    return { ...facts, outcome: 'failed', detail: shortText(String(details['message'])) };
  const figureMs = Math.round(Math.abs(Number(details[warningKind(reason)?.figure ?? ''])));
  const detail = shortText(formatWarning(reason, details));
  return {
    ...facts,
    outcome: nameOf(member),
    detail,
    spanMs: figureMs <= END_OF_TIME ? figureMs : null,
  };
}
