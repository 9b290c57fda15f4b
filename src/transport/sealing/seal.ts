import {
  type KeyObject,
  createCipheriv,
  createDecipheriv,
  createHmac,
  createSecretKey,
} from 'node:crypto';
import { u32At, u48At, writeU32, writeU48 } from '../../common/wire/bytes.ts';
import { SEALED_MAGIC } from '../envelope.ts';
import type { ClusterKey } from './secret.ts';

/*
 * A sealed datagram:
 *
 *   0        b4
 *   1        version (high half), type (low half)
 *   2 … 5    check: the sender knew the shared key when it drew this session
 *   6 … 17   the sender's session, 12 random bytes
 *   18 … 21  first 4 bytes of the receiver's session; 0 while it is not known
 *   22 … 27  number, counting up over everything that the session sends
 *   28 …     the datagram, encrypted
 *   last 16  AES-256-GCM tag over all of it
 */

const VERSION = 1;
export const Type = { data: 0, challenge: 1 } as const;
export const SESSION_BYTES = 12;
const HEADER_BYTES = 28;
const TAG_BYTES = 16;
/** What sealing adds to a datagram. */
export const SEAL_BYTES = HEADER_BYTES + TAG_BYTES;
const CIPHER = 'aes-256-gcm';
const OPTIONS = { authTagLength: TAG_BYTES };

/**
 * The key of one session, derived from one shared key. Each session has its own key, so its numbers
 * may start at 0.
 */
export interface SessionKey {
  readonly cipherKey: KeyObject;
  readonly check: number;
}

export function sessionKey({ root }: ClusterKey, session: Uint8Array): SessionKey {
  const derived = createHmac('sha512', root).update(session).digest();
  return { cipherKey: createSecretKey(derived.subarray(0, 32)), check: u32At(derived, 32) };
}

/** Short id of a session. Never 0, which means "not known". */
export function shortId(session: Uint8Array): number {
  return u32At(session, 0) || 1;
}

/**
 * The nonce is the datagram's number. No session uses a number twice, and no two sessions share a
 * key.
 */
const nonce = new Uint8Array(12);
function nonceOf(number: number): Uint8Array {
  writeU48(nonce, 6, number);
  return nonce;
}

/** The header of a sealed datagram. Do not trust it before the tag is checked. */
export interface Header {
  readonly type: number;
  readonly check: number;
  readonly session: Uint8Array;
  readonly to: number;
  readonly number: number;
}

export function seal(
  type: number,
  session: Uint8Array,
  key: SessionKey,
  to: number,
  number: number,
  plain: Uint8Array,
): Uint8Array {
  const sealed = new Uint8Array(SEAL_BYTES + plain.length);
  sealed[0] = SEALED_MAGIC;
  sealed[1] = (VERSION << 4) | type;
  writeU32(sealed, 2, key.check);
  sealed.set(session, 6);
  writeU32(sealed, 18, to);
  writeU48(sealed, 22, number);
  const cipher = createCipheriv(CIPHER, key.cipherKey, nonceOf(number), OPTIONS);
  cipher.setAAD(sealed.subarray(0, HEADER_BYTES));
  sealed.set(cipher.update(plain), HEADER_BYTES);
  cipher.final();
  sealed.set(cipher.getAuthTag(), HEADER_BYTES + plain.length);
  return sealed;
}

/** The header's `to`, without the cost of its other fields; 0 if the datagram is too short. */
export function receiverOf(sealed: Uint8Array): number {
  return sealed.length < SEAL_BYTES ? 0 : u32At(sealed, 18);
}

/** The short id of the header's `session`. */
export function senderOf(sealed: Uint8Array): number {
  return u32At(sealed, 6) || 1;
}

/** @returns Null if it is not a sealed datagram of a known version. */
export function readHeader(sealed: Uint8Array): Header | null {
  if (sealed.length < SEAL_BYTES || sealed[0] !== SEALED_MAGIC || sealed[1]! >> 4 !== VERSION)
    return null;
  return {
    type: sealed[1]! & 0x0f,
    check: u32At(sealed, 2),
    session: sealed.subarray(6, 18),
    to: receiverOf(sealed),
    number: u48At(sealed, 22),
  };
}

/** @returns Null if it was sealed with another key, or changed. */
export function open(sealed: Uint8Array, { number }: Header, key: SessionKey): Uint8Array | null {
  const decipher = createDecipheriv(CIPHER, key.cipherKey, nonceOf(number), OPTIONS);
  decipher.setAAD(sealed.subarray(0, HEADER_BYTES));
  decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES));
  const plain = decipher.update(sealed.subarray(HEADER_BYTES, sealed.length - TAG_BYTES));
  try {
    decipher.final();
    return plain;
  } catch {
    return null;
  }
}
