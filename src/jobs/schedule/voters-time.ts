import { majorityOf, reachedBy } from '../../common/majority.ts';
import type { DetailsOf } from '../../common/warnings.ts';
import type { ClusterTime } from '../host.ts';

/** Clocks that differ by less than this agree. */
export const AGREEMENT_MS = 60_000;

/** The wall clocks that a node knows, in Unix milliseconds. */
export interface Clocks {
  readonly voters: readonly string[];
  /** The present reading of each voter that has ever reported its clock. */
  readonly readings: ReadonlyMap<string, number>;
  /** Whether a majority of the voters answers. */
  readonly hasQuorum: boolean;
  /** How many of the running voters have release 0.2, which reports no clock. */
  readonly clockless: number;
  readonly ownMs: number;
}

/**
 * The latest time that a majority of the voters' wall clocks has reached. A minority of wrong
 * clocks cannot bring it forward, so no run is early. Leases never use this time.
 */
export function votersTime({ voters, readings, hasQuorum, clockless, ownMs }: Clocks): ClusterTime {
  const needed = majorityOf(voters.length);
  const reported = voters.flatMap((voter) => readings.get(voter) ?? []);
  // This node's clock stands in only for voters that cannot report theirs, and only if it must.
  const standIns = reported.length < needed && hasQuorum ? clockless : 0;
  const times = [...reported, ...Array.from({ length: standIns }, () => ownMs)];
  if (times.length < needed) return { nowMs: null, isAgreed: false, source: 'voters' };
  const nowMs = reachedBy(needed, times);
  const agreeing = times.filter((time) => Math.abs(time - nowMs) < AGREEMENT_MS);
  return {
    nowMs: Math.floor(nowMs),
    latestMs: Math.floor(Math.max(...agreeing)),
    isAgreed: agreeing.length >= needed,
    source: standIns > 0 ? 'own' : 'voters',
  };
}

/** Reports each clock that is a minute or more from the voters' time, once until it is right. */
export class WrongClocks {
  readonly #self: string;
  readonly #warn: (details: DetailsOf<'clock-wrong'>) => void;
  readonly #reported = new Set<string>();

  constructor(self: string, warn: (details: DetailsOf<'clock-wrong'>) => void) {
    this.#self = self;
    this.#warn = warn;
  }

  check({ readings, ownMs }: Clocks, nowMs: number): void {
    for (const [member, wallMs] of new Map(readings).set(this.#self, ownMs)) {
      const offsetMs = Math.round(wallMs - nowMs);
      // A clock that stays near the limit is not reported again and again.
      if (Math.abs(offsetMs) < AGREEMENT_MS / 2) this.#reported.delete(member);
      if (Math.abs(offsetMs) < AGREEMENT_MS || this.#reported.has(member)) continue;
      this.#reported.add(member);
      this.#warn({ member, offsetMs });
    }
  }
}
