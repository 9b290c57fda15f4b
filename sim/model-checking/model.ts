import type { TraceLine } from './describe.ts';
import type { Finding } from './world.ts';

/** The state space of the search. A key contains a whole state, so no two states share one. */
export interface Model {
  readonly first: string;
  /** The number of different states of single nodes so far. */
  readonly nodeStates: number;
  /** Where each possible step leads, always in the same order. */
  next(key: string): Iterable<{ readonly key: string; readonly finding: Finding | null }>;
  /** @param choices For each step from the first state, its index in `next`. */
  trace(choices: readonly number[]): readonly TraceLine[];
}
