import { ms } from '../../common/clocks.ts';
import { BellwetherError } from '../../common/errors.ts';
import type { History, HistoryOptions, RunEntry } from '../../exchange/history/entries.ts';
import { END_OF_TIME } from '../../exchange/history/note.ts';
import { SHORT } from '../../exchange/history/select.ts';
import { surveySchedules } from '../jobs/schedule/schedule-record.ts';
import type { NodeBackend } from '../../node/backend.ts';
import * as is from '../../node/options/arguments.ts';
import { optionsError, strictly } from '../../node/options/election-options.ts';
import type { ClusterSchedule } from './cluster-status.ts';
import { SINCE_RULE, UNTIL_RULE, typedTimeMs } from './typed-time.ts';

export const HISTORY_LIMIT = 100;
/** A longer answer would block the event loop while it is merged, or copied between threads. */
export const HISTORY_LIMIT_MAX = 2_000;

/** The voters have a copy of each failure, so `status` need not ask a large cluster. */
const STATUS_MEMBERS = 16;
const STATUS_RUNS = 3;

/** @returns Unix milliseconds; null if it is no time. */
function timeMsOf(time: unknown, nowMs: number): number | null {
  if (typeof time === 'string') return typedTimeMs(time, nowMs);
  const isTime = typeof time === 'number' || is.isDate(time);
  return isTime && !Number.isNaN(new Date(Number(time)).getTime()) ? Number(time) : null;
}

/** Implements `ClusterNode.history`. @param opensLines See `Question`. */
export async function historyOf(
  backend: NodeBackend,
  given?: HistoryOptions,
  opensLines = false,
): Promise<History> {
  const nowMs = backend.runtime.now().wallMs;
  const options = strictly.options<HistoryOptions>('history', given, {
    name: is.name,
    since: is.rule(
      (since) =>
        (timeMsOf(since, nowMs) ?? Infinity) <= (typeof since === 'string' ? nowMs : END_OF_TIME),
      SINCE_RULE,
    ),
    until: is.rule((until) => timeMsOf(until, nowMs) !== null, UNTIL_RULE),
    node: is.name,
    trouble: is.flag,
    all: is.flag,
    limit: is.rule<number>(
      (limit) => limit === Infinity || (Number.isInteger(limit) && limit >= 1),
      'must be a whole number from 1',
    ),
    signal: is.signal,
  });
  if (backend.isClosed) throw new BellwetherError('ERR_CLOSED', 'the node is closed');
  const { name = '', since = 0, until = END_OF_TIME, node, limit, signal } = options;
  // A program that sets a limit expects the newest entries, each by itself.
  const { all = limit !== undefined } = options;
  // A report must not lose a job's failure to the routine, or the failures of others, after it.
  const isOfPeriod = options.since !== undefined && (limit ?? 0) > SHORT;
  const isReport = options.all === undefined && (isOfPeriod || options.trouble === true);
  const wholeMsOf = (time: unknown): number => Math.max(0, Math.floor(timeMsOf(time, nowMs)!));
  const question = {
    name,
    node,
    sinceMs: wholeMsOf(since),
    untilMs: wholeMsOf(until),
    isTroubleOnly: options.trouble === true,
    isFolded: !all,
    foldsOnlyToFit: options.all === undefined,
    opensLines,
    limit: Math.min(limit ?? HISTORY_LIMIT, HISTORY_LIMIT_MAX),
    // `{ name, limit: 1 }` asks what a job did last, and an old failure would be a wrong answer.
    prefersTrouble: (!all || isReport) && (name === '' || limit === undefined),
  };
  if (question.untilMs < question.sinceMs) throw optionsError('until must not be before since');
  const { isKnown, ...history } = await backend.askHistory(question, signal);
  const nodes = [...backend.members().map((member) => member.name), ...history.missing];
  if (node !== undefined && history.entries.length === 0 && !nodes.includes(node))
    throw optionsError(
      `no member is called '${node}'${is.didYouMean(node, nodes)}, and no entry was found for it`,
    );
  if (isKnown || history.missing.length > 0) return history;
  if ((await backend.askForJob(name)).rows.length > 0) return history;
  const { elections } = await surveySchedules(backend);
  const families = new Set([...elections.keys()].map((one) => one.replace(/[/#].*/, '')));
  const jobs = [...families].filter((one) => one !== name);
  throw optionsError(
    `no member has an election, a schedule or a distribution '${name}'${is.didYouMean(name, jobs)}; locks have no history, and items are in that of their distribution`,
  );
}

/** The entry of a schedule's last run, if the members can tell within a renewal time. */
export async function lastRunOf(
  backend: NodeBackend,
  { name, last }: ClusterSchedule,
): Promise<RunEntry | undefined> {
  const withinMs = ms(backend.settings.election.renewUs);
  const ask = async (members: number): Promise<RunEntry | undefined> => {
    const inquiry = { name, only: 'run', sinceMs: 0, limit: STATUS_RUNS } as const;
    const { entries } = await backend.askHistory({ ...inquiry, members, withinMs }, undefined);
    return (entries as readonly RunEntry[]).findLast(
      ({ due, attempt, outcome }) =>
        due.getTime() === last?.due && attempt === last.attempt && outcome === last.outcome,
    );
  };
  // An open page asks every two seconds. Only a manual run can be mistaken for an earlier one.
  return (last?.manual === true ? undefined : await ask(0)) ?? ask(STATUS_MEMBERS);
}
