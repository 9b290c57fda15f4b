import type { ScheduleHost } from './schedule-host.ts';
import type { Guarantee } from './schedule-steps.ts';

/** A leader that dies at once is known for about one lease. One known for longer has renewed. */
const SAVED_AFTER_LEASES = 2;

/**
 * What a node knows of a schedule's earlier leaders. If it then finds no record, the schedule was
 * removed, the voters have lost all disks, or its first leader was lost before its first save.
 */
export class EarlierTenures {
  readonly #host: Pick<ScheduleHost, 'elapsedMs' | 'leaseMs'>;
  #wasLed = false;
  #expectsRecord = false;
  #wasLedLong = false;
  /** A removal overlooks only a node that is out of touch. */
  #wasAway = false;
  /** Since when another node leads, on the monotonic clock; Infinity while none does. */
  #ledSinceMs = Infinity;

  constructor(host: Pick<ScheduleHost, 'elapsedMs' | 'leaseMs'>) {
    this.#host = host;
  }

  onLeader(isOther: boolean, mayBeAway: boolean): void {
    this.#wasAway ||= mayBeAway && this.#wasLed;
    this.#wasLedLong ||= this.#hasLedLong;
    this.#wasLed ||= isOther;
    this.#ledSinceMs = isOther ? Math.min(this.#ledSinceMs, this.#host.elapsedMs()) : Infinity;
  }

  /** The others may go on without this node, and a removal overlooks it. */
  onQuorumLost(): void {
    this.#expectsRecord ||= this.#wasLed;
  }

  /** @param isStored Whether the voters have confirmed a record in that tenure. */
  onOwnTenure(isStored: boolean): void {
    this.#wasLed = true;
    this.#expectsRecord ||= isStored;
  }

  /** Whether a missing record may mean a removal. At-most-once takes no chance of a second run. */
  suggestRemoval(guarantee: Guarantee): boolean {
    if (guarantee === 'at-most-once') return this.#wasLed;
    return this.#expectsRecord || (this.#wasAway && (this.#wasLedLong || this.#hasLedLong));
  }

  get #hasLedLong(): boolean {
    return this.#host.elapsedMs() - this.#ledSinceMs > SAVED_AFTER_LEASES * this.#host.leaseMs;
  }
}
