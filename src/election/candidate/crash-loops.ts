import type { Now } from '../../common/clocks.ts';
import { CRASH_LOOP } from '../../common/restarts.ts';
import { CRASH_MEMORY_US } from '../settings.ts';
import type { JobKind } from './candidacy.ts';

/** After how many crashes in a row a node gives way. */
const CRASHES_MAX: Readonly<Record<JobKind, number>> = {
  worker: CRASH_LOOP,
  // An interrupted run has three attempts, and a standby should get the last one.
  schedule: CRASH_LOOP - 1,
  // A distribution searches for the item that is to blame, and balances the others.
  item: Infinity,
  lock: Infinity,
};

/**
 * The jobs under which this node's processes keep dying, so that it bids last (candidate.C8).
 *
 * The voters count, because a process remembers nothing. But the node lowers its own bid, because
 * voters with different counts would never agree on a leader.
 */
export class CrashLoops {
  /** In the order in which they end. */
  readonly #loops = new Map<string, { crashes: number; readonly untilUs: number }>();

  /** 0 unless they make a loop. */
  crashesOf(name: string): number {
    return this.#loops.get(name)?.crashes ?? 0;
  }

  /** Takes a voter's count. @returns Whether the bid ranks lower now. */
  take(name: string, kind: JobKind, crashes: number, now: Now): boolean {
    if (crashes < CRASHES_MAX[kind] || crashes <= this.crashesOf(name)) return false;
    const untilUs = this.#loops.get(name)?.untilUs ?? now.elapsedUs + CRASH_MEMORY_US;
    this.#loops.set(name, { crashes, untilUs });
    return true;
  }

  /** When to call `takeDue`, on the monotonic clock. */
  get nextUs(): number {
    return this.#loops.size === 0 ? Infinity : this.#loops.values().next().value!.untilUs;
  }

  /** @returns The names whose bids get their rank back. */
  takeDue({ elapsedUs }: Now): readonly string[] {
    const names: string[] = [];
    for (const [name, { untilUs }] of this.#loops) {
      if (elapsedUs < untilUs) break;
      this.#loops.delete(name);
      names.push(name);
    }
    return names;
  }
}
