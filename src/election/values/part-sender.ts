import type { Address } from '../../common/address.ts';
import type { Bytes } from '../../common/wire/wire-types.ts';
import { type Received, type Send, WINDOW_MAX } from '../messages.ts';
import type { ElectionConfig } from '../settings.ts';
import { PART_BYTES, allPartsOf } from './reference.ts';
import { Turns } from './turns.ts';

export const WINDOW_FIRST = 2;
/** Further peers get no answer, and ask again. */
const PEERS_MAX = 4_096;
/** A turn lasts for one whole value, or for the window if that is larger. */
const TURN_PARTS = 5;
const TIMEOUT_MIN_US = 20_000;
const NO_BYTES = new Uint8Array(0);

interface Flight {
  readonly serial: number;
  readonly id: number;
  readonly index: number;
  readonly sentUs: number;
}

interface Peer {
  address: Address;
  /** The parts that the peer's last request asked for. */
  wanted: Received<'fetch'>['wanted'];
  /** The serial of the last part that it has got. */
  received: number;
  /** The parts without an acknowledgement, the oldest first. */
  flights: Flight[];
  window: number;
  /**
   * The last serial that was sent before the window was halved. Only a later part can halve it
   * again.
   */
  halvedAt: number;
  /** How many more parts it gets before a waiting peer has its turn. */
  turn: number;
  /**
   * The window does not grow before this time. It is set when even the initial window makes parts
   * queue on the link.
   */
  steadyUs: number;
  isQuick: boolean;
  shortestUs: number;
  timeoutUs: number;
  askedUs: number;
  /** When the first part was sent since the last acknowledgement; Infinity: none was. */
  unansweredUs: number;
}

/**
 * Answers requests for the parts of long values. A part is sent only in answer to a request, and so
 * slowly that no queue builds up in front of the renewals (value.P2, P3).
 */
export class PartSender {
  readonly #config: ElectionConfig;
  readonly #send: Send;
  readonly #find: (name: string, digest: string) => Bytes | null;
  /** By name, in the order in which they get their turns. */
  readonly #peers = new Map<string, Peer>();
  #serial = 0;

  constructor(
    config: ElectionConfig,
    send: Send,
    find: (name: string, digest: string) => Bytes | null,
  ) {
    this.#config = config;
    this.#send = send;
    this.#find = find;
  }

  get isSlow(): boolean {
    for (const { isQuick, wanted } of this.#peers.values())
      if (!isQuick && wanted.length > 0) return true;
    return false;
  }

  /** For how long `name` has asked for parts without getting any. Microseconds. */
  stalledUs(name: string): number {
    const peer = this.#peers.get(name);
    return peer === undefined ? 0 : Math.max(0, peer.askedUs - peer.unansweredUs);
  }

  onFetch(address: Address, { from, received, wanted }: Received<'fetch'>, nowUs: number): void {
    if (this.#peers.size >= PEERS_MAX && !this.#peers.has(from)) return;
    const peer = this.#peers.getOrInsertComputed(from, () => ({
      address,
      wanted,
      received,
      flights: [],
      window: WINDOW_FIRST,
      halvedAt: 0,
      turn: 0,
      steadyUs: -Infinity,
      isQuick: false,
      shortestUs: Infinity,
      timeoutUs: this.#config.renewUs / 2,
      askedUs: nowUs,
      unansweredUs: Infinity,
    }));
    if (received !== peer.received) peer.unansweredUs = Infinity;
    peer.received = received;
    peer.address = address;
    peer.wanted = wanted;
    peer.askedUs = nowUs;
    const count = peer.flights.findIndex(({ serial }) => serial === received) + 1;
    if (count > 0) this.#acknowledge(peer, peer.flights.splice(0, count), nowUs);
  }

  /** Widens the window while parts arrive without delay or loss, and halves it otherwise. */
  #acknowledge(peer: Peer, flights: readonly Flight[], nowUs: number): void {
    const { leaseUs, renewUs } = this.#config;
    const last = flights.at(-1)!;
    const tripUs = nowUs - last.sentUs;
    peer.isQuick = tripUs < renewUs / 8;
    peer.shortestUs = Math.min(peer.shortestUs, tripUs);
    peer.timeoutUs = Math.max(TIMEOUT_MIN_US, 3 * tripUs);
    const isLost = ({ id, index }: Flight): boolean =>
      peer.wanted.some((one) => one.id === id && ((one.parts >> index) & 1) === 1);
    const isQueued = tripUs > Math.min(renewUs, peer.shortestUs + renewUs / 8);
    if (isQueued && peer.window <= WINDOW_FIRST) peer.steadyUs = nowUs + leaseUs;
    if (isQueued || flights.some(isLost)) this.#halve(peer, last);
    else if (peer.wanted.length > 0 && nowUs >= peer.steadyUs)
      peer.window = Math.min(WINDOW_MAX, peer.window + flights.length);
  }

  #halve(peer: Peer, { serial }: Flight): void {
    if (serial <= peer.halvedAt) return;
    peer.window = Math.max(1, peer.window >> 1);
    peer.halvedAt = this.#serial;
  }

  /** @returns When to call again. */
  advance(nowUs: number): number {
    if (this.#peers.size === 0) return Infinity;
    const { leaseUs } = this.#config;
    const turns = new Turns();
    const served: Peer[] = [];
    const waiting: (readonly [string, Peer])[] = [];
    for (const [name, peer] of this.#peers) {
      if (nowUs >= expiryUs(peer)) {
        const last = peer.flights.at(-1)!;
        this.#halve(peer, last);
        peer.flights = [];
        peer.turn = 0;
        peer.timeoutUs = Math.min(2 * peer.timeoutUs, leaseUs / 2);
        if (peer.askedUs <= last.sentUs) peer.wanted = []; // a peer that still runs asks again
      }
      if (peer.wanted.length === 0) peer.turn = 0;
      if (peer.flights.length > 0 || peer.turn > 0) {
        if (!turns.take(peer.isQuick)) peer.turn = 0;
        served.push(peer);
      } else if (peer.wanted.length > 0) waiting.push([name, peer]);
      // An idle peer is forgotten, because its window and its round trip time may be outdated.
      else if (nowUs > peer.askedUs + leaseUs) this.#peers.delete(name);
    }
    let isCrowded = false;
    for (const [name, peer] of waiting) {
      if (!turns.take(peer.isQuick)) {
        isCrowded = true;
        continue;
      }
      this.#peers.delete(name);
      this.#peers.set(name, peer);
      peer.turn = Math.max(TURN_PARTS, peer.window);
      served.push(peer);
    }
    let nextUs = Infinity;
    for (const peer of served) {
      if (!isCrowded && peer.turn > 0) peer.turn = WINDOW_MAX + 1;
      this.#sendParts(peer, nowUs);
      nextUs = Math.min(nextUs, expiryUs(peer));
    }
    return nextUs;
  }

  #sendParts(peer: Peer, nowUs: number): void {
    const { flights, window } = peer;
    for (const { id, name, digest, parts } of peer.wanted) {
      if (flights.length >= window || peer.turn === 0) return;
      const value = this.#find(name, digest);
      // One empty part says that the value has been replaced.
      const missing = value === null ? 1 : parts & allPartsOf(value);
      for (let index = 0; missing >> index > 0; index += 1) {
        if (((missing >> index) & 1) === 0) continue;
        if (flights.some((one) => one.id === id && one.index === index)) continue;
        if (flights.length >= window || peer.turn === 0) return;
        const serial = (this.#serial += 1);
        const bytes = value?.subarray(index * PART_BYTES, (index + 1) * PART_BYTES) ?? NO_BYTES;
        flights.push({ serial, id, index, sentUs: nowUs });
        peer.turn -= 1;
        peer.unansweredUs = Math.min(peer.unansweredUs, nowUs);
        this.#send(peer.address, { type: 'part', serial, window, id, index, bytes });
      }
    }
    if (flights.length === 0) peer.wanted = [];
  }
}

/** When the parts under way count as lost. */
const expiryUs = ({ flights, timeoutUs }: Peer): number =>
  (flights.at(-1)?.sentUs ?? Infinity) + timeoutUs;
