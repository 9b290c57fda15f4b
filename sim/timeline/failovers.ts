import type { Fault, Tenure, Timeline } from '../../src/admin/page/timeline.ts';

/** How one leader followed another. */
export interface Failover {
  readonly from: Tenure;
  readonly to: Tenure;
  /** The fault that ended the old tenure, if one did. */
  readonly cause: Fault | null;
  /** That fault, and those that struck with it and may have had a part in it. */
  readonly causes: readonly Fault[];
  /** When that fault began, or else when the old leader was told to stop. */
  readonly startMs: number;
  readonly lengthMs: number;
  /**
   * From the old leader's stop to the new one's start. A negative margin is the time for which
   * both led. Null if the times are second-hand.
   */
  readonly marginMs: number | null;
}

/** A time in which two nodes led one election. */
export interface Overlap {
  readonly nodes: readonly [string, string];
  readonly fromMs: number;
  readonly toMs: number;
}

/** One election of a timeline. */
export interface History {
  readonly election: string;
  readonly tenures: readonly Tenure[];
  readonly failovers: readonly Failover[];
  readonly overlaps: readonly Overlap[];
}

/** The reasons for which a leader stops by choice. No fault is their cause. */
const BY_CHOICE = new Set(['released', 'handover', 'preempted', 'unhealthy', 'shutdown']);
/** A leader may still renew its lease for a moment after a fault, with answers on their way. */
const DOOMED_FOR_LEASES = 1.25;
/** A node that waits for a lock has it within so many leases of the last holder's end. */
const LOCK_WANTED_LEASES = 3;

export const endOf = ({ toMs }: { readonly toMs: number | null }): number => toMs ?? Infinity;

/** The history of every election, in the order of `timeline.elections`. */
export function historiesOf(timeline: Timeline): History[] {
  const byName = new Map(timeline.elections.map((name) => [name, [] as Tenure[]]));
  for (const tenure of timeline.tenures) byName.get(tenure.election)?.push(tenure);
  return [...byName].map(([election, tenures]) =>
    timeline.perPartition?.includes(election) === true
      ? { election, tenures, failovers: [], overlaps: [] }
      : { election, tenures, ...successionOf(tenures, timeline) },
  );
}

function successionOf(
  tenures: readonly Tenure[],
  timeline: Timeline,
): Pick<History, 'failovers' | 'overlaps'> {
  const failovers: Failover[] = [];
  const overlaps: Overlap[] = [];
  /** The tenure that ends last among those that have begun. */
  let from = tenures[0]!;
  for (const to of tenures.slice(1)) {
    const isSecondHand = from.isSecondHand === true || to.isSecondHand === true;
    const stopMs = Math.min(endOf(from), endOf(to), Math.max(timeline.toMs, to.fromMs));
    if (!isSecondHand && endOf(from) > to.fromMs)
      overlaps.push({ nodes: [from.node, to.node], fromMs: to.fromMs, toMs: stopMs });
    const causes = causesOf(from, Math.min(stopMs, to.fromMs), timeline);
    const [cause = null] = causes;
    const troubleMs = Math.min(cause?.fromMs ?? stopMs, from.toldMs ?? stopMs);
    const startMs = Math.min(from.troubleMs ?? troubleMs, to.fromMs);
    const marginMs = isSecondHand ? null : to.fromMs - stopMs;
    // A lock that was given back, or that nobody wanted, has not failed over.
    const isIdle = cause === null || to.fromMs - stopMs > LOCK_WANTED_LEASES * timeline.leaseMs;
    if (to.isResumed !== true && (!isIdle || timeline.locks?.includes(from.election) !== true))
      failovers.push({ from, to, cause, causes, startMs, lengthMs: to.fromMs - startMs, marginMs });
    if (endOf(to) >= endOf(from)) from = to;
  }
  return { failovers, overlaps };
}

/** The faults that may have ended a tenure at `stopMs`, the likeliest first: one of the leader. */
function causesOf(tenure: Tenure, stopMs: number, { faults, leaseMs }: Timeline): Fault[] {
  if (BY_CHOICE.has(tenure.reason ?? '')) return [];
  const sinceMs = Math.max(tenure.fromMs, stopMs - DOOMED_FOR_LEASES * leaseMs);
  const isOwn = ({ nodes }: Fault): boolean => nodes.includes(tenure.node);
  const stops = ({ kind, toMs }: Fault): boolean =>
    (kind === 'down' || kind === 'paused') && endOf({ toMs }) >= stopMs;
  const during = faults.filter(({ fromMs }) => fromMs >= tenure.fromMs && fromMs <= stopMs);
  // With `maxBlockMs`, a lease outlasts the start of a block by more than its own length.
  const ownStop = during.find((fault) => isOwn(fault) && stops(fault));
  if (ownStop !== undefined) return [ownStop];
  const recent = during.filter(({ fromMs }) => fromMs >= sinceMs);
  const own = recent.filter(isOwn);
  const hinders = ({ kind }: Fault): boolean => ['cut', 'degraded', 'slow'].includes(kind);
  const suspects = recent.filter((fault) => hinders(fault) || stops(fault));
  const likeliest =
    own.findLast(hinders) ??
    suspects.at(-1) ??
    own.findLast(
      ({ kind }) => kind === 'paused' || (kind === 'clock' && tenure.reason === 'suspended'),
    );
  if (likeliest === undefined) return [];
  const isWith = (fault: Fault): boolean => fault !== likeliest && endOf(fault) >= likeliest.fromMs;
  return [likeliest, ...suspects.filter(isWith)];
}

/** All failovers of a timeline. */
export const failoversOf = (timeline: Timeline): Failover[] =>
  historiesOf(timeline).flatMap(({ failovers }) => failovers);

export const longestMsOf = (failovers: readonly Failover[]): number =>
  failovers.reduce((most, { lengthMs }) => Math.max(most, lengthMs), 0);

type Span = Pick<Overlap, 'fromMs' | 'toMs'>;

/** For how long at least `count` of the spans went on at once. */
export function coveredMs(spans: readonly Span[], count: number): number {
  const edges = spans.flatMap(({ fromMs, toMs }) => [
    { atMs: fromMs, by: 1 },
    { atMs: toMs, by: -1 },
  ]);
  let [open, sinceMs, totalMs] = [0, 0, 0];
  for (const { atMs, by } of edges.sort((a, b) => a.atMs - b.atMs)) {
    if (open >= count) totalMs += atMs - sinceMs;
    open += by;
    sinceMs = atMs;
  }
  return totalMs;
}

/** For how long some election had more than one leader; null if none ever had. */
export function twoLeadersMsOf(timeline: Timeline): number | null {
  const overlaps = historiesOf(timeline).flatMap((history) => history.overlaps);
  return overlaps.length === 0 ? null : coveredMs(overlaps, 1);
}

/** A timeline as it was just before `toMs`. */
export function timelineUntil(timeline: Timeline, toMs: number): Timeline {
  const spans = <T extends Tenure | Fault>(list: readonly T[]): T[] =>
    list
      .filter(({ fromMs }) => fromMs < toMs)
      .map((span) => (endOf(span) < toMs ? span : { ...span, toMs: null }));
  const withoutLaterEnd = (tenure: Tenure): Tenure => {
    if (tenure.toMs !== null || (tenure.toldMs ?? Infinity) < toMs) return tenure;
    const { reason: _reason, toldMs: _toldMs, ...open } = tenure;
    return open;
  };
  return {
    ...timeline,
    toMs,
    tenures: spans(timeline.tenures).map(withoutLaterEnd),
    faults: spans(timeline.faults),
    sightings: timeline.sightings.filter(([atMs]) => atMs < toMs),
    beliefs: timeline.beliefs.filter(([atMs]) => atMs < toMs),
    notes: timeline.notes.filter(({ atMs }) => atMs < toMs),
  };
}
