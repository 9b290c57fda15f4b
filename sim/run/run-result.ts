import type { InvariantId, Violation } from '../invariants/invariants.ts';
import type { CloseCall } from '../invariants/leases.ts';
import type { StoryLine } from '../kernel/trace.ts';
import type { Plan } from '../plan/plan.ts';
import type { Outage } from '../timeline/outages.ts';
import type { UnknownLeader } from '../timeline/unknown-leaders.ts';
import type { Detection } from '../world/detections.ts';
import type { Hit } from '../world/hit.ts';
import type { NetworkCounters } from '../world/links.ts';

/**
 * How long after the chaos the cluster took to recover, and the bound. `us` is null if it did not.
 */
export interface Convergence {
  readonly us: number | null;
  readonly boundUs: number;
  /** What was missing at the bound. */
  readonly missing: readonly string[];
}

/**
 * After the recovery, the simulator may add faults of its own. Their leaders, gaps and datagrams are
 * not in these figures.
 */
export interface RunResult {
  readonly plan: Plan;
  readonly verdict: 'pass' | 'safety' | 'liveness' | 'vacuous';
  /** Expectations of the plan that were not met, and marks it requires that were never hit. */
  readonly missed: readonly string[];
  /**
   * The proven reason why the cluster could not recover in time. Such a run passes, and is counted.
   */
  readonly excuse: string | null;
  /** The checks that a known limit has kept from failing, each with its reason. */
  readonly excusedChecks: readonly string[];
  readonly violations: readonly Violation[];
  readonly checks: Readonly<Record<InvariantId, number>>;
  readonly views: Convergence;
  readonly leaders: Convergence;
  /**
   * The time from the end of the last fault until all nodes agreed on who is alive and who leads.
   * `views` and `leaders` count from the plan's calm instead. Absent without a fault or a recovery,
   * and for a seed's plan that was not recorded.
   */
  readonly recoveryUs?: number | undefined;
  /** The steps as they happened. */
  readonly hits: readonly Hit[];
  /** When the simulator's own faults began, and the marks until then; null: it added none. */
  readonly closing: { readonly fromUs: number; readonly marks: RunResult['marks'] } | null;
  /**
   * The longest time from a fault to the next leader; 0 without a failover. Null for a seed's plan
   * that was not recorded, because a swarm has no use for it.
   */
  readonly failoverUs: number | null;
  /**
   * The nodes that have led any election, and for how long two led at once (null: never). The first
   * leader of the first election comes first. Absent if the run was not recorded.
   */
  readonly ledBy?: readonly string[] | undefined;
  readonly twoLeadersUs?: number | null | undefined;
  /** The times in which a crash or a clean cut had made member lists wrong. */
  readonly detections: readonly Detection[];
  /**
   * The longest time in which a running candidate could reach a quorum, but did not name the working
   * leader; null if there was none. This and `falseFailures` are absent if the run was not recorded.
   */
  readonly leaderUnknown?: UnknownLeader | null | undefined;
  /** How many `failed` events were about members that were running and reachable. */
  readonly falseFailures?: number | undefined;
  readonly acquisitions: number;
  readonly takeovers: number;
  /**
   * When every election had had a leader, the longest time without a leader that works, and the sum
   * of all such times, with `outages`.
   */
  readonly gaps: {
    readonly firstUs: number | null;
    readonly longestUs: number;
    readonly leaderlessUs: number;
  };
  /** The times without a leader before the first one and after the last, but for a cold start. */
  readonly outages: readonly Outage[];
  /** The shortest time between a lease that ran out and the next leader; null if none ran out. */
  readonly closest: CloseCall | null;
  readonly marks: Readonly<Record<string, number>>;
  readonly network: Readonly<NetworkCounters>;
  readonly events: number;
  readonly simulatedUs: number;
  readonly traceHash: string;
  readonly story: readonly StoryLine[];
}
