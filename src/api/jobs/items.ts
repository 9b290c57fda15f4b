import { isName } from '../../common/wire/read-fields.ts';
import { optionsError } from '../../node/options/election-options.ts';

/** With `#` and a hash of 22 characters, this still fits into the name of an election. */
export const DISTRIBUTION_NAME_MAX = 40;

/**
 * Reads a list of items, without duplicates.
 *
 * @param mostItems How many items this node can have.
 * @throws BellwetherError `ERR_OPTIONS`; whatever the iterator throws.
 */
export function readItems(items: unknown, mostItems: number): Set<string> {
  if (typeof items === 'string' || items instanceof String)
    throw optionsError(
      'items must be a list of strings; one string would be shared out letter by letter',
    );
  if (items instanceof Promise) {
    items.catch(() => {}); // the caller is told below
    throw optionsError(
      'items must be a list of strings, not a promise; load the list elsewhere, and pass a function that returns its last value',
    );
  }
  if (typeof items !== 'object' || items === null || !(Symbol.iterator in items))
    throw optionsError(
      `items must be a list of strings, or a function that returns one; it is ${kindOf(items)}`,
    );
  const list = new Set<string>();
  let read = 0;
  for (const item of items as Iterable<unknown>) {
    if (typeof item !== 'string')
      throw optionsError(`each item must be a string; number ${read + 1} is ${kindOf(item)}`);
    list.add(checkLength(item));
    read += 1;
    if (list.size > mostItems)
      throw optionsError(
        `each item is an election, and this node has room for only ${mostItems} more; the list is longer`,
      );
    // An endless iterator that repeats itself would block the event loop.
    if (read - list.size > REPEATS) throw optionsError('the list of items does not end');
  }
  return list;
}

const REPEATS = 10_000_000;
/** The hash of an item blocks the event loop for a time that grows with its length. */
const ITEM_CHARS_MAX = 65_536;

/** @throws BellwetherError `ERR_OPTIONS` */
function checkLength(item: string): string {
  if (item.length <= ITEM_CHARS_MAX) return item;
  throw optionsError(
    `an item must have at most ${ITEM_CHARS_MAX} characters, but one has ${item.length}; list ids, and not the data`,
  );
}

function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (Array.isArray(value)) return 'an array';
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}

/**
 * The name of an item's election. Nodes of all releases must agree on it, or an item would have two
 * owners.
 */
export function electionOf(distribution: string, item: string): string {
  const readable = `${distribution}/${checkLength(item)}`;
  return isName(readable) ? readable : `${distribution}#${hash128(item)}`;
}

const FNV_OFFSET = 0x6c62272e07bb014262b821756295c58dn;
const FNV_PRIME = (1n << 88n) + 0x13bn;
const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** FNV-1a of 128 bits over UTF-16BE, which unlike UTF-8 keeps lone surrogates apart. Base 64. */
function hash128(text: string): string {
  let hash = FNV_OFFSET;
  for (let i = 0; i < text.length; i += 1) {
    const unit = text.charCodeAt(i);
    hash = BigInt.asUintN(128, (hash ^ BigInt(unit >> 8)) * FNV_PRIME);
    hash = BigInt.asUintN(128, (hash ^ BigInt(unit & 0xff)) * FNV_PRIME);
  }
  return Array.from({ length: 22 }, (_, i) => DIGITS[Number((hash >> BigInt(6 * i)) & 63n)]).join(
    '',
  );
}
