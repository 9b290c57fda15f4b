import { group } from 'd3-array';
import { isSuccess } from '../../src/common/text/run-doubts.ts';
import type { HistoryEntry } from '../../src/exchange/history/entries.ts';
import type { Parts } from '../../src/exchange/history/parts.ts';
import type { Fault, TimelineEvent, Tenure, Timeline } from '../../src/admin/page/timeline.ts';

type AsJson<T> = { readonly [K in keyof T]: T[K] extends Date ? string : T[K] };
/** Only a folded entry of `GET /ui/history` has `parts`. */
export type Entry = AsJson<HistoryEntry> & { readonly parts?: Parts<Entry> };
export type EntryOf<Kind> = Extract<Entry, { kind: Kind }>;

/** The answer to `GET /history`. */
export interface Past {
  readonly entries: readonly Entry[];
  readonly missing: readonly string[];
  readonly isCut?: boolean;
  readonly gapsUntil?: string | null;
}

export const msOf = ({ at }: Entry): number => Date.parse(at);

/** A member stops answering or leaves, or else it is back. */
interface Presence {
  readonly node: string;
  readonly atMs: number;
  readonly down: 'failed' | 'shutdown' | null;
}

/**
 * Adds the cluster's history to what one agent has seen. The agent alone knows the present, its
 * beliefs, and the leaders of items and locks.
 */
export function withPast(seen: Timeline, entries: readonly Entry[]): Timeline {
  const presences = entries.flatMap(presenceOf);
  const told = group(
    entries.filter((entry) => 'term' in entry),
    ({ name }) => name,
  );
  const own = group(seen.tenures, ({ election }) => election);
  const elections = [...new Set([...seen.elections, ...told.keys()])];
  const tenures = elections.flatMap((name) => {
    const [ofAgent = [], ofMembers] = [own.get(name), told.get(name)];
    return ofMembers ? inOrder(tenuresOf(ofAgent, ofMembers, presences), seen.toMs) : ofAgent;
  });
  return {
    ...seen,
    fromMs: Math.min(seen.fromMs, ...entries.map(msOf)),
    elections,
    tenures: tenures.sort((a, b) => a.fromMs - b.fromMs),
    faults: [...outagesBefore(seen, presences), ...seen.faults],
    notes: entries.flatMap(noteOf).sort((a, b) => a.atMs - b.atMs),
  };
}

function presenceOf(entry: Entry): Presence[] {
  if (entry.kind !== 'member' || entry.reason === 'frozen') return [];
  const { node, reason } = entry;
  const down = reason === 'stopped' ? 'shutdown' : reason === 'failed' ? reason : null;
  return [{ node, atMs: msOf(entry), down }];
}

/** The agent's own record of a member takes over when it first sees that member. */
function outagesBefore(
  { fromMs, nodes, sightings }: Timeline,
  presences: readonly Presence[],
): Fault[] {
  // It may never have met a voter that was down at its start.
  const metMs = new Map<string | null, number | null>(nodes.map(({ name }) => [name, null]));
  for (const [atMs, , member] of sightings.toReversed()) metMs.set(member, Math.max(atMs, fromMs));
  const earlier = presences.filter(({ atMs }) => atMs < fromMs);
  return earlier.flatMap(({ node, atMs, down }, i): Fault[] => {
    if (down === null) return [];
    const untilMs = metMs.has(node) ? (metMs.get(node) ?? null) : fromMs;
    const toMs = earlier.find((next, j) => j > i && next.node === node)?.atMs ?? untilMs;
    const text = `${node} ${down === 'failed' ? 'does not answer' : 'has left'}`;
    return [{ kind: 'down', nodes: [node], text, fromMs: atMs, toMs }];
  });
}

/** Successes have their marks, and would bury the other events. */
function noteOf(entry: Entry): TimelineEvent[] {
  if (entry.kind === 'run' && isSuccess(entry)) return [];
  const { name, node, text } = entry;
  return [{ atMs: msOf(entry), text: `${name === null ? '' : `${name} · `}${node} · ${text}` }];
}

type OfTenure = Extract<Entry, { term: number }>;

/** The tenures of one election, by term. A successor knows best how the one before it ended. */
function tenuresOf(
  own: readonly Tenure[],
  entries: readonly OfTenure[],
  presences: readonly Presence[],
): Tenure[] {
  const seen = group(own, ({ term }) => term);
  const told = group(entries, ({ term }) => term);
  const tenures: Tenure[] = [];
  for (const term of [...new Set([...seen.keys(), ...told.keys()])].sort((a, b) => a - b)) {
    const tenure = tenureOf(seen.get(term) ?? [], told.get(term) ?? [], presences);
    const start = told.get(term)?.find((entry) => entry.kind === 'leader');
    if (start !== undefined && start.previous !== null) {
      const { name: election, previous: node, reason, leaderlessMs } = start;
      const toMs = tenure.fromMs - (leaderlessMs ?? 0);
      const forgotten = { election, node, term: 0, fromMs: toMs, toMs, isSecondHand: true };
      tenures.push({
        ...(tenures.at(-1)?.node === node ? tenures.pop()! : forgotten),
        ...(reason !== null && reason !== 'unknown' && { reason }),
        ...(leaderlessMs !== null && { toMs, troubleMs: toMs, isGapKnown: true }),
      });
    }
    tenures.push(tenure);
  }
  return tenures;
}

/** One term. Without word of its end, it lasts only as long as there are signs of it. */
function tenureOf(
  seen: readonly Tenure[],
  told: readonly OfTenure[],
  presences: readonly Presence[],
): Tenure {
  const fromMs = Math.min(seen[0]?.fromMs ?? Infinity, ...told.map(msOf));
  const hasStart = told.some(({ kind }) => kind === 'leader');
  const lost = told.find((entry) => entry.kind === 'lost');
  const known = {
    fromMs,
    mayBeOlder: !hasStart && (seen.length === 0 || seen[0]!.mayBeOlder === true),
    ...(lost && { reason: lost.reason }),
  };
  if (seen.length > 0) return { ...seen.at(-1)!, ...known };
  const { name: election, node, term } = told[0]!;
  const next = presences.find((one) => one.node === node && one.atMs > fromMs);
  const end =
    lost === undefined && next?.down
      ? { toMs: next.atMs, reason: next.down }
      : { toMs: msOf(told.at(-1)!) };
  // Nobody has measured the time until the next leader, so the change gets no length.
  return { election, node, term, isSecondHand: true, troubleMs: Infinity, ...end, ...known };
}

/** The members' clocks differ, which must not look like two leaders at once. */
function inOrder(byTerm: readonly Tenure[], nowMs: number): Tenure[] {
  const latestFirst: Tenure[] = [];
  for (const tenure of byTerm.toReversed()) {
    const nextMs = latestFirst.at(-1)?.fromMs;
    const fromMs = Math.min(tenure.fromMs, nextMs ?? nowMs);
    const endMs = tenure.toMs ?? nextMs;
    const toMs = endMs === undefined ? null : Math.min(Math.max(fromMs, endMs), nextMs ?? nowMs);
    latestFirst.push({ ...tenure, fromMs, toMs });
  }
  return latestFirst.reverse();
}
