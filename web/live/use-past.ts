import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { isSuccess } from '../../src/common/text/run-doubts.ts';
import { isHashedItem } from '../../src/common/names/hashed-items.ts';
import type { ItemNames } from '../../src/admin/page/live-data.ts';
import type { Timeline } from '../../src/admin/page/timeline.ts';
import type { ClusterSchedule, ClusterStatus } from '../../src/api/status/cluster-status.ts';
import { get } from './get.ts';
import { type Entry, type Past, msOf } from './past.ts';
import { repeat } from './use-live.ts';

/* Each question goes to all members, so the page asks only when the status shows news. */

const LOOK_MS = 250;
const REST_MS = 5_000;
/** The node waits up to 20 s for a slow member. */
const TIMEOUT_MS = 30_000;
/** Another node's warning leaves no trace in the status. */
const REFRESH_MS = 60_000;
const WHOLE_STATUS_MS = 10_000;
/** Recent entries are read again, because their reasons get better and clocks differ. */
const OVERLAP_MS = 300_000;
const ENTRIES_MAX = 2_000;
/** A run that fails may bring a change of leader and a warning with it. */
const ENTRIES_PER_RUN = 3;

/** Their names must fit into a URL. */
const ITEMS_AT_ONCE = 50;
const NO_ITEMS: ItemNames = {};

export interface Asked<Answer = Past> {
  /** The last answer. */
  readonly past: Answer | null;
  readonly hasFailed: boolean;
}

/** The history of the whole cluster. After the first answer, only its end is read again. */
export function usePast(status: ClusterStatus | null): Asked {
  const readMs = useRef(0);
  return useAnswer<Past>(status && newsOf(status), async (known) => {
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

/** The folded history. It reads the whole period, so routine and repeats are no news. */
export function useOverview(
  { at, members, warnings }: ClusterStatus,
  recent: Past | null,
  query: Record<string, string>,
): Asked {
  const events = useMemo(() => [...new Set(recent?.entries.flatMap(eventOf))].at(-1), [recent]);
  const states = members.map(({ state }) => state);
  const news = [Math.floor(at / REFRESH_MS), states, warnings.length, events];
  return useAnswer(news.join(), () =>
    ask({ ...query, all: 'false', limit: `${ENTRIES_MAX}` }, 'ui/history'),
  );
}

/** The same text for all repeats of a failure, and none for routine. */
function eventOf(entry: Entry): string[] {
  const { kind, name, node, at } = entry;
  const reason = 'reason' in entry ? entry.reason : null;
  if (reason === 'routine' || (entry.kind === 'run' && isSuccess(entry))) return [];
  return [[kind, name, node, reason, kind === 'run' || kind === 'warning' ? '' : at].join()];
}

/** The items behind the hashed names in a timeline. Only the serving node is asked. */
export function useItemNames(status: ClusterStatus | null, timeline?: Timeline): ItemNames {
  const hashed = useMemo(
    () => timeline?.elections.filter(isHashedItem).sort() ?? [],
    [timeline?.elections],
  );
  // The node may get an item later than the others.
  const round = Math.floor((status?.at ?? 0) / REFRESH_MS);
  const news = hashed.length === 0 ? null : `${round} ${hashed.join()}`;
  const { past } = useAnswer<ItemNames>(news, async (known) => {
    const names = { ...known };
    const unknown = hashed.filter((election) => !(election in names));
    while (unknown.length > 0) {
      const query = new URLSearchParams(
        unknown.splice(0, ITEMS_AT_ONCE).map((one) => ['election', one]),
      );
      const answer = await get<ItemNames>(`ui/items?${query.toString()}`, TIMEOUT_MS);
      if (answer === undefined) return undefined;
      Object.assign(names, answer);
    }
    return names;
  });
  return past ?? NO_ITEMS;
}

/** A report that lists every election. It can be large, so it is read only while `isWanted`, and seldom. */
export function useWholeStatus({ at }: ClusterStatus, isWanted: boolean): Asked<ClusterStatus> {
  const news = isWanted ? String(Math.floor(at / WHOLE_STATUS_MS)) : null;
  return useAnswer(news, () => get<ClusterStatus>('status?limit=all', TIMEOUT_MS));
}

const newsOf = ({ at, verdict, members, elections, schedules, warnings }: ClusterStatus): string =>
  JSON.stringify([
    Math.floor(at / REFRESH_MS),
    verdict,
    members.map(({ name, state, cordon, leads }) => [name, state, cordon, leads]),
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

function ask(query: Record<string, string>, view = 'history'): Promise<Past | undefined> {
  // The timeline and the marks need each single entry.
  const path = `${view}?${new URLSearchParams({ ...query, all: query['all'] ?? 'true' }).toString()}`;
  const answer = turn.then(() => get<Past>(path, TIMEOUT_MS));
  turn = answer;
  return answer;
}

/** Reads until it has an answer for these `news`. Null: there is nothing to ask yet. */
function useAnswer<Answer>(
  news: string | null,
  read: (known: Answer | null) => Promise<Answer | undefined>,
): Asked<Answer> {
  const [asked, setAsked] = useState<Asked<Answer>>({ past: null, hasFailed: false });
  const latest = useRef({ news, read });
  latest.current = { news, read };
  useEffect(() => {
    let past: Answer | null = null;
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
