/** Which nodes may lead. */
export type Leaders = 'any' | 'voters';

/** The options of `createNode` that release 0.1 had. */
export interface DeprecatedOptions {
  /**
   * With `voters`, this node is a candidate only while it is a voter. Default: `any`.
   *
   * @deprecated Give nodes that must not lead `role: 'observer'`.
   */
  readonly leaders?: Leaders | undefined;
  /** @deprecated Has no effect. `releaseOnExit` frees the leases of a process that was killed. */
  readonly reclaim?: boolean | undefined;
  /** @deprecated Each voter has one vote. Equal weights have no effect, and others are refused. */
  readonly weights?: readonly number[] | undefined;
  /** @deprecated Has no effect: each voter has one vote. */
  readonly weight?: number | undefined;
  /** @deprecated Has no effect in a cluster that exists. Create a new one with `initCluster`. */
  readonly bootstrapExpect?: number | undefined;
}

export interface DeprecatedCampaignOptions {
  /** @deprecated Has no effect: among equal priorities, the longest wait goes first anyway. */
  readonly fair?: boolean | undefined;
}

const WITHOUT_EFFECT = ['reclaim', 'weights', 'weight', 'bootstrapExpect'] as const;

/** The names of the given options that are accepted and do nothing. */
export function ignoredOptions(options: DeprecatedOptions): readonly string[] {
  return WITHOUT_EFFECT.filter((option) => options[option] !== undefined);
}

export const areEqual = (weights: readonly unknown[]): boolean => new Set(weights).size <= 1;

/** Ignoring unequal weights would change, unnoticed, which failures the cluster survives. */
export const EQUAL_WEIGHTS =
  'must be equal or left out, because each voter has one vote since 0.2 (to break a tie, add a voter with the role witness)';
