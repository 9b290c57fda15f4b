import type { Address } from '../../common/address.ts';
import { writeU48, u48At } from '../../common/wire/bytes.ts';
import type { Sealing } from '../../common/sealing.ts';
import { DATAGRAM_MAX } from '../../common/limits.ts';
import { MAGIC } from '../envelope.ts';
import type { Transport, TransportHandlers, TransportInfo } from '../transport.ts';
import { Peers } from './peers.ts';
import { ReplayWindow } from './replay-window.ts';
import {
  type Header,
  SEAL_BYTES,
  SESSION_BYTES,
  type SessionKey,
  Type,
  open,
  readHeader,
  receiverOf,
  seal,
  senderOf,
  sessionKey,
  shortId,
} from './seal.ts';
import { type ClusterKey, isSameKey } from './secret.ts';
import { Strangers } from './strangers.ts';

/** Sessions whose numbers are remembered. Only holders of a key can start one. */
const SESSIONS_MAX = 8_192;
/** Most datagrams per session. This keeps AES-GCM far below its limits. */
const NUMBERS_MAX = 2 ** 32;
/** Datagrams for former sessions that are decrypted per second, to answer them with a challenge. */
const STRAYS_PER_SECOND = 1_000;
/**
 * Above that, one in this many is still decrypted. Otherwise a flood could shut out a node that has
 * just started.
 */
const STRAYS_IN_FLOOD = 8;
/** If a clock jumps by more than this, the host was suspended or restored from a copy. */
const CLOCK_STEP_MS = 1_000;
const NUMBER_BYTES = 6;

export interface SealedOptions {
  /** The node seals with the first key, and opens with all of them. */
  readonly keys: readonly ClusterKey[];
  readonly sealing: Sealing;
  /** Cryptographically secure random bytes. */
  readonly randomBytes: (count: number) => Uint8Array;
  readonly monotonicMs: () => number;
  readonly wallMs: () => number;
}

interface KnownSession {
  readonly key: SessionKey;
  readonly window: ReplayWindow;
}

/**
 * Encrypts and authenticates the datagrams of another transport.
 *
 * A datagram is accepted at most once, and only by the session that it was sealed for. A session
 * ends with its process, so recorded datagrams are useless after a restart and at other nodes. If a
 * node sends to a former session, it gets a challenge that names the present one, and sends again.
 */
export class SealedTransport implements Transport {
  readonly #inner: Transport;
  readonly #options: SealedOptions;
  readonly #counters: Record<string, number> = {};
  readonly #peers = new Peers();
  readonly #strangers = new Strangers();
  /** By check and session id. */
  readonly #sessions = new Map<string, KnownSession>();
  #keys: readonly ClusterKey[];
  #session: Uint8Array;
  #sessionKey: SessionKey;
  #number = 0;
  /** Dropped in a flood. A field is cheaper than a counter with a name. */
  #unread = 0;
  #wallAheadMs: number;
  #strays = { second: 0, count: 0 };
  #handlers: TransportHandlers | null = null;

  constructor(inner: Transport, options: SealedOptions) {
    this.#inner = inner;
    this.#options = options;
    this.#keys = options.keys;
    this.#session = options.randomBytes(SESSION_BYTES);
    this.#sessionKey = sessionKey(this.#keys[0]!, this.#session);
    this.#wallAheadMs = options.wallMs() - options.monotonicMs();
  }

  get counters(): Readonly<Record<string, number>> {
    return { ...this.#counters, ...(this.#unread > 0 && { 'dropped.flood': this.#unread }) };
  }

  /** Replaces the keys. Datagrams that were sealed with a removed key are no longer accepted. */
  setKeys(keys: readonly ClusterKey[]): void {
    const isKeyGone = this.#keys.some((key) => !keys.some((other) => isSameKey(key, other)));
    this.#keys = keys;
    // If that key comes back, its old datagrams must not be accepted again.
    if (isKeyGone) this.#renew();
    else this.#sessionKey = sessionKey(keys[0]!, this.#session);
  }

  open(handlers: TransportHandlers): Promise<TransportInfo> {
    this.#handlers = handlers;
    return this.#inner.open({
      ...handlers,
      onDatagram: (bytes, from) => {
        if (this.#admits(bytes, from)) this.#receive(bytes, from);
        else this.#unread += 1;
      },
    });
  }

  send(bytes: Uint8Array, to: Address): void {
    this.#inner.send(this.#outgoing(bytes, to), to);
  }

  probe(bytes: Uint8Array, to: Address): void {
    this.#inner.probe(this.#outgoing(bytes, to), to);
  }

  /** This datagram is not kept for a challenge, because this process must not send it itself. */
  prepare(plain: Uint8Array, to: Address): Uint8Array {
    if (this.#options.sealing === 'accept') return plain;
    this.#renewIfNeeded();
    return this.#seal(Type.data, this.#peers.sessionAt(to), plain);
  }

  close(): Promise<void> {
    this.#handlers = null;
    return this.#inner.close();
  }

  #outgoing(plain: Uint8Array, to: Address): Uint8Array {
    if (this.#options.sealing === 'accept') return plain;
    this.#renewIfNeeded();
    const session = this.#peers.sessionAt(to);
    this.#peers.hold(to, plain, session, this.#number, this.#options.monotonicMs());
    return this.#seal(Type.data, session, plain);
  }

  #seal(type: number, to: number, plain: Uint8Array): Uint8Array {
    const number = this.#number;
    this.#number += 1;
    return seal(type, this.#session, this.#sessionKey, to, number, plain);
  }

  /**
   * Starts a new session if this one has used up its numbers, or if a clock jumped. After a jump,
   * the host may have been restored from a copy, and two copies that use the same numbers would
   * break AES-GCM.
   */
  #renewIfNeeded(): void {
    const aheadMs = this.#options.wallMs() - this.#options.monotonicMs();
    const stepped = Math.abs(aheadMs - this.#wallAheadMs) > CLOCK_STEP_MS;
    this.#wallAheadMs = aheadMs;
    if (stepped || this.#number >= NUMBERS_MAX) this.#renew();
  }

  /** Starts a new session. Datagrams for the old one are no longer accepted. */
  #renew(): void {
    this.#session = this.#options.randomBytes(SESSION_BYTES);
    this.#sessionKey = sessionKey(this.#keys[0]!, this.#session);
    this.#number = 0;
    this.#sessions.clear();
    this.#peers.forgetSent();
    this.#count('sessions');
  }

  /** Rations strangers. Members that may send plain datagrams cannot be told from them. */
  #admits(bytes: Uint8Array, from: Address): boolean {
    if (bytes[0] === MAGIC && this.#options.sealing !== 'require') return true;
    const isForUs = receiverOf(bytes) === shortId(this.#session);
    if (isForUs && senderOf(bytes) === this.#peers.sessionAt(from)) return true;
    return this.#strangers.admits(from, isForUs, this.#options.monotonicMs());
  }

  /** The cheapest checks come first. Nothing is stored before the tag is checked. */
  #receive(bytes: Uint8Array, from: Address): void {
    if (bytes.length > DATAGRAM_MAX + SEAL_BYTES) return this.#drop('too-large');
    if (bytes[0] === MAGIC) return this.#receivePlain(bytes, from);
    const header = readHeader(bytes);
    if (header === null) return this.#drop('not-ours');
    const name = Buffer.from(bytes.buffer, bytes.byteOffset + 2, 4 + SESSION_BYTES).toString(
      'latin1',
    );
    const known = this.#sessions.get(name);
    const isForUs = header.to === shortId(this.#session);
    // Decryption costs most, so most datagrams of a flood must be dropped before it.
    if (header.type === Type.data && known?.window.isSpent(header.number))
      return this.#drop('replay');
    if (!isForUs && header.type === Type.challenge) return this.#drop('stray-challenge');
    if (!isForUs && !this.#mayOpenStray()) return this.#drop('not-for-us');
    const session = known ?? this.#derive(header);
    if (session === null) return this.#drop('unknown-key', from);
    const plain = open(bytes, header, session.key);
    if (plain === null) return this.#drop('forged');
    if (header.type === Type.challenge) return this.#onChallenge(plain, header);
    if (header.type !== Type.data) return this.#drop('not-ours');
    // This comes before the challenge, so that a copied datagram does not get one either.
    if (!session.window.take(header.number)) return this.#drop('replay');
    if (!isForUs) return this.#challenge(bytes.length, header, from);
    if (known === undefined) {
      if (this.#sessions.size >= SESSIONS_MAX) return this.#renew();
      this.#sessions.set(name, session);
    }
    this.#peers.record(from, shortId(header.session));
    this.#handlers?.onDatagram(plain, from);
  }

  #receivePlain(bytes: Uint8Array, from: Address): void {
    this.#count('plain');
    if (this.#options.sealing === 'require') return this.#drop('plain', from);
    this.#handlers?.onDatagram(bytes, from);
  }

  /** Tries each key. If the session was invented, no key matches, and nothing is decrypted. */
  #derive({ session, check }: Header): KnownSession | null {
    for (const key of this.#keys) {
      const derived = sessionKey(key, session);
      if (derived.check === check) return { key: derived, window: new ReplayWindow() };
    }
    return null;
  }

  /**
   * Called for a datagram that was sealed for another session. Tells the sender the present one.
   */
  #challenge(bytes: number, header: Header, from: Address): void {
    this.#renewIfNeeded();
    const challengeBytes = SEAL_BYTES + NUMBER_BYTES;
    if (bytes < challengeBytes) return this.#drop('not-for-us'); // an unproven address never gets more than it sent
    const body = new Uint8Array(NUMBER_BYTES);
    writeU48(body, 0, header.number);
    this.#count('challenges');
    this.#inner.send(this.#seal(Type.challenge, shortId(header.session), body), from);
  }

  #onChallenge(body: Uint8Array, header: Header): void {
    const session = shortId(header.session);
    const sent =
      body.length === NUMBER_BYTES
        ? this.#peers.challenged(u48At(body, 0), session, this.#options.monotonicMs())
        : null;
    if (sent === null) return this.#drop('stray-challenge');
    const { to, again } = sent;
    this.#peers.record(to, session);
    this.#renewIfNeeded();
    for (const plain of again) this.#inner.send(this.#seal(Type.data, session, plain), to);
  }

  #mayOpenStray(): boolean {
    const second = Math.floor(this.#options.monotonicMs() / 1_000);
    if (second !== this.#strays.second) this.#strays = { second, count: 0 };
    this.#strays.count += 1;
    const { count } = this.#strays;
    return count <= STRAYS_PER_SECOND || count % STRAYS_IN_FLOOD === 0;
  }

  #drop(reason: string, from?: Address): void {
    this.#count(`dropped.${reason}`);
    if (from !== undefined) this.#handlers?.onUnreadable?.(reason, from);
  }

  #count(name: string): void {
    this.#counters[name] = (this.#counters[name] ?? 0) + 1;
  }
}
