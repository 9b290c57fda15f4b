import { hash32 } from '../../../common/hash.ts';
import { STAND_BACK_MS } from '../../../common/restarts.ts';

/** A standby gets the run's third attempt, long before the run is given up. */
const CRASHES_MAX = 2;
/** How many nodes a record has room for. */
const NODES_MAX = 3;
/** An entry is a short hash of the node times this, plus its count. */
const BASE = 10;
const HASHES = 100_000;

/**
 * Counts the attempts in a row during which this node has died (standing.B4). A process remembers
 * nothing, so each attempt is saved in `ScheduleRecord.crashes` before it begins, and taken out
 * when it ends.
 */
export class RunCrashes {
  readonly #node: number;
  readonly #most: number;
  /** Null until the first record. An attempt that this process has survived was only cut off. */
  #count: number | null = null;

  /**
   * @param lineage See `lineageOf`.
   * @param lostMs For how long no work is done if a run is given up; 0 if runs are repeated. A rare
   *   job may work only here, and standing back would cost it many runs, so it takes one more death.
   */
  constructor(lineage: string, lostMs: number) {
    this.#node = (hash32(lineage) >>> 0) % HASHES;
    this.#most = CRASHES_MAX + Number(lostMs >= STAND_BACK_MS);
  }

  /**
   * Takes the count of the earlier processes from a record. The next process gets one try.
   *
   * @returns That count, if this process must stand back for it; otherwise 0.
   */
  inherit(entries: readonly number[] = []): number {
    if (this.#count !== null) return 0;
    const count = (entries.find((entry) => this.#isOwn(entry)) ?? 0) % BASE;
    this.#count = Math.min(count, this.#most - 1);
    return count >= this.#most ? count : 0;
  }

  onAttemptEnded(): void {
    this.#count = 0;
  }

  /**
   * @param isAttempting An attempt begins or runs, and a death would leave no word of its end.
   * @param isWaitOver Whether this node has led for as long as another would stand back. A standby
   *   reads its count only when it is elected, and must not begin that wait weeks later.
   */
  entriesToSave(
    entries: readonly number[] = [],
    isAttempting = false,
    isWaitOver = (): boolean => false,
  ): number[] {
    const count = (this.#count ??= 0) + Number(isAttempting);
    const others = entries
      .filter((entry) => !this.#isOwn(entry))
      .map((entry) => {
        const excess = (entry % BASE) - (this.#most - 1);
        return excess > 0 && isWaitOver() ? entry - excess : entry;
      });
    return count === 0 ? others : [...others, this.#node * BASE + count].slice(-NODES_MAX);
  }

  #isOwn(entry: number): boolean {
    return Math.floor(entry / BASE) === this.#node;
  }
}
