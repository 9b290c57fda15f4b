import type { Address } from '../common/address.ts';

/** For so long Linux asks who has an address, and keeps the datagrams for it. */
const ARP_WAIT_MS = 3_000;
/** About what Linux charges for a datagram beside its bytes. */
const OVERHEAD_BYTES = 1_000;

/** What was sent to one address since it was last heard. */
interface Unanswered {
  readonly sinceMs: number;
  bytes: number;
  requests: number;
}

/**
 * Keeps room in the socket's send buffer. A datagram for a host that is switched off waits there for
 * an ARP answer, and once the buffer is full, no renewal leaves either. A process cannot ask how full
 * it is, so this class counts all that may still be in it. When that is much, nothing more is sent
 * to addresses that have left requests unanswered.
 */
export class SendBudget {
  readonly #bufferBytes: number;
  readonly #nowMs: () => number;
  /** The oldest first. */
  readonly #unanswered = new Map<Address, Unanswered>();
  #bytes = 0;

  /** @param nowMs Reads a monotonic clock. */
  constructor(bufferBytes: number, nowMs: () => number) {
    this.#bufferBytes = bufferBytes;
    this.#nowMs = nowMs;
  }

  /**
   * @param isRequest A peer that runs would answer this datagram.
   * @returns Whether to send it. If so, it counts as sent.
   */
  admit(to: Address, datagramBytes: number, isRequest: boolean): boolean {
    const nowMs = this.#nowMs();
    for (const [address, { sinceMs }] of this.#unanswered) {
      if (nowMs - sinceMs < ARP_WAIT_MS) break;
      this.release(address);
    }
    const sent = this.#unanswered.get(to) ?? { sinceMs: nowMs, bytes: 0, requests: 0 };
    if (sent.requests >= this.#requestsMax) return false;
    this.#unanswered.set(to, sent);
    sent.requests += Number(isRequest);
    sent.bytes += datagramBytes + OVERHEAD_BYTES;
    this.#bytes += datagramBytes + OVERHEAD_BYTES;
    return true;
  }

  /** Call this when an address was heard, because nothing waits for a host that runs. */
  release(address: Address): void {
    this.#bytes -= this.#unanswered.get(address)?.bytes ?? 0;
    this.#unanswered.delete(address);
  }

  /** One request always goes out, because only that tells who runs. A second covers a loss. */
  get #requestsMax(): number {
    const share = this.#bytes / this.#bufferBytes;
    return share < 1 / 2 ? Infinity : share < 3 / 4 ? 2 : 1;
  }
}
