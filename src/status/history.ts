import { ms } from '../common/clocks.ts';
import { parseDurationUs } from '../common/text/duration.ts';
import { BellwetherError } from '../common/errors.ts';
import type { History, HistoryOptions, RunEntry } from '../history/entries.ts';
import { surveySchedules } from '../jobs/schedule/schedule-record.ts';
import { parseDue } from '../jobs/schedule/due-text.ts';
import type { NodePort } from '../node/port.ts';
import * as is from '../options/arguments.ts';
import { optionsError, strictly } from '../options/election-options.ts';
import type { ClusterSchedule } from './cluster-status.ts';

export const HISTORY_LIMIT = 100;
/** A longer answer would block the event loop while it is merged, or copied between threads. */
export const HISTORY_LIMIT_MAX = 2_000;
export const SINCE_RULE =
  'must be how long ago, such as 90min, 12h or 2d, or a past time with its zone, such as 2026-03-02T23:30Z';

/** The voters have a copy of each failure, so `status` need not ask a large cluster. */
const STATUS_MEMBERS = 16;
const STATUS_RUNS = 3;

/** @returns Unix milliseconds; null if it is no time. */
export function sinceMsOf(since: unknown, nowMs: number): number | null {
  if (typeof since !== 'string') {
    const isTime = typeof since === 'number' || is.isDate(since);
    return isTime && !Number.isNaN(new Date(Number(since)).getTime()) ? Number(since) : null;
  }
  const agoUs = parseDurationUs(since.trim());
  const sinceMs = agoUs === null ? parseDue(since)?.getTime() : nowMs - ms(agoUs);
  return sinceMs !== undefined && sinceMs <= nowMs ? sinceMs : null;
}

/** Implements `ClusterNode.history`. */
export async function historyOf(port: NodePort, given?: HistoryOptions): Promise<History> {
  const nowMs = port.runtime.now().wallMs;
  const options = strictly.options<HistoryOptions>('history', given, {
    name: is.name,
    since: is.rule((since) => sinceMsOf(since, nowMs) !== null, SINCE_RULE),
    limit: is.rule<number>(
      (limit) => limit === Infinity || (Number.isInteger(limit) && limit >= 1),
      'must be a whole number from 1',
    ),
    signal: is.signal,
  });
  if (port.isClosed) throw new BellwetherError('ERR_CLOSED', 'the node is closed');
  const { name = '', since = 0, signal } = options;
  const sinceMs = Math.max(0, Math.floor(sinceMsOf(since, nowMs)!));
  const limit = Math.min(options.limit ?? HISTORY_LIMIT, HISTORY_LIMIT_MAX);
  const { entries, missing, isKnown } = await port.askHistory({ name, sinceMs, limit }, signal);
  if (isKnown || missing.length > 0) return { entries, missing };
  if ((await port.askForJob(name)).rows.length > 0) return { entries, missing };
  const { elections } = await surveySchedules(port);
  const families = new Set([...elections.keys()].map((one) => one.replace(/[/#].*/, '')));
  const jobs = [...families].filter((one) => one !== name);
  throw optionsError(
    `no member has an election, a schedule or a distribution '${name}'${is.didYouMean(name, jobs)}; locks and single items have no history`,
  );
}

/** The entry of a schedule's last run, if the members can tell within a renewal time. */
export async function lastRunOf(
  port: NodePort,
  { name, last }: ClusterSchedule,
): Promise<RunEntry | undefined> {
  const withinMs = ms(port.settings.election.renewUs);
  const ask = async (members: number): Promise<RunEntry | undefined> => {
    const inquiry = { name, only: 'run', sinceMs: 0, limit: STATUS_RUNS } as const;
    const { entries } = await port.askHistory({ ...inquiry, members, withinMs }, undefined);
    return (entries as readonly RunEntry[]).findLast(
      ({ due, attempt, outcome }) =>
        due.getTime() === last?.due && attempt === last.attempt && outcome === last.outcome,
    );
  };
  // An open page asks every two seconds. Only a manual run can be mistaken for an earlier one.
  return (last?.manual === true ? undefined : await ask(0)) ?? ask(STATUS_MEMBERS);
}
