import { mix32 } from '../../common/hash.ts';
import type { Member } from '../../common/member.ts';
import type { Bytes } from '../../common/wire/wire-types.ts';

/** The longest value that travels inside its record. A longer one is a long value. Bytes. */
export const RECORD_MAX = 256;
/** The longest value that a leader can save for the next one. Bytes. */
export const VALUE_MAX = 4_096;
/** With the longest header, a part fits the smallest `packetBudgetBytes`. */
export const PART_BYTES = 960;

/** Stands for a long value in a message. The receiver fetches the bytes if it lacks them. */
export interface Reference {
  readonly length: number;
  /** A hash of the bytes, in 32 hex digits. */
  readonly digest: string;
}

export const isReference = (value: Bytes | Reference | null): value is Reference =>
  value !== null && 'digest' in value;

export const refersTo = (value: Bytes | Reference | null | undefined, digest: string): boolean =>
  value !== undefined && isReference(value) && value.digest === digest;

export const isLong = (value: Bytes | Reference | null): boolean =>
  value !== null && value.length > RECORD_MAX;

/**
 * The size with which a value counts towards the voters' limit on bytes. All short values count as
 * the same size, so that a full voter never refuses to replace one (record.D17).
 */
export const roomOf = (value: Bytes | Reference | null): number =>
  value === null ? 0 : Math.max(RECORD_MAX, value.length);

/**
 * Whether this process is known to run 0.13, the only release beside this one that cannot read a
 * reference (value.M1, wire.W1).
 */
export const readsNoLongValues = (member: Member | undefined, boot = member?.boot): boolean =>
  member?.boot === boot && member?.version?.startsWith('0.13.') === true;

/** One bit for each part of a value, the first in the lowest. */
export const allPartsOf = ({ length }: Bytes | Reference): number =>
  2 ** Math.ceil(length / PART_BYTES) - 1;

/** Names and digests have no spaces. */
export const keyOf = (name: string, digest: string): string => `${name} ${digest}`;

const references = new WeakMap<Bytes, Reference>();

export const referenceTo = (bytes: Bytes): Reference =>
  references.getOrInsertComputed(bytes, () => ({ length: bytes.length, digest: digestOf(bytes) }));

/**
 * A hash of 128 bits. The cores also run in browsers, which have no synchronous SHA-256. It need
 * not be cryptographic, because it only tells the values of one name apart.
 */
function digestOf(bytes: Bytes): string {
  const padded = new Uint8Array(16 * Math.ceil(bytes.length / 16));
  padded.set(bytes);
  const words = new DataView(padded.buffer);
  let [a, b, c, d] = [bytes.length, 1, 2, 3];
  const stir = (w: number, x: number, y: number, z: number): void => {
    a = mix32(a ^ w) + d;
    b = mix32(b ^ x) + a;
    c = mix32(c ^ y) + b;
    d = mix32(d ^ z) + c;
    a ^= mix32(d);
    b ^= mix32(a + c);
  };
  const word = (at: number): number => words.getInt32(at, true);
  for (let at = 0; at < padded.length; at += 16)
    stir(word(at), word(at + 4), word(at + 8), word(at + 12));
  return [a, b, c, d].map((lane) => (lane >>> 0).toString(16).padStart(8, '0')).join('');
}
