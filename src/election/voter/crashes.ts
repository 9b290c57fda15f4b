import type { Now } from '../../common/clocks.ts';
import { CRASH_MEMORY_US } from '../settings.ts';

/** A crash continues a row if the tenure was shorter than this. A run each minute is within it. */
const SHORT_TENURE_US = 120_000_000;

/** One process of a node. */
export interface Holder {
  /** What all processes of that node share; see `lineageOf`. */
  readonly lineage: string;
  readonly instance: { readonly boot: number };
  /** When it was last heard, on the voter's monotonic clock. */
  readonly heardUs: number;
}

interface Row {
  readonly count: number;
  /** The process that ended last. */
  readonly boot: number;
  readonly untilUs: number;
}

/** How many processes of each node have died in a row while they held one name (voter.V11). */
export class Crashes {
  readonly #rows = new Map<string, Row>();

  /** Call this when a holder's session has ended without a release. */
  add({ lineage, instance: { boot }, heardUs }: Holder, heldSinceUs: number): void {
    for (const [its, { untilUs }] of this.#rows) if (untilUs <= heardUs) this.#rows.delete(its);
    const last = this.#rows.get(lineage);
    // A process that has held the name again was only cut off.
    const isInRow = last?.boot !== boot && heardUs - heldSinceUs < SHORT_TENURE_US;
    const count = isInRow ? (last?.count ?? 0) + 1 : 1;
    this.#rows.set(lineage, { count, boot, untilUs: heardUs + CRASH_MEMORY_US });
  }

  /** Call this when a leader has released the name. */
  clear({ lineage }: Holder): void {
    this.#rows.delete(lineage);
  }

  /** The crashes before this process. */
  before({ lineage, instance }: Holder, now: Now): number {
    const row = this.#rows.get(lineage);
    if (row === undefined || row.boot === instance.boot) return 0;
    return now.elapsedUs < row.untilUs ? row.count : 0;
  }
}
