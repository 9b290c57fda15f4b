import type { ClusterSchedule, ClusterStatus } from '../../src/api/status/cluster-status.ts';
import type { History, RunEntry } from '../../src/exchange/history/entries.ts';
import { type TimerSource, pause } from '../../src/node/waiting.ts';

const LOOK_MIN_MS = 200;
const LOOK_MAX_MS = 5_000;
/** While a schedule moves, no node may list it. A run that is not found for this long is lost. */
const UNKNOWN_MS = 60_000;
/**
 * How many runs are read from the history. That is more than a schedule that is due each second has
 * between two polls.
 */
export const RUNS_READ = 100;

/** The sources that `awaitRun` polls. Each resolves with null if it gets no answer. */
export interface RunSources extends TimerSource {
  status(): Promise<Pick<ClusterStatus, 'schedules' | 'isComplete'> | null>;
  history(): Promise<Pick<History, 'entries'> | null>;
}

export type RunEnding = Pick<RunEntry, 'outcome'> &
  Partial<Pick<RunEntry, 'reason' | 'error' | 'node'>>;

const isPending = ({ requested, running, retry }: ClusterSchedule, dueMs: number): boolean =>
  requested?.includes(dueMs) === true || running?.due === dueMs || retry?.due === dueMs;

/**
 * Waits for the last attempt of a run that was asked for, on whichever machines it runs.
 *
 * @returns Null if nobody knows what has become of it.
 */
export async function awaitRun(
  sources: RunSources,
  name: string,
  dueMs: number,
): Promise<RunEnding | null> {
  let [waitedMs, unknownMs] = [0, 0];
  for (;;) {
    const status = await sources.status();
    const schedule = status?.schedules.find((one) => one.name === name);
    // An incomplete status is no reason to give up: the request stays stored while there is no
    // quorum.
    const goesOn = status?.isComplete === false || (schedule && isPending(schedule, dueMs));
    // A run moves from the controls to the record, and a single poll may miss it in both. So it
    // counts as ended only from the second poll on.
    const ending = !goesOn && unknownMs > 0 ? await endingOf(sources, schedule, dueMs) : null;
    if (ending !== null || unknownMs >= UNKNOWN_MS) return ending;
    const forMs = Math.min(
      LOOK_MAX_MS,
      Math.max(LOOK_MIN_MS, (goesOn ? waitedMs : unknownMs) / 10),
    );
    [waitedMs, unknownMs] = [waitedMs + forMs, goesOn ? 0 : unknownMs + forMs];
    await pause(sources, forMs);
  }
}

/**
 * Looks for the outcome in both the record and the history. The record has only the last run, and
 * the history may have been lost with its machine.
 */
async function endingOf(
  sources: RunSources,
  schedule: ClusterSchedule | undefined,
  dueMs: number,
): Promise<RunEnding | null> {
  const entry = (await sources.history())?.entries.findLast(
    (one): one is RunEntry => one.kind === 'run' && new Date(one.due).getTime() === dueMs,
  );
  const last = schedule?.last?.due === dueMs ? schedule.last : null;
  const ending: RunEnding | null =
    last === null || last.outcome === entry?.outcome ? (entry ?? null) : last;
  const isRepeated = ending?.outcome === 'interrupted' && ending.reason !== 'cancelled';
  return isRepeated && last === null ? null : ending;
}

export function endingText(name: string, ending: RunEnding | null): string {
  const run = `the run of '${name}'`;
  if (ending === null) return `nobody knows what has become of ${run}; see \`bellwether status\``;
  const { outcome, reason, error, node } = ending;
  const where = node === undefined || outcome === 'skipped' ? '' : ` on ${node}`;
  const why = error ?? reason;
  const verb = { done: 'is done', failed: 'has failed' }[outcome as string] ?? `was ${outcome}`;
  return `${run} ${verb}${where}${why ? `: ${why}` : ''}`;
}
