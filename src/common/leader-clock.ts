/**
 * No system clock ticks more slowly than this, except for an uptime in whole seconds. The slowest
 * is that of Windows: 15.6 ms, given in whole milliseconds.
 */
const TICK_US = 17_000;
const SECOND_US = 1_000_000;

/**
 * How far the leader's clock may be behind true time. Every lease is shortened by this much.
 * `docs/internals/election.md` has the derivation.
 */
export const LEADER_CLOCK_LAG_US = 2 * TICK_US;

/**
 * All that a `LeaderClock` has learned: what to add to the monotonic clock, the wall clock and the
 * uptime. Each offset only grows, so another thread may read the three at different times.
 */
export type ClockOffsets = readonly [monotonicUs: number, wallUs: number, uptimeUs: number];

/** What a `LeaderClock` with these offsets would show now. */
export const leaderTimeOf = (
  offsets: ClockOffsets,
  monotonicUs: number,
  wallUs: number,
  uptimeUs: number,
): number => Math.max(monotonicUs + offsets[0], wallUs + offsets[1], uptimeUs + offsets[2]);

/**
 * The clock by which a leader measures its lease. It may run ahead of true time, which only ends
 * the lease early. It is never more than `LEADER_CLOCK_LAG_US` behind.
 *
 * Linux's monotonic clock stands still while the host is suspended. With that clock alone, a laptop
 * could wake up and still lead. The wall clock and the uptime go on during a suspend. So whatever
 * one of them gains on this clock, beyond its own resolution, is added.
 */
export class LeaderClock {
  #addedUs = 0;
  #wall = new SteadyClock();
  #uptime = new SteadyClock();

  /**
   * Reads the clock. All arguments are in microseconds, each from any fixed origin. Read
   * `monotonicUs` last, so that a pause between the readings does not look like a gain.
   *
   * @returns Microseconds; never less than an earlier reading with a smaller `monotonicUs`.
   */
  read(monotonicUs: number, wallUs: number, uptimeUs: number): number {
    const nowUs = Math.max(
      monotonicUs + this.#addedUs,
      this.#wall.earliestUs(wallUs),
      this.#uptime.earliestUs(uptimeUs),
    );
    this.#wall.record(wallUs, nowUs);
    this.#uptime.record(uptimeUs, nowUs);
    this.#addedUs = nowUs - monotonicUs;
    return nowUs;
  }

  get offsets(): ClockOffsets {
    return [this.#addedUs, this.#wall.offsetUs, this.#uptime.offsetUs];
  }

  /** A clock with the same past, for an observer that must not change this one by reading it. */
  copy(): LeaderClock {
    const copy = new LeaderClock();
    copy.#addedUs = this.#addedUs;
    copy.#wall = this.#wall.copy();
    copy.#uptime = this.#uptime.copy();
    return copy;
  }
}

/** A clock that goes on while the host is suspended, compared with the leader's clock. */
class SteadyClock {
  /** Its smallest lead over the leader's clock so far. */
  #leadUs = Infinity;
  /** The largest unit, up to a second, in which every reading so far was whole. */
  #unitUs = SECOND_US;

  /** The least that the leader's clock can show now, given this reading. */
  earliestUs(readingUs: number): number {
    if (this.#unitUs > TICK_US) this.#unitUs = greatestCommonDivisor(this.#unitUs, readingUs);
    return readingUs + this.offsetUs;
  }

  get offsetUs(): number {
    return -this.#leadUs - Math.max(this.#unitUs, TICK_US);
  }

  record(readingUs: number, nowUs: number): void {
    this.#leadUs = Math.min(this.#leadUs, readingUs - nowUs);
  }

  copy(): SteadyClock {
    const copy = new SteadyClock();
    copy.#leadUs = this.#leadUs;
    copy.#unitUs = this.#unitUs;
    return copy;
  }
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}
