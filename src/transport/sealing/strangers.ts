import type { Address } from '../../common/address.ts';

/**
 * More datagrams of strangers in one second are a flood. This is below `STRAYS_PER_SECOND`, so that
 * one address cannot use that up.
 */
export const FLOOD_PER_SECOND = 500;
/** In a flood, this many datagrams of each address are read in each turn. */
export const STRANGER_SHARE = 2;
export const TURN_MS = 100;
/** Addresses that are counted in one turn. Further ones pass, as a new member may be among them. */
export const STRANGERS_MAX = 1_024;

/**
 * Rations the work for strangers: senders that do not name both our session and the one that is
 * known at their address. Finding out that a datagram is worthless costs many times as much as
 * receiving it. A member that is new, has moved or has restarted is a stranger too, so each address
 * has a share of its own, which a flood from elsewhere cannot use up.
 */
export class Strangers {
  // Counted apart, or what a member sent to our former session would shut out its next try.
  readonly #forUs = new Map<Address, number>();
  readonly #forOthers = new Map<Address, number>();
  #secondEndMs = -Infinity;
  #turnEndMs = -Infinity;
  #floodEndMs = -Infinity;
  #inSecond = 0;

  /** @param isForUs Whether the datagram names this node's present session. */
  admits(from: Address, isForUs: boolean, nowMs: number): boolean {
    if (!this.#countsAsFlood(nowMs)) return true;
    if (nowMs >= this.#turnEndMs) {
      this.#turnEndMs = nowMs + TURN_MS;
      this.#forUs.clear();
      this.#forOthers.clear();
    }
    const counts = isForUs ? this.#forUs : this.#forOthers;
    const count = counts.get(from) ?? 0;
    if (count >= STRANGER_SHARE) return false;
    if (count > 0 || counts.size < STRANGERS_MAX) counts.set(from, count + 1);
    return true;
  }

  /** A flood lasts through the next second, so that it need not be found anew in each. */
  #countsAsFlood(nowMs: number): boolean {
    if (nowMs >= this.#secondEndMs) {
      this.#secondEndMs = nowMs + 1_000;
      this.#inSecond = 0;
    }
    this.#inSecond += 1;
    if (this.#inSecond > FLOOD_PER_SECOND) this.#floodEndMs = this.#secondEndMs + 1_000;
    return nowMs < this.#floodEndMs;
  }
}
