import { group } from 'd3-array';
import { type History, endOf } from '../../sim/timeline/failovers.ts';
import type { Fault, Tenure, Timeline } from '../../src/admin/page/timeline.ts';
import { duration } from '../../src/common/text/words.ts';
import { namesText } from '../../sim/timeline/words.ts';
import type { MemberState } from '../../src/common/member.ts';
import type { NoLeaderReason } from '../../src/election/host.ts';
import { compareNames } from '../shell/text.ts';
import { endingText } from './format.ts';

/** What one running node knows. */
export interface View {
  readonly members: Map<string, MemberState>;
  leader: string | null;
  reason: NoLeaderReason | null;
}

/** A cluster and one of its elections at one moment. */
export interface Moment {
  readonly atMs: number;
  readonly leaders: readonly Tenure[];
  readonly faults: readonly Fault[];
  /** By observer. Nodes that are down, or of which the source knows nothing, are missing. */
  readonly views: ReadonlyMap<string, View>;
}

export function momentAt(timeline: Timeline, history: History, atMs: number): Moment {
  const views = new Map<string, View>();
  const endedMs = new Map<string, number>();
  for (const [seenMs, observer, member, state] of timeline.sightings) {
    if (seenMs > atMs) break;
    if (member === null) {
      views.delete(observer);
      endedMs.set(observer, seenMs);
      continue;
    }
    const { members } = views.getOrInsert(observer, {
      members: new Map(),
      leader: null,
      reason: null,
    });
    if (state === null) members.delete(member);
    else members.set(member, state);
  }
  for (const [heldMs, observer, election, leader, reason] of timeline.beliefs) {
    if (heldMs > atMs) break;
    if (election !== history.election || heldMs < (endedMs.get(observer) ?? -Infinity)) continue;
    const view = views.get(observer);
    if (view !== undefined) Object.assign(view, { leader, reason });
  }
  const lasts = (span: Tenure | Fault): boolean => span.fromMs <= atMs && atMs < endOf(span);
  return {
    atMs,
    leaders: history.tenures.filter(lasts),
    faults: timeline.faults.filter(lasts),
    views,
  };
}

/** A time in which the agent of a timeline did not know who led. */
export interface Blind {
  readonly fromMs: number;
  toMs: number | null;
  /** It did not follow the election yet, or it could not ask the voters. */
  readonly why: 'not-followed' | 'no-quorum';
}

/** That an agent knows of no leader does not mean that there is none. */
export function blindSpans(timeline: Timeline, { election, tenures }: History): Blind[] {
  if (timeline.seenBy === undefined) return [];
  const spans: Blind[] = [{ fromMs: timeline.fromMs, toMs: null, why: 'not-followed' }];
  const recorded = new Set(tenures.map(({ node }) => node));
  for (const [atMs, , name, leader, reason] of timeline.beliefs) {
    if (name !== election) continue;
    // An agent with very many leases does not record them all.
    const isKnown =
      leader === null ? reason !== null && reason !== 'unknown' : recorded.has(leader);
    const why = reason === 'no-quorum' ? reason : isKnown ? null : 'not-followed';
    const open = spans.at(-1)!.toMs === null ? spans.at(-1) : undefined;
    if (open?.why === why) continue;
    if (open !== undefined) open.toMs = atMs;
    if (why !== null) spans.push({ fromMs: atMs, toMs: null, why });
  }
  return spans.flatMap((span) => outside(tenures, span));
}

/** The parts of a span that the history has not filled. */
function outside(tenures: readonly Tenure[], span: Blind): Blind[] {
  const parts: Blind[] = [];
  let { fromMs } = span;
  for (const [i, tenure] of tenures.entries()) {
    if (tenure.fromMs >= endOf(span)) break;
    parts.push({ ...span, fromMs, toMs: tenure.fromMs });
    fromMs = Math.max(fromMs, tenure.isGapKnown === true ? tenures[i + 1]!.fromMs : endOf(tenure));
  }
  return [...parts, { ...span, fromMs }].filter((part) => endOf(part) > part.fromMs);
}

/** Why the leader at that moment is not known; null if it is known, or that there is none. */
export function whyUnknown(
  timeline: Timeline,
  history: History,
  { atMs, leaders }: Moment,
): string | null {
  const { seenBy, fromMs } = timeline;
  const at = Math.max(atMs, fromMs);
  const blind = blindSpans(timeline, history).find((span) => span.fromMs <= at && at < endOf(span));
  if (blind === undefined || leaders.length > 0) return null;
  if (blind.why === 'no-quorum')
    return `${seenBy} reaches no quorum. There may be a leader that it cannot hear of.`;
  return history.election === ''
    ? `${seenBy} has not heard of any leader yet.`
    : `${seenBy} had no word of '${history.election}' at this time.`;
}

/** What nodes report who know of no leader. */
const REASONS: Readonly<Record<NoLeaderReason, string>> = {
  unknown: 'no answer from a voter yet',
  'no-quorum': 'no quorum: too few voters answer',
  recovering: 'that the voters wait for earlier leases to end',
  electing: 'that the voters are electing',
  'no-candidate': 'that no node wants to lead',
};

const sorted = (names: readonly string[]): string[] => names.toSorted(compareNames);

/** Explains a moment without a leader, in sentences. */
export function whyNobodyLed({ atMs, faults, views }: Moment, { tenures }: History): string[] {
  const lines: string[] = [];
  const last = tenures.findLast((tenure) => endOf(tenure) <= atMs);
  if (last !== undefined) {
    const why = last.reason === undefined ? '' : `: ${endingText(last.reason)}`;
    lines.push(`${last.node} stopped leading ${duration(atMs - endOf(last))} ago${why}.`);
  }
  const nodesWith = (kind: Fault['kind']): string[] =>
    sorted(faults.filter((fault) => fault.kind === kind).flatMap(({ nodes }) => nodes));
  const waiting = nodesWith('waiting');
  if (waiting.length > 0)
    lines.push(
      `${namesText(waiting)} cannot vote yet: after its start, a voter waits until earlier leases must have run out.`,
    );
  const paused = new Set(nodesWith('paused'));
  const running = [...views].filter(([name]) => !paused.has(name));
  for (const [leader, same] of group(running, ([, view]) => view.leader)) {
    if (leader === null) continue;
    const names = sorted(same.map(([name]) => name));
    const take = names.length === 1 ? 'takes' : 'take';
    lines.push(`${namesText(names)} still ${take} ${leader} for the leader.`);
  }
  for (const [reason, same] of group(running, ([, view]) => view.reason)) {
    if (reason === null) continue;
    const names = sorted(same.map(([name]) => name));
    lines.push(`${namesText(names)} report${names.length === 1 ? 's' : ''} ${REASONS[reason]}.`);
  }
  if (last !== undefined && running.some(([, { leader }]) => leader === last.node))
    lines.push('Voters elect nobody else until they are sure that the old lease has ended.');
  return lines.length > 0 ? lines : ['No node has asked to lead yet.'];
}
