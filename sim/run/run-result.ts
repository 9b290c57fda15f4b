import type { InvariantId, Violation } from '../invariants/invariants.ts';
import type { CloseCall } from '../invariants/leases.ts';
import type { Observer } from '../invariants/observer.ts';
import type { StoryLine } from '../kernel/trace.ts';
import type { Plan } from '../plan/plan.ts';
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

export interface RunResult {
  readonly plan: Plan;
  readonly verdict: 'pass' | 'safety' | 'liveness' | 'vacuous';
  /** Expectations of the plan that were not met, and marks it requires that were never hit. */
  readonly missed: readonly string[];
  /**
   * The proven reason why the cluster could not recover in time. Such a run passes, and is counted.
   */
  readonly excuse: string | null;
  readonly violations: readonly Violation[];
  readonly checks: Readonly<Record<InvariantId, number>>;
  readonly views: Convergence;
  readonly leaders: Convergence;
  readonly acquisitions: number;
  readonly takeovers: number;
  /**
   * When the first leader was elected, the longest time without a leader that works, and the sum of
   * all such times.
   */
  readonly gaps: Observer['gaps'];
  /** The shortest time between a lease that ran out and the next leader; null if none ran out. */
  readonly closest: CloseCall | null;
  readonly marks: Readonly<Record<string, number>>;
  readonly network: Readonly<NetworkCounters>;
  readonly events: number;
  readonly simulatedUs: number;
  readonly traceHash: string;
  readonly story: readonly StoryLine[];
}
