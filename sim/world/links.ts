import { type Degradation, DegradedLinks } from '../kernel/degraded-links.ts';
import { Domain, chance, keyed } from '../kernel/keyed-random.ts';
import { exponential } from '../kernel/quantiles.ts';
import { type CutKind, type Noise, NO_NOISE } from '../plan/plan.ts';

/** What happens to a datagram: it arrives, waits until a jam ends, or is lost. */
export type Fate = 'arrives' | 'jammed' | 'lost';

/**
 * Every datagram counts as this many bits of bandwidth, so that runs with and without the codec
 * have equal hashes.
 */
const NOMINAL_BITS = 800;
/** A link loses further datagrams while its queue is longer than this. */
const QUEUE_MAX_US = 500_000;
/** Delay that a slow cut adds to each datagram. */
export const SLOW_US = 400_000;

/** How many datagrams met each fate. The counts show what a run has tested. */
export interface NetworkCounters {
  sent: number;
  lost: number;
  cut: number;
  jammed: number;
  duplicated: number;
  reordered: number;
  tail: number;
  burst: number;
  damaged: number;
  tooLarge: number;
  congested: number;
}

/**
 * The links between machines, one for each direction, with their delays, losses, duplicates and
 * cuts. What happens to a datagram depends only on the seed, its link and its number on that link.
 */
export class Links {
  readonly counters: NetworkCounters = {
    sent: 0,
    lost: 0,
    cut: 0,
    jammed: 0,
    duplicated: 0,
    reordered: 0,
    tail: 0,
    burst: 0,
    damaged: 0,
    tooLarge: 0,
    congested: 0,
  };
  readonly #seed: number;
  readonly #nodes: number;
  readonly #sequence: Uint32Array;
  /** Number of cuts in force on each link. They may overlap. */
  readonly #cuts: Uint8Array;
  readonly #jams: Uint8Array;
  readonly #slows: Uint8Array;
  readonly #degraded: DegradedLinks;
  /** When each link will have sent its queue. */
  readonly #busyUntilUs: Float64Array;
  #noise: Noise;

  constructor(seed: number, nodes: number, noise: Noise) {
    this.#seed = seed;
    this.#nodes = nodes;
    this.#noise = noise;
    this.#sequence = new Uint32Array(nodes * nodes);
    this.#cuts = new Uint8Array(nodes * nodes);
    this.#jams = new Uint8Array(nodes * nodes);
    this.#slows = new Uint8Array(nodes * nodes);
    this.#degraded = new DegradedLinks(seed);
    this.#busyUntilUs = new Float64Array(nodes * nodes);
  }

  /**
   * How the last datagram arrives, if it does: when, when again (0: only once), and whether it is
   * truncated. These are fields and not a return value to save an allocation for each datagram.
   */
  arrivesUs = 0;
  againUs = 0;
  damaged = false;

  /**
   * Decides what happens to a datagram that is sent now.
   * @param bytes Its size; 0 if messages travel by reference.
   */
  send(from: number, to: number, bytes: number, nowUs: number): Fate {
    const link = from * this.#nodes + to;
    const sequence = this.#sequence[link]!++;
    this.counters.sent += 1;
    if (this.#cuts[link]! > 0) {
      this.counters.cut += 1;
      return 'lost';
    }
    const noise = this.#noise;
    if (
      (noise.lossPpm > 0 && chance(this.#draw(Domain.loss, link, sequence), noise.lossPpm)) ||
      (!this.#degraded.isEmpty && this.#degraded.loses(link, sequence))
    ) {
      this.counters.lost += 1;
      return 'lost';
    }
    if (
      noise.burstPpm > 0 &&
      chance(this.#draw(Domain.burst, link, Math.floor(nowUs / noise.burstUs)), noise.burstPpm)
    ) {
      this.counters.burst += 1;
      return 'lost';
    }
    if (noise.mtuBytes > 0 && bytes > noise.mtuBytes) {
      this.counters.tooLarge += 1;
      return 'lost';
    }
    if (this.#jams[link]! > 0) {
      this.counters.jammed += 1;
      return 'jammed';
    }
    let queueUs = 0;
    if (noise.bandwidthBps > 0) {
      const startUs = Math.max(nowUs, this.#busyUntilUs[link]!);
      if (startUs - nowUs > QUEUE_MAX_US) {
        this.counters.congested += 1;
        return 'lost';
      }
      this.#busyUntilUs[link] =
        startUs + Math.ceil((NOMINAL_BITS * 1_000_000) / noise.bandwidthBps);
      queueUs = this.#busyUntilUs[link]! - nowUs;
    }
    this.damaged =
      noise.damagePpm > 0 && chance(this.#draw(Domain.damage, link, sequence), noise.damagePpm);
    if (this.damaged) this.counters.damaged += 1;
    this.arrivesUs =
      nowUs + queueUs + this.#delayUs(link, sequence) + (this.#slows[link]! > 0 ? SLOW_US : 0);
    this.againUs = 0;
    if (
      noise.duplicatePpm === 0 ||
      !chance(this.#draw(Domain.duplicate, link, sequence), noise.duplicatePpm)
    )
      return 'arrives';
    this.counters.duplicated += 1;
    this.againUs =
      this.arrivesUs +
      1 +
      exponential(noise.duplicateUs, this.#draw(Domain.duplicate, sequence, link));
    return 'arrives';
  }

  /** When a jammed datagram arrives if the jam ends now. */
  releaseUs(from: number, to: number, nowUs: number): number {
    const link = from * this.#nodes + to;
    return nowUs + this.#delayUs(link, this.#sequence[link]!++);
  }

  cut(from: number, to: number, kind: CutKind | Degradation, by: 1 | -1): void {
    const link = from * this.#nodes + to;
    if (typeof kind === 'object')
      return by === 1 ? this.#degraded.add(link, kind) : this.#degraded.remove(link, kind);
    const links = kind === 'stop' ? this.#cuts : kind === 'jam' ? this.#jams : this.#slows;
    links[link]! += by;
  }

  isCut(from: number, to: number): boolean {
    const link = from * this.#nodes + to;
    return this.#cuts[link]! > 0 || this.#jams[link]! > 0;
  }

  /** Whether the link is cut, or so degraded that it loses every datagram. */
  isDead(from: number, to: number): boolean {
    return this.isCut(from, to) || this.#degraded.losesAll(from * this.#nodes + to);
  }

  /** The delay that every datagram on the link has at least. */
  leastDelayUs(from: number, to: number): number {
    const link = from * this.#nodes + to;
    return (
      this.#noise.baseUs + this.#degraded.delayUs(link) + (this.#slows[link]! > 0 ? SLOW_US : 0)
    );
  }

  /** Ends all noise and all cuts. */
  calm(): void {
    this.#noise = NO_NOISE;
    this.#cuts.fill(0);
    this.#jams.fill(0);
    this.#slows.fill(0);
    this.#degraded.clear();
  }

  #delayUs(link: number, sequence: number): number {
    const noise = this.#noise;
    let delayUs =
      Math.max(1, noise.baseUs) +
      exponential(noise.jitterUs, this.#draw(Domain.delay, link, sequence));
    if (!this.#degraded.isEmpty) delayUs += this.#degraded.delayUs(link);
    if (noise.offsetUs > 0) delayUs += this.#draw(Domain.offset, link, 0) % noise.offsetUs;
    if (noise.tailPpm > 0 && chance(this.#draw(Domain.tail, link, sequence), noise.tailPpm)) {
      this.counters.tail += 1;
      delayUs += this.#draw(Domain.tail, sequence, link) % noise.tailUs;
    }
    if (
      noise.reorderPpm > 0 &&
      chance(this.#draw(Domain.reorder, link, sequence), noise.reorderPpm)
    ) {
      this.counters.reordered += 1;
      delayUs += exponential(noise.reorderUs, this.#draw(Domain.reorder, sequence, link));
    }
    return delayUs;
  }

  #draw(domain: Domain, a: number, b: number): number {
    return keyed(this.#seed, domain, a, b);
  }
}
