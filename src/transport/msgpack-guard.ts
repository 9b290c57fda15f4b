import { type MarkedStrings, hasMarkAt } from './byte-order-mark.ts';

/** Deepest nesting of lists in a message. */
const DEPTH_MAX = 8;
/** Values still to read at each depth. Reused, because this runs for every datagram. */
const pending = new Uint32Array(DEPTH_MAX + 1);

/**
 * Whether `bytes`, from `start`, is one msgpack value of only nil, booleans, numbers, strings,
 * binaries and lists.
 *
 * Runs before msgpackr, which would also build regular expressions, dates, errors and records (with
 * `new Function`) from network input, whatever its options say. Takes one pass, without allocation
 * or recursion.
 *
 * @param marked Gets the strings that `restoreMarks` must look at.
 */
export function isPlain(bytes: Uint8Array, start = 0, marked?: MarkedStrings): boolean {
  const end = bytes.length;
  let at = start;
  let depth = 0;
  let values = 0;
  pending[0] = 1;
  for (;;) {
    while (pending[depth] === 0) {
      if (depth === 0) return at === end;
      depth -= 1;
    }
    pending[depth]! -= 1;
    if (at >= end) return false;
    const token = bytes[at]!;
    at += 1;
    let skip = 0;
    let children = -1;
    if (token < 0x80 || token >= 0xe0)
      skip = 0; // small integers
    else if (token < 0x90)
      return false; // map
    else if (token < 0xa0)
      children = token & 0x0f; // array
    else if (token < 0xc0)
      skip = token & 0x1f; // string
    else {
      switch (token) {
        case 0xc0:
        case 0xc2:
        case 0xc3:
          break; // nil, false, true
        case 0xcc:
        case 0xd0:
          skip = 1;
          break;
        case 0xcd:
        case 0xd1:
          skip = 2;
          break;
        case 0xca:
        case 0xce:
        case 0xd2:
          skip = 4;
          break;
        case 0xcb:
        case 0xcf:
        case 0xd3:
          skip = 8;
          break;
        case 0xc4:
        case 0xd9: // bin8, str8
          if (at >= end) return false;
          skip = 1 + bytes[at]!;
          break;
        case 0xc5:
        case 0xda: // bin16, str16
          if (at + 1 >= end) return false;
          skip = 2 + ((bytes[at]! << 8) | bytes[at + 1]!);
          break;
        case 0xdc: // array16
          if (at + 1 >= end) return false;
          children = (bytes[at]! << 8) | bytes[at + 1]!;
          at += 2;
          break;
        default:
          return false; // maps, extensions, and lengths of 32 bits
      }
    }
    if (token === 0xd9 || token === 0xda) {
      const head = token === 0xd9 ? 1 : 2;
      if (hasMarkAt(bytes, at + head)) marked?.set(values, skip - head);
    }
    values += 1;
    at += skip;
    if (at > end) return false;
    if (children >= 0) {
      if (children > end - at || depth === DEPTH_MAX) return false;
      depth += 1;
      pending[depth] = children;
    }
  }
}
