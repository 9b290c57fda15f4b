import type { Address } from '../../common/address.ts';
import type { Now } from '../../common/clocks.ts';
import type { Bytes } from '../../common/wire/wire-types.ts';
import { type Body, type Received, type Send, WANTED_MAX } from '../messages.ts';
import type { ElectionConfig } from '../settings.ts';
import { WINDOW_FIRST } from './part-sender.ts';
import { PART_BYTES, type Reference, allPartsOf, keyOf, referenceTo } from './reference.ts';
import { Turns } from './turns.ts';

/** A source that has sent no part for this many leases is given up (value.P4). */
export const SILENT_LEASES = 2;
const CREDIT_MAX = 3;

/** `gone`: the source has replaced the value. `silent`: its parts do not arrive. */
export type Fetched = Bytes | 'gone' | 'silent';
export type OnFetched = (outcome: Fetched, now: Now) => void;

interface Fetch {
  readonly id: number;
  readonly name: string;
  readonly reference: Reference;
  readonly callers: OnFetched[];
  /** Null until the first part has come, so that a waiting value takes no memory. */
  bytes: Uint8Array | null;
  /** One bit for each part that has not come. */
  missing: number;
}

interface Source {
  /** Null: the membership does not know the node, so it counts as silent. */
  address: Address | null;
  /** By `keyOf`, the oldest first. */
  readonly fetches: Map<string, Fetch>;
  /** The fetches that the last request has named. Parts of other fetches are ignored. */
  asked: readonly Fetch[];
  /** The serial of the last part, and whether the source has yet to hear of it. */
  received: number;
  owesAnswer: boolean;
  /** How many parts the source sends without an acknowledgement. */
  window: number;
  /**
   * How many more late parts make the source count as slow. A single late part is not enough,
   * because it may be due to packet loss.
   */
  credit: number;
  askedUs: number;
  /** How long a request waits for a part before it is repeated. */
  timeoutUs: number;
  /** When the first request since the last part was sent; Infinity if there was none. */
  unansweredUs: number;
}

interface Options {
  readonly config: ElectionConfig;
  readonly send: Send;
  readonly find: (name: string, digest: string) => Bytes | null;
  readonly onJoined: (name: string, value: Bytes) => void;
}

/**
 * Fetches long values in parts, and joins them. Each request names all parts that are wanted next,
 * and acknowledges those that have come, so a lost datagram needs no replay (value.P2).
 */
export class PartFetcher {
  readonly #options: Options;
  /** The sources by their names, in the order in which they get their turns. */
  readonly #sources = new Map<string, Source>();
  #id = 0;

  constructor(options: Options) {
    this.#options = options;
  }

  get isSlow(): boolean {
    for (const { credit, fetches } of this.#sources.values())
      if (credit === 0 && fetches.size > 0) return true;
    return false;
  }

  /** Calls `done` once, in a later step. */
  fetch(
    from: string,
    address: Address | null,
    name: string,
    reference: Reference,
    done: OnFetched,
  ): void {
    const source = this.#sources.getOrInsertComputed(from, () => ({
      address,
      fetches: new Map(),
      asked: [],
      received: 0,
      owesAnswer: false,
      window: WINDOW_FIRST,
      credit: 0,
      askedUs: -Infinity,
      timeoutUs: this.#options.config.renewUs / 16,
      unansweredUs: Infinity,
    }));
    source.address = address;
    const missing = allPartsOf(reference);
    const fetch: Fetch = {
      id: (this.#id += 1),
      name,
      reference,
      callers: [],
      bytes: null,
      missing,
    };
    source.fetches.getOrInsert(keyOf(name, reference.digest), fetch).callers.push(done);
  }

  onPart({ from, serial, window, id, index, bytes }: Received<'part'>, now: Now): void {
    const source = this.#sources.get(from);
    if (source === undefined) return;
    if (source.unansweredUs < Infinity) this.#measure(source, now.elapsedUs - source.unansweredUs);
    source.unansweredUs = Infinity;
    source.received = serial;
    source.owesAnswer = true;
    source.window = window;
    const fetch = source.asked.find((one) => one.id === id && one.missing !== 0);
    const outcome = fetch && (bytes.length === 0 ? 'gone' : join(fetch, index, bytes));
    if (!outcome) return;
    if (outcome !== 'gone') this.#options.onJoined(fetch.name, outcome);
    this.#endTurn(from, source);
    end(source, fetch, outcome, now);
  }

  /** @param gapUs The time since the request that followed the last part: about a round trip. */
  #measure(source: Source, gapUs: number): void {
    const { renewUs } = this.#options.config;
    source.credit = gapUs < renewUs / 8 ? CREDIT_MAX : Math.max(0, source.credit - 1);
    source.timeoutUs = source.credit > 0 ? renewUs / 16 : Math.max(2 * gapUs, source.timeoutUs / 2);
  }

  #endTurn(name: string, source: Source): void {
    this.#sources.delete(name);
    this.#sources.set(name, source);
  }

  /** Sends the requests that are due. @returns When to call again. */
  advance(now: Now): number {
    if (this.#sources.size === 0) return Infinity;
    const { config, send } = this.#options;
    const nowUs = now.elapsedUs;
    let nextUs = Infinity;
    const turns = new Turns();
    for (const [name, source] of [...this.#sources]) {
      const { fetches, address, received } = source;
      if (nowUs >= source.unansweredUs + SILENT_LEASES * config.leaseUs) {
        source.unansweredUs = Infinity;
        for (const fetch of [...fetches.values()]) end(source, fetch, 'silent', now);
        nextUs = -Infinity; // the callers have news
      }
      const hasTurn = fetches.size > 0 && turns.take(source.credit > 0);
      const isAwaited = hasTurn && source.asked.length > 0 && !source.owesAnswer;
      const isLate = isAwaited && nowUs >= source.askedUs + source.timeoutUs;
      if (isLate) source.timeoutUs = Math.min(2 * source.timeoutUs, config.renewUs);
      if (isLate && source.timeoutUs === config.renewUs) this.#endTurn(name, source);
      if (source.owesAnswer || isLate || (hasTurn && !isAwaited)) {
        const count = fetches.size;
        source.asked = hasTurn ? this.#nextOf(source, now) : [];
        if (fetches.size < count) nextUs = -Infinity;
        source.owesAnswer = false;
        source.askedUs = nowUs;
        source.unansweredUs = Math.min(source.unansweredUs, nowUs);
        if (source.asked.length === 0) source.unansweredUs = Infinity;
        if (address !== null)
          send(address, { type: 'fetch', received, wanted: source.asked.map(wantedOf) });
      }
      if (hasTurn) nextUs = Math.min(nextUs, source.askedUs + source.timeoutUs);
      else if (fetches.size === 0 && nowUs > source.askedUs + config.leaseUs)
        this.#sources.delete(name);
    }
    return nextUs;
  }

  /** The oldest fetches, with enough parts to keep the source busy until the next request. */
  #nextOf(source: Source, now: Now): readonly Fetch[] {
    const next: Fetch[] = [];
    let parts = 0;
    for (const fetch of source.fetches.values()) {
      if (parts >= 2 * source.window || next.length === WANTED_MAX) break;
      // Another source may have sent the value meanwhile.
      const known = this.#options.find(fetch.name, fetch.reference.digest);
      if (known !== null) end(source, fetch, known, now);
      else {
        next.push(fetch);
        parts += fetch.missing.toString(2).replaceAll('0', '').length;
      }
    }
    return next;
  }
}

const wantedOf = ({ id, name, reference, missing }: Fetch): Body<'fetch'>['wanted'][number] => ({
  id,
  name,
  digest: reference.digest,
  parts: missing,
});

/** @returns The value once it is whole and matches its digest (value.P1); null until then. */
function join(fetch: Fetch, index: number, part: Bytes): Bytes | 'gone' | null {
  const { length, digest } = fetch.reference;
  const offset = index * PART_BYTES;
  if (part.length !== Math.min(PART_BYTES, length - offset)) return null;
  const bytes = (fetch.bytes ??= new Uint8Array(length));
  bytes.set(part, offset);
  fetch.missing &= ~(1 << index);
  if (fetch.missing !== 0) return null;
  return referenceTo(bytes).digest === digest ? bytes : 'gone';
}

function end(source: Source, fetch: Fetch, outcome: Fetched, now: Now): void {
  fetch.missing = 0;
  source.fetches.delete(keyOf(fetch.name, fetch.reference.digest));
  for (const done of fetch.callers) done(outcome, now);
}
