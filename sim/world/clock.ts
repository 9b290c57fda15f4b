import { assert } from '../../src/common/assert.ts';
import type { Now } from '../../src/common/clocks.ts';
import { LeaderClock } from '../../src/common/leader-clock.ts';

const PPM = 1_000_000;
/** 2026-01-01T00:00:00Z, when every run begins. */
export const EPOCH_MS = 1_767_225_600_000;
/**
 * Uptime of every machine when a run begins. Twenty seconds later, milliseconds no longer fit into
 * 32 bits.
 */
const BOOTED_US = (2 ** 32 - 20_000) * 1_000;

/** A clock that runs at a constant rate until its rate or its value is changed. */
class Line {
  #trueUs = 0;
  #localUs: number;
  #ratePpm: number;

  constructor(localUs: number, ratePpm: number) {
    this.#localUs = localUs;
    this.#ratePpm = ratePpm;
  }

  at(trueUs: number): number {
    if (this.#ratePpm === 0) return this.#localUs + (trueUs - this.#trueUs);
    return this.#localUs + Math.floor(((trueUs - this.#trueUs) * (PPM + this.#ratePpm)) / PPM);
  }

  /**
   * The first true microsecond at which the clock shows at least `localUs`; Infinity if it stops
   * before.
   */
  when(localUs: number): number {
    if (localUs <= this.#localUs) return this.#trueUs;
    const rate = PPM + this.#ratePpm;
    if (rate === 0 || localUs === Infinity) return Infinity;
    if (this.#ratePpm === 0) return this.#trueUs + Math.ceil(localUs - this.#localUs);
    let trueUs = this.#trueUs + Math.ceil(((localUs - this.#localUs) * PPM) / rate);
    while (this.at(trueUs) < localUs) trueUs += 1;
    while (trueUs > this.#trueUs && this.at(trueUs - 1) >= localUs) trueUs -= 1;
    return trueUs;
  }

  run(ratePpm: number, trueUs: number): void {
    this.#localUs = this.at(trueUs);
    this.#trueUs = trueUs;
    this.#ratePpm = ratePpm;
  }

  step(byUs: number): void {
    this.#localUs += byUs;
  }
}

/** Resolution of a machine's clocks, in µs. Default: as on Linux. */
export interface Ticks {
  readonly wallTickUs?: number | undefined;
  readonly uptimeTickUs?: number | undefined;
}

/**
 * The clocks of one machine: a monotonic clock, which stops while the machine is suspended, and a
 * wall clock and an uptime, which go on. They outlive the process.
 */
export class MachineClock {
  readonly #monotonic: Line;
  readonly #wall: Line;
  readonly #wallDrifts: boolean;
  readonly #wallTickUs: number;
  readonly #uptimeTickUs: number;
  #ratePpm: number;
  #sleptUs = 0;
  #asleepSinceUs = -1;
  /**
   * Incremented by every change of a clock. Two readings at one moment are equal unless it has
   * changed.
   */
  course = 0;

  constructor(
    ratePpm: number,
    wallMs: number,
    wallDrifts: boolean,
    { wallTickUs = 1_000, uptimeTickUs = 10_000 }: Ticks = {},
  ) {
    this.#ratePpm = ratePpm;
    this.#wallDrifts = wallDrifts;
    this.#wallTickUs = wallTickUs;
    this.#uptimeTickUs = uptimeTickUs;
    this.#monotonic = new Line(BOOTED_US, ratePpm);
    this.#wall = new Line((EPOCH_MS + wallMs) * 1_000, wallDrifts ? ratePpm : 0);
  }

  monotonicUs(trueUs: number): number {
    return this.#monotonic.at(trueUs);
  }

  wallMs(trueUs: number): number {
    return Math.floor(floorTo(this.#wallTickUs, this.#wall.at(trueUs)) / 1_000);
  }

  uptimeUs(trueUs: number): number {
    return floorTo(this.#uptimeTickUs, this.#monotonic.at(trueUs) + this.#sleptUs);
  }

  /** The true time at which the monotonic clock will show `localUs`, if its rate stays the same. */
  when(localUs: number): number {
    return this.#monotonic.when(localUs);
  }

  drift(ratePpm: number, trueUs: number): void {
    this.course += 1;
    this.#ratePpm = ratePpm;
    if (this.#asleepSinceUs < 0) this.#monotonic.run(ratePpm, trueUs);
    if (this.#wallDrifts) this.#wall.run(ratePpm, trueUs);
  }

  stepWall(byMs: number): void {
    this.course += 1;
    this.#wall.step(byMs * 1_000);
  }

  /** Moves all clocks ahead, which shifts the phase of the machine's timers. */
  skip(byUs: number): void {
    this.course += 1;
    this.#monotonic.step(byUs);
    this.#wall.step(byUs);
  }

  suspend(trueUs: number): void {
    assert(this.#asleepSinceUs < 0, 'BUG: suspended twice');
    this.course += 1;
    this.#asleepSinceUs = trueUs;
    this.#monotonic.run(-PPM, trueUs);
  }

  resume(trueUs: number): void {
    assert(this.#asleepSinceUs >= 0, 'BUG: resumed without a suspend');
    this.course += 1;
    const asleepUs = trueUs - this.#asleepSinceUs;
    this.#sleptUs += Math.floor((asleepUs * (PPM + this.#ratePpm)) / PPM);
    this.#asleepSinceUs = -1;
    this.#monotonic.run(this.#ratePpm, trueUs);
  }
}

function floorTo(tickUs: number, us: number): number {
  return Math.floor(us / tickUs) * tickUs;
}

/** A machine's clocks as one process reads them. The leader's clock starts with the process. */
export class ProcessClock {
  readonly #machine: MachineClock;
  readonly #leader = new LeaderClock();
  /** The last reading. It is kept because a transition reads the clock several times. */
  #last: Now = { elapsedUs: 0, leaderUs: 0, wallMs: 0 };
  #lastTrueUs = -1;
  #lastCourse = -1;

  constructor(machine: MachineClock) {
    this.#machine = machine;
  }

  elapsedUs(trueUs: number): number {
    return this.#isLast(trueUs) ? this.#last.elapsedUs : this.#machine.monotonicUs(trueUs);
  }

  read(trueUs: number): Now {
    if (this.#isLast(trueUs)) return this.#last;
    this.#last = this.#readWith(this.#leader, trueUs);
    this.#lastTrueUs = trueUs;
    this.#lastCourse = this.#machine.course;
    return this.#last;
  }

  /**
   * What `read` would return now. It changes nothing, because observing a process must not affect
   * it.
   */
  peek(trueUs: number): Now {
    return this.#isLast(trueUs) ? this.#last : this.#readWith(this.#leader.copy(), trueUs);
  }

  /**
   * The true end of a lease: when the leader's clock will show `leaderUs`, if the machine's clocks
   * are not changed. The leader's clock may jump forward until then, which ends the lease sooner.
   * This is left out, because leases must be safe without it.
   */
  when(leaderUs: number, trueUs: number): number {
    if (leaderUs === -Infinity) return -Infinity;
    const now = this.peek(trueUs);
    return leaderUs <= now.leaderUs
      ? trueUs
      : this.#machine.when(leaderUs - (now.leaderUs - now.elapsedUs));
  }

  /**
   * Whether the last reading still holds. The leader's clock has already taken in every jump up to
   * this moment.
   */
  #isLast(trueUs: number): boolean {
    return trueUs === this.#lastTrueUs && this.#lastCourse === this.#machine.course;
  }

  #readWith(leader: LeaderClock, trueUs: number): Now {
    const elapsedUs = this.#machine.monotonicUs(trueUs);
    const wallMs = this.#machine.wallMs(trueUs);
    return {
      elapsedUs,
      leaderUs: leader.read(elapsedUs, wallMs * 1_000, this.#machine.uptimeUs(trueUs)),
      wallMs,
    };
  }
}
