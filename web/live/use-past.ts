import { useEffect, useRef, useState } from 'preact/hooks';
import { isSuccess } from '../../src/common/text/run-doubts.ts';
import type { ClusterSchedule, ClusterStatus } from '../../src/status/cluster-status.ts';
import { get } from './get.ts';
import { type Past, msOf } from './past.ts';
import { repeat } from './use-live.ts';

/* Each question goes to all members, so the page asks only when the status shows news. */

const LOOK_MS = 250;
const REST_MS = 5_000;
/** The node waits up to 20 s for a slow member. */
const TIMEOUT_MS = 30_000;
/** Another node's warning leaves no trace in the status. */
const REFRESH_MS = 60_000;
/** Recent entries are read again, because their reasons get better and clocks differ. */
const OVERLAP_MS = 300_000;
const ENTRIES_MAX = 2_000;
/** A run that fails may bring a change of leader and a warning with it. */
const ENTRIES_PER_RUN = 3;

export interface Asked {
  /** The last answer. */
  readonly past: Past | null;
  readonly hasFailed: boolean;
}

/** The history of the whole cluster. After the first answer, only its end is read again. */
export function usePast(status: ClusterStatus | null): Asked {
  const readMs = useRef(0);
  return useAnswer(status && newsOf(status), async (known) => {
    const { at } = status!;
    const sinceMs = Math.max(0, Math.min(readMs.current, at) - OVERLAP_MS);
    let past = await ask({ limit: `${ENTRIES_MAX}`, since: new Date(sinceMs).toISOString() });
    if (past === undefined) return undefined;
    const { entries, missing } = past;
    const older = known?.entries.filter((entry) => msOf(entry) < sinceMs) ?? [];
    // A member that is back may know more of any time.
    past = known?.missing.some((name) => !missing.includes(name))
      ? await ask({ limit: `${ENTRIES_MAX}` })
      : { entries: [...older, ...entries].slice(-ENTRIES_MAX), missing };
    if (past !== undefined) readMs.current = at;
    return past;
  });
}

/** The folded history. It reads the whole period, so a mere change of leader is no news. */
export function useOverview(
  { at, members, warnings }: ClusterStatus,
  query: Record<string, string>,
): Asked {
  const news = [Math.floor(at / REFRESH_MS), members.map(({ state }) => state), warnings.length];
  return useAnswer(news.join(), () => ask({ ...query, all: 'false', limit: `${ENTRIES_MAX}` }));
}

const newsOf = ({ at, verdict, members, elections, schedules, warnings }: ClusterStatus): string =>
  JSON.stringify([
    Math.floor(at / REFRESH_MS),
    verdict,
    members.map(({ name, state, cordon }) => [name, state, cordon]),
    elections.map(({ term }) => term),
    schedules.map(({ last, paused }) => [!(last && isSuccess(last)) && runKey(last), paused]),
    warnings.map(({ code }) => code),
  ]);

const runKey = (last: ClusterSchedule['last']): string =>
  [last?.due, last?.attempt, last?.outcome, last?.manual].join();

/** Entries with a schedule's last runs. They are also read again when a missing member is back. */
export function useRuns(
  { name, last }: ClusterSchedule,
  status: ClusterStatus,
  runs: number,
): Asked {
  const missed = useRef(new Set<string>());
  const alive = status.members.filter(({ state }) => state === 'alive').map((one) => one.name);
  const back = alive.filter((member) => missed.current.has(member));
  // The status does not show when a member that was only slow answers again.
  const lacksAlive = useRef(false);
  const round = useRef(0);
  if (lacksAlive.current) round.current = Math.floor(status.at / REFRESH_MS);
  return useAnswer(last && `${runKey(last)} ${back.join()} ${round.current}`, async () => {
    const past = await askRuns(name, runs);
    lacksAlive.current = past?.missing.some((member) => alive.includes(member)) === true;
    for (const member of past?.missing ?? [])
      if (!alive.includes(member)) missed.current.add(member);
    return past;
  });
}

/** Each deploy moves a schedule, so the changes of its leader can far outnumber its runs. */
async function askRuns(name: string, runs: number): Promise<Past | undefined> {
  const limit = runs * ENTRIES_PER_RUN;
  const past = await ask({ name, limit: `${limit}` });
  if (past === undefined || past.entries.length < limit) return past;
  const found = past.entries.filter(({ kind }) => kind === 'run').length;
  return found >= runs ? past : ask({ name, limit: `${ENTRIES_MAX}` });
}

/** One question at a time. More could take all of the browser's connections to the node. */
let turn: Promise<unknown> = Promise.resolve();

function ask(query: Record<string, string>): Promise<Past | undefined> {
  // The timeline and the marks need each single entry.
  const path = `history?${new URLSearchParams({ ...query, all: query['all'] ?? 'true' }).toString()}`;
  const answer = turn.then(() => get<Past>(path, TIMEOUT_MS));
  turn = answer;
  return answer;
}

/** Reads until it has an answer for these `news`. Null: there is nothing to ask yet. */
function useAnswer(
  news: string | null,
  read: (known: Past | null) => Promise<Past | undefined>,
): Asked {
  const [asked, setAsked] = useState<Asked>({ past: null, hasFailed: false });
  const latest = useRef({ news, read });
  latest.current = { news, read };
  useEffect(() => {
    let past: Past | null = null;
    let answered: string | null = null;
    let nextMs = 0;
    return repeat(LOOK_MS, async () => {
      const wanted = latest.current;
      if (wanted.news === null || wanted.news === answered || performance.now() < nextMs) return;
      const answer = await wanted.read(past);
      nextMs = performance.now() + REST_MS;
      if (answer !== undefined) [past, answered] = [answer, wanted.news];
      setAsked({ past, hasFailed: answer === undefined });
    });
  }, []);
  return asked;
}
