/*
 * Writes plain values as msgpack, byte for byte as msgpackr does.
 *
 * msgpackr keeps one list of extensions for the whole process, and asks it about every binary. So
 * an extension that the application registers for its own data would change our datagrams. Reading
 * is not affected, because `isPlain` lets no extension through.
 */

/** Many datagrams share one allocation. Each is written once and never changed. */
const SLAB_BYTES = 16_384;
/** Enough for the head of any value. */
const HEAD_BYTES = 9;
/** From this length on, a native call is faster than a loop. */
const LONG_STRING = 64;
/** msgpack never uses this byte, so the receiver drops and counts the datagram. */
const NOT_PLAIN = 0xc1;

const encoder = new TextEncoder();
let slab = new Uint8Array(SLAB_BYTES);
let view = new DataView(slab.buffer);
/** Where the present datagram begins, and where its next byte goes. */
let start = 0;
let at = 0;

/**
 * Encodes nil, booleans, numbers, strings, binaries and lists of these.
 *
 * @param reserved Bytes to leave free at the beginning.
 * @returns A view of a larger buffer.
 */
export function writePlain(value: unknown, reserved = 0): Uint8Array {
  start = at;
  makeRoom(reserved);
  at += reserved;
  write(value);
  return new Uint8Array(slab.buffer, start, at - start);
}

function makeRoom(bytes: number): void {
  if (at + bytes <= slab.length) return;
  const next = new Uint8Array(Math.max(SLAB_BYTES, 2 * (at - start + bytes)));
  next.set(slab.subarray(start, at));
  slab = next;
  view = new DataView(next.buffer);
  at -= start;
  start = 0;
}

function write(value: unknown): void {
  makeRoom(HEAD_BYTES);
  if (typeof value === 'number') writeNumber(value);
  else if (typeof value === 'string') writeString(value);
  else if (Array.isArray(value)) writeList(value);
  else if (typeof value === 'boolean') slab[at++] = value ? 0xc3 : 0xc2;
  else if (value === null) slab[at++] = 0xc0;
  // Not `instanceof`, which fails for arrays of another realm, as under Jest.
  else if (ArrayBuffer.isView(value)) writeBinary(value as Uint8Array);
  else slab[at++] = NOT_PLAIN;
}

function writeNumber(value: number): void {
  if (value >>> 0 === value) {
    if (value < 0x80) slab[at++] = value;
    else writeUnsigned(0xcc, value);
  } else if (value >> 0 !== value) {
    slab[at] = 0xcb;
    view.setFloat64(at + 1, value);
    at += 9;
  } else if (value >= -0x20) slab[at++] = value;
  else if (value >= -0x80) write8(0xd0, value);
  else if (value >= -0x8000) write16(0xd1, value);
  else write32(0xd2, value);
}

function writeList(values: readonly unknown[]): void {
  const { length } = values;
  if (length < 0x10) slab[at++] = 0x90 | length;
  else if (length < 0x1_0000) write16(0xdc, length);
  else write32(0xdd, length);
  for (let i = 0; i < length; i += 1) write(values[i]);
}

function writeBinary(bytes: Uint8Array): void {
  writeUnsigned(0xc4, bytes.length);
  makeRoom(bytes.length);
  slab.set(bytes, at);
  at += bytes.length;
}

/** Writes the text first, where it belongs if it is ASCII, and moves it if its head is longer. */
function writeString(text: string): void {
  makeRoom(HEAD_BYTES + 3 * text.length);
  const from = at + stringHeadBytes(text.length);
  const length =
    text.length < LONG_STRING
      ? writeUtf8(text, from) - from
      : encoder.encodeInto(text, slab.subarray(from)).written;
  const to = at + stringHeadBytes(length);
  if (to !== from) slab.copyWithin(to, from, from + length);
  if (length < 0x20) slab[at++] = 0xa0 | length;
  else writeUnsigned(0xd9, length);
  at += length;
}

const stringHeadBytes = (length: number): number =>
  length < 0x20 ? 1 : length < 0x100 ? 2 : length < 0x1_0000 ? 3 : 5;

/** @returns Where the text ends. */
function writeUtf8(text: string, from: number): number {
  const bytes = slab;
  let end = from;
  for (let i = 0; i < text.length; i += 1) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) {
      bytes[end++] = unit;
      continue;
    }
    const point = text.codePointAt(i)!;
    if (point < 0x800) bytes[end++] = 0xc0 | (point >> 6);
    else {
      if (point < 0x1_0000) bytes[end++] = 0xe0 | (point >> 12);
      else {
        bytes[end++] = 0xf0 | (point >> 18);
        bytes[end++] = 0x80 | ((point >> 12) & 0x3f);
        i += 1;
      }
      bytes[end++] = 0x80 | ((point >> 6) & 0x3f);
    }
    bytes[end++] = 0x80 | (point & 0x3f);
  }
  return end;
}

/** @param token That of the form with 8 bits. Those with 16 and 32 bits follow it. */
function writeUnsigned(token: number, value: number): void {
  if (value < 0x100) write8(token, value);
  else if (value < 0x1_0000) write16(token + 1, value);
  else write32(token + 2, value);
}

function write8(token: number, value: number): void {
  slab[at] = token;
  slab[at + 1] = value;
  at += 2;
}

function write16(token: number, value: number): void {
  slab[at] = token;
  view.setUint16(at + 1, value);
  at += 3;
}

function write32(token: number, value: number): void {
  slab[at] = token;
  view.setUint32(at + 1, value);
  at += 5;
}
