import type { Address } from '../../common/address.ts';
import type { Now } from '../../common/clocks.ts';
import type { Bytes } from '../../common/wire/wire-types.ts';
import type { ElectionBody, Received, SavedRecord, Send, SentRecord } from '../messages.ts';
import type { ElectionConfig } from '../settings.ts';
import { type OnFetched, PartFetcher } from './part-fetcher.ts';
import { PartSender } from './part-sender.ts';
import { type Reference, isLong, isReference, keyOf, referenceTo } from './reference.ts';

/** How many recently sent or fetched values stay cached, even after they have been replaced. */
const RECENT_MAX = 1_024;

interface Options {
  readonly config: ElectionConfig;
  readonly send: Send;
  readonly addressOf: (name: string) => Address | null;
  /** Returns the values that this node already stores for a name, as a voter or as its leader. */
  readonly held: (name: string) => readonly (Bytes | null)[];
}

/**
 * Carries values that do not fit into a message. The message has a reference instead, and its
 * receiver fetches the bytes if it lacks them. A long value therefore never makes a state or a
 * renewal larger, and no renewal waits for a part (value.P1 to P4).
 */
export class LongValues {
  readonly #options: Options;
  readonly #sender: PartSender;
  readonly #fetcher: PartFetcher;
  /** By `keyOf`, the oldest first. */
  readonly #recent = new Map<string, Bytes>();

  constructor(options: Options) {
    this.#options = options;
    const { config, send } = options;
    const find = (name: string, digest: string): Bytes | null => this.find(name, digest);
    const onJoined = (name: string, value: Bytes): void => void this.#keep(name, value);
    this.#sender = new PartSender(config, send, find);
    this.#fetcher = new PartFetcher({ config, send, find, onJoined });
  }

  /** The message with a reference in place of each long value. */
  refer(body: ElectionBody): ElectionBody {
    if (body.type === 'recalled') return { ...body, records: this.#referAll(body.records) };
    if (body.type !== 'packet' && body.type !== 'answer') return body;
    if (!body.states.some(hasLongValue)) return body;
    return { ...body, states: this.#referAll<Named>(body.states) } as ElectionBody;
  }

  #referAll<T extends Named>(all: readonly T[]): readonly T[] {
    return all.map((one) => {
      const { name, record } = one;
      if (!hasLongValue(one) || isReference(record!.value)) return one;
      return { ...one, record: { ...record, value: this.#keep(name, record!.value!) } };
    });
  }

  /** The record with its bytes; null if they must be fetched first. */
  resolve(name: string, record: SentRecord): SavedRecord | null {
    if (!isReference(record.value)) return record as SavedRecord;
    const value = this.find(name, record.value.digest);
    return value && { ...record, value };
  }

  /** Fetches a value from the node that has sent its reference. Calls `done` in a later step. */
  fetch(
    from: string,
    name: string,
    reference: Reference,
    done: OnFetched,
    address = this.#options.addressOf(from),
  ): void {
    this.#fetcher.fetch(from, address, name, reference, done);
  }

  /** Whether parts may be queuing on this node's link, which counts as a backlog (session.S15). */
  get mayBeQueuing(): boolean {
    return this.#sender.isSlow || this.#fetcher.isSlow;
  }

  /** See `PartSender.stalledUs`. */
  stalledUs(peer: string): number {
    return this.#sender.stalledUs(peer);
  }

  receive(from: Address, message: Received<'fetch'> | Received<'part'>, now: Now): void {
    if (message.type === 'part') this.#fetcher.onPart(message, now);
    else this.#sender.onFetch(from, message, now.elapsedUs);
  }

  /** @returns When to call again. */
  advance(now: Now): number {
    return Math.min(this.#fetcher.advance(now), this.#sender.advance(now.elapsedUs));
  }

  /** The bytes of a long value, if this node has them. */
  find(name: string, digest: string): Bytes | null {
    const matches = (value: Bytes | null): boolean =>
      isLong(value) && referenceTo(value!).digest === digest;
    return this.#recent.get(keyOf(name, digest)) ?? this.#options.held(name).find(matches) ?? null;
  }

  #keep(name: string, value: Bytes): Reference {
    const reference = referenceTo(value);
    const key = keyOf(name, reference.digest);
    this.#recent.delete(key);
    this.#recent.set(key, value);
    if (this.#recent.size > RECENT_MAX) this.#recent.delete(this.#recent.keys().next().value!);
    return reference;
  }
}

interface Named {
  readonly name: string;
  readonly record: SentRecord | null;
}

const hasLongValue = ({ record }: Named): boolean => record !== null && isLong(record.value);
