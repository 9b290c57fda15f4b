import type { Now } from '../../common/clocks.ts';
import type { ElectionConfig } from '../settings.ts';
import type { Session } from './session.ts';

/** A hello, a first packet and a bid must travel before a node's bid stands at a voter. */
const TRIPS_TO_BID = 3;
/** A host repeats an unanswered ARP request after this time, and sends nothing to that peer before. */
const ARP_RETRY_US = 1_000_000;

/** The quorum has come, and other nodes may be about to find that out. */
export interface Comeback {
  /** How much later than this node they may bid. */
  readonly waitUs: number;
  /** A voter has ended its starting wait, so there may be candidates that nobody knows yet. */
  readonly isStart: boolean;
}

/** Tells why this node had no quorum: an outage, a voter's start, or its own pause (candidate.C6). */
export class Outages {
  readonly #self: string;
  readonly #config: ElectionConfig;
  readonly #sessions: () => readonly Session[];
  /** When the next step is due, on the monotonic clock. */
  #dueUs = Infinity;
  /** Until then, this node's own start or pause explains a missing quorum. */
  #excusedUntilUs: number | null = null;
  #isOutage = false;
  #hadQuorum = false;

  constructor(self: string, config: ElectionConfig, sessions: () => readonly Session[]) {
    this.#self = self;
    this.#sessions = sessions;
    this.#config = config;
  }

  /** Call this first in each step. */
  onStep(hasQuorum: boolean, { elapsedUs }: Now): void {
    const { leaseUs, renewUs } = this.#config;
    this.#excusedUntilUs ??= elapsedUs + leaseUs;
    // A renewal must be nearly R late to cost the quorum.
    if (elapsedUs - this.#dueUs >= 0.75 * renewUs)
      this.#excusedUntilUs = Math.max(this.#excusedUntilUs, elapsedUs + renewUs);
    if (!hasQuorum && elapsedUs >= this.#excusedUntilUs) this.#isOutage = true;
  }

  /** Call this last in each step. */
  expectStep(atUs: number, { elapsedUs }: Now): void {
    this.#dueUs = Math.max(atUs, elapsedUs);
  }

  /** Call this when the quorum has come. @returns Null if there is nobody to wait for. */
  end({ elapsedUs }: Now): Comeback | null {
    const { renewUs } = this.#config;
    const open = this.#sessions().filter(({ isOpen }) => isOpen);
    const [wasOutage, hadQuorum] = [this.#isOutage, this.#hadQuorum];
    this.#isOutage = false;
    this.#hadQuorum = true;
    const startUs = Math.max(...open.map((one) => one.startsAtUs));
    if (startUs > elapsedUs - renewUs) {
      // All nodes knew when that voter would serve, so they come together.
      const tripUs = Math.max(...open.map((one) => one.tripUs));
      return { waitUs: Math.min(renewUs, renewUs / 8 + TRIPS_TO_BID * tripUs), isStart: true };
    }
    if (!wasOutage) return null;
    // Nodes greet a silent voter every R/2, so with this a job is delayed by 2R at most.
    const waitUs = Math.min(Math.max(renewUs, ARP_RETRY_US), 1.5 * renewUs);
    if (hadQuorum) return { waitUs, isStart: false };
    // Voters whose wait ended earlier were up before their network, as after a power cut. The nodes
    // must first find each other, and ask their seeds less often. Otherwise they boot one by one.
    // A node without a vote was cut off during those waits, and cannot tell.
    const isVoter = this.#sessions().some(({ voter }) => voter === this.#self);
    return startUs > -Infinity || !isVoter ? { waitUs: 2 * renewUs, isStart: false } : null;
  }
}
