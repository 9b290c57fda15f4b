import type { Fault, Tenure, Timeline } from './timeline.ts';

/** How one leader followed another. */
export interface Failover {
  readonly from: Tenure;
  readonly to: Tenure;
  /** The fault that ended the old tenure, if one did. */
  readonly cause: Fault | null;
  /** When that fault began, or else when the old leader stopped. */
  readonly startMs: number;
  readonly lengthMs: number;
  /**
   * From the old leader's stop to the new one's start. A negative margin is the time for which
   * both led. Null if the times are hearsay.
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
    const isHearsay = from.isHearsay === true || to.isHearsay === true;
    const stopMs = Math.min(endOf(from), endOf(to), Math.max(timeline.toMs, to.fromMs));
    if (!isHearsay && endOf(from) > to.fromMs)
      overlaps.push({ nodes: [from.node, to.node], fromMs: to.fromMs, toMs: stopMs });
    const cause = causeOf(from, Math.min(stopMs, to.fromMs), timeline);
    const startMs = Math.min(from.troubleMs ?? cause?.fromMs ?? stopMs, to.fromMs);
    const marginMs = isHearsay ? null : to.fromMs - stopMs;
    failovers.push({ from, to, cause, startMs, lengthMs: to.fromMs - startMs, marginMs });
    if (endOf(to) >= endOf(from)) from = to;
  }
  return { failovers, overlaps };
}

/** The likeliest fault to have ended a tenure at `stopMs`: one of the leader itself comes first. */
function causeOf(tenure: Tenure, stopMs: number, { faults, leaseMs }: Timeline): Fault | null {
  if (BY_CHOICE.has(tenure.reason ?? '')) return null;
  const sinceMs = Math.max(tenure.fromMs, stopMs - DOOMED_FOR_LEASES * leaseMs);
  const recent = faults.filter(({ fromMs }) => fromMs >= sinceMs && fromMs <= stopMs);
  const own = recent.filter(({ nodes }) => nodes.includes(tenure.node));
  const stops = ({ kind, toMs }: Fault): boolean =>
    (kind === 'down' || kind === 'paused') && endOf({ toMs }) >= stopMs;
  const hinders = ({ kind }: Fault): boolean => kind === 'cut' || kind === 'slow';
  return (
    own.find(stops) ??
    own.findLast(hinders) ??
    recent.findLast((fault) => hinders(fault) || stops(fault)) ??
    own.findLast(
      ({ kind }) => kind === 'paused' || (kind === 'clock' && tenure.reason === 'suspended'),
    ) ??
    null
  );
}
