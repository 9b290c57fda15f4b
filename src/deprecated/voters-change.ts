import type { VotersChange as Change } from '../election/reconfiguration/configuration.ts';
import { optionsError } from '../options/election-options.ts';
import { EQUAL_WEIGHTS, areEqual } from './options.ts';

/** Changes to the list of voters. */
export interface VotersChange extends Change {
  /** @deprecated Does the same as `remove`. */
  readonly exclude?: readonly string[] | undefined;
  /** @deprecated Does the same as `add`. */
  readonly include?: readonly string[] | undefined;
  /** @deprecated Each voter has one vote, so only 1 is accepted. */
  readonly weigh?: Readonly<Record<string, number>> | undefined;
}

/**
 * Translates the words of release 0.1.
 *
 * @throws BellwetherError `ERR_OPTIONS` for a weight other than 1.
 */
export function currentChange({ exclude, include, weigh, ...change }: VotersChange): Change {
  checkWeights([1, ...Object.values(weigh ?? {})]);
  return {
    ...change,
    ...(exclude !== undefined && { remove: [...(change.remove ?? []), ...exclude] }),
    ...(include !== undefined && { add: [...(change.add ?? []), ...include] }),
  };
}

/** @throws BellwetherError `ERR_OPTIONS` */
export function checkWeights(weights: readonly number[] = []): void {
  if (!areEqual(weights)) throw optionsError(`the weights of voters ${EQUAL_WEIGHTS}`);
}
