import type { ElectionConfig } from '../../src/election/settings.ts';
import { namedVoters } from '../../src/election/reconfiguration/configuration.ts';
import type { MembershipConfig } from '../../src/membership/config.ts';
import { settingsOf } from '../../src/node/options/options.ts';
import { stableAfterMsOf } from '../../src/api/leadership/per-partition.ts';
import { type Plan, type TimingName, type Tuning, isFleet } from './plan.ts';

const DAY_US = 86_400_000_000;

interface Timing {
  readonly membership: MembershipConfig;
  readonly election: ElectionConfig;
}

const ofPresets = new Map<TimingName, Timing>();
const ofTunings = new WeakMap<Tuning, Map<TimingName, Timing>>();

/** The settings that `createNode` would make of a plan's preset and options. */
export function timingOf({ timing: preset, tuning }: Pick<Plan, 'timing' | 'tuning'>): Timing {
  if (tuning !== undefined && !ofTunings.has(tuning)) ofTunings.set(tuning, new Map());
  const known = tuning === undefined ? ofPresets : ofTunings.get(tuning)!;
  let timing = known.get(preset);
  if (timing === undefined) {
    const options = { ...tuning, preset, cluster: 'simulated' };
    known.set(preset, (timing = settingsOf(options, 'simulated', '10.0.0.1:7946', null)));
  }
  return timing;
}

export function membershipConfigOf(plan: Plan): MembershipConfig {
  return { ...timingOf(plan).membership, retentionUs: DAY_US };
}

/** @param life Which instance of the node this is, counted from 1. */
export function electionConfigOf(plan: Plan, life: number): ElectionConfig {
  const { earlierGrantUs, stateDirs = false } = plan;
  const election = timingOf(plan).election;
  return {
    ...election,
    founded: isFleet(plan)
      ? null
      : namedVoters(plan.nodes.slice(0, plan.voters).map(({ name }) => name)),
    ...(earlierGrantUs !== undefined && life === 1 ? { leaseUs: earlierGrantUs } : {}),
    // A node with a state directory finds the earlier lease time there. The others get it as an
    // option, as from an operator.
    maxLeaseUs: Math.max(election.maxLeaseUs, stateDirs ? 0 : (earlierGrantUs ?? 0)),
    isDurable: stateDirs,
    ...(plan.replicas !== undefined && { founded: null, isDurable: true, isReplica: true }),
    ...(plan.records?.limit !== undefined && { namesMax: plan.records.limit }),
    ...(plan.namesAtOnce !== undefined && { namesAtOnce: plan.namesAtOnce }),
    ...(plan.tuning?.drainTimeoutMs === undefined && {
      drainTimeoutUs: 2 * election.leaseUs,
      graceUs: election.leaseUs,
    }),
  };
}

/** The longest lease time of any instance of any node. */
export function longestLeaseUs(plan: Plan): number {
  const { leaseUs, maxLeaseUs } = timingOf(plan).election;
  return Math.max(leaseUs, maxLeaseUs, plan.earlierGrantUs ?? 0, plan.mixedLeasesUs ?? 0);
}

/** How long a member list may be wrong after a clean cut or a mass crash: 9.5 s with `lan`. */
export function detectionBoundUs(plan: Plan): number {
  return 4.75 * timingOf(plan).membership.pauseToleranceUs;
}

/** How long a node's view must stay the same before it leads its part. */
export function stableAfterMs(plan: Plan): number {
  return stableAfterMsOf(timingOf(plan).membership);
}

/**
 * How long a part must exist unchanged before it must have one leader. Every view must first be
 * complete and then stay the same, and a few heartbeats must pass.
 */
export function partUs(plan: Plan): number {
  return (
    convergenceUs(plan).viewUs + stableAfterMs(plan) * 1_000 + 8 * timingOf(plan).election.renewUs
  );
}

/**
 * How long after the chaos every view must be complete (`viewUs`) and every election must have one
 * leader (`leaderUs`). The bounds follow from the configuration:
 *
 * - A seed or failed member is contacted again after at most 25 probe periods: twenty, with a
 *   quarter of jitter.
 * - To settle all suspicions takes at most one round of probes and the longest suspicion. The news
 *   then needs a few gossip ticks or, at worst, `safetyNetUs`.
 * - Voters that started at the end of the chaos wait for one lease (restart.R1), or two after a
 *   cold start (restart.R3). A few elections may follow before one leader stays.
 */
export function convergenceUs(plan: Plan): { readonly viewUs: number; readonly leaderUs: number } {
  const { membership: m } = timingOf(plan);
  const nodes = plan.nodes.length;
  // Doubled, because a member that hears of a suspicion starts its own timer.
  const suspicionUs = 2 * m.suspicionCeiling * m.pauseToleranceUs;
  const viewUs =
    25 * m.probePeriodUs +
    9 * m.probePeriodUs +
    (nodes + 1) * m.probePeriodUs +
    suspicionUs +
    8 * m.gossipTickUs +
    m.safetyNetUs;
  const leaderUs = 25 * m.probePeriodUs + 8 * longestLeaseUs(plan);
  if (plan.replicas === undefined) return { viewUs, leaderUs };
  const { cacheUs = 0, lookUpUs = 0 } = plan.replicas;
  const metUs = viewUs + lookUpUs + cacheUs;
  // Replicas begin a cluster only when their views are complete, or when an operator has waited.
  return { viewUs: metUs, leaderUs: metUs + cacheUs + leaderUs };
}
