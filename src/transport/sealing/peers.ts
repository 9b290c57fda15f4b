import type { Address } from '../../common/address.ts';

/**
 * Datagrams are kept in case their receiver has restarted: this many per address, for this many
 * addresses, and for this long.
 */
const HELD_MAX = 8;
const ADDRESSES_HELD_MAX = 64;
const RESEND_MAX_AGE_MS = 250;
/**
 * Of this many per address, the numbers are kept. A receiver in a flood reads and challenges only
 * the first datagrams of a burst.
 */
const NUMBERS_HELD_MAX = 32;
/** A challenge counts only if its datagram was sent less than this long ago. */
const CHALLENGE_MAX_AGE_MS = 2_000;
/** The same at a first contact, where it replaces no session. A busy seed answers that late. */
const FIRST_CHALLENGE_MAX_AGE_MS = 20_000;
/** Addresses whose session is remembered. */
const ADDRESSES_MAX = 8_192;

interface Held {
  /** Null once `HELD_MAX` later ones are kept. */
  plain: Uint8Array | null;
  /** The session that it was sealed for. */
  readonly session: number;
  readonly number: number;
  readonly sentMs: number;
}

/** Remembers which session runs at which address, and what was sent there lately. */
export class Peers {
  readonly #sessions = new Map<Address, number>();
  readonly #held = new Map<Address, Held[]>();

  /** The short id of the session at `address`; 0: not known. */
  sessionAt(address: Address): number {
    return this.#sessions.get(address) ?? 0;
  }

  record(address: Address, session: number): void {
    if (this.#sessions.get(address) === session) return;
    this.#sessions.delete(address);
    if (this.#sessions.size >= ADDRESSES_MAX)
      this.#sessions.delete(this.#sessions.keys().next().value!);
    this.#sessions.set(address, session);
  }

  /** Keeps a datagram, because it must be sent again if its receiver has restarted. */
  hold(to: Address, plain: Uint8Array, session: number, number: number, nowMs: number): void {
    const held = this.#held.get(to) ?? [];
    this.#held.delete(to);
    if (this.#held.size >= ADDRESSES_HELD_MAX) this.#held.delete(this.#held.keys().next().value!);
    this.#held.set(to, held);
    held.push({ plain: new Uint8Array(plain), session, number, sentMs: nowMs });
    if (held.length > HELD_MAX) held[held.length - 1 - HELD_MAX]!.plain = null;
    if (held.length > NUMBERS_HELD_MAX) held.shift();
  }

  /**
   * Drops the kept datagrams when the numbers start again, so that they are not taken for later
   * ones.
   */
  forgetSent(): void {
    this.#held.clear();
  }

  /**
   * Called for a challenge: datagram `number` was not sealed for `session`, which has received it.
   * The challenge may come from another address than the datagram went to, because a host with
   * several addresses answers from the one that its routes prefer.
   *
   * @returns Where the datagram went, and what to send there again, oldest first; null if no such
   * datagram was sent.
   */
  challenged(
    number: number,
    session: number,
    nowMs: number,
  ): { readonly to: Address; readonly again: readonly Uint8Array[] } | null {
    for (const [to, held] of this.#held) {
      const asked = held.find((datagram) => datagram.number === number);
      if (asked === undefined) continue;
      const mostMs = this.#sessions.has(to) ? CHALLENGE_MAX_AGE_MS : FIRST_CHALLENGE_MAX_AGE_MS;
      if (nowMs - asked.sentMs >= mostMs) return null;
      this.#held.delete(to);
      const isMissing = (datagram: Held): boolean =>
        datagram.number >= number && datagram.session !== session;
      const again = held
        .filter((datagram) => isMissing(datagram) && nowMs - datagram.sentMs < RESEND_MAX_AGE_MS)
        .flatMap(({ plain }) => (plain === null ? [] : [plain]));
      return { to, again };
    }
    return null;
  }
}
