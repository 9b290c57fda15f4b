import { TAGS_MAX_BYTES } from '../../membership/limits.ts';
import { PRIORITY_MAX } from '../../election/messages.ts';
import {
  NOT_WELL_FORMED,
  type Rule,
  all,
  isWellFormed,
  lenient,
  name,
  numeric,
  rule,
  text,
  whole,
} from './arguments.ts';
import { show } from './describe.ts';

const isObject = (value: unknown): boolean =>
  Object.prototype.toString.call(value) === '[object Object]';

export const priority = whole(-PRIORITY_MAX, PRIORITY_MAX);

/** For methods that only look a name up: a wrong one finds nothing. */
export const askedName = lenient(name);

/** The rule for the value of the tag with this key. */
export const tag = (key: string): Rule =>
  all(
    text,
    rule((value: string) => isWellFormed(key) && isWellFormed(value), NOT_WELL_FORMED),
  );

/** Each tag takes over a byte. Counting them first spares a huge object all other work. */
export const fewTags: Rule = rule(
  (given: object) => Object.keys(given).length <= TAGS_MAX_BYTES,
  `must be at most ${TAGS_MAX_BYTES} bytes encoded`,
);

/** Other nodes drop every datagram that has a tag which is not a text. */
export const tags: Rule = (value) => {
  if (!isObject(value)) return { wrong: 'must be an object of strings' };
  const tooMany = fewTags(value);
  if (tooMany !== null) return tooMany;
  for (const [key, one] of Object.entries(value as object)) {
    const verdict = tag(key)(one);
    if (verdict !== null && 'wrong' in verdict)
      return { wrong: `has the tag ${show(key)}, which ${verdict.wrong}` };
  }
  return null;
};

/** This limit is far above both the number of members in a cluster and the length of a name. */
const NAMES_MOST = 65_536;
const NAME_CHARS_MOST = 256;

/** A string is iterable, too, and would be taken for a list of one-letter names. */
export const names: Rule = (value) => {
  const wrong = 'must be a list of names';
  const isIterable = typeof value === 'object' && value !== null && Symbol.iterator in value;
  if (!isIterable) return { wrong };
  const list: string[] = [];
  for (const item of value as Iterable<unknown>) {
    if (typeof item !== 'string' || item.length > NAME_CHARS_MOST) return { wrong };
    if (list.push(item) > NAMES_MOST) return { wrong: `must have at most ${NAMES_MOST} names` };
  }
  return Array.isArray(value) ? null : { doubtful: wrong, use: list };
};

/** Not a list or a map, whose entries `Object.entries` would get wrong. */
export const object = rule(isObject, 'must be an object');

export const term = numeric(Number.isInteger, 'must be a whole number');

/** `ERR_STALE_TERM` may not know the term, so its `details.seen` can be null. */
export const seenTerm: Rule = (value) => {
  if (value === null) return null;
  const isMissing = value === undefined || Number.isNaN(value);
  return isMissing ? { doubtful: 'must be a number', use: 0 } : term(value);
};

/** An object of the user's that we call, such as a database client. */
export const having = (...methods: readonly string[]): Rule =>
  rule(
    (value) =>
      Object(value) === value &&
      methods.every((method) => typeof (value as Record<string, unknown>)[method] === 'function'),
    `must be an object${methods.length === 0 ? '' : ` with ${methods.map((method) => `${method}()`).join(' and ')}`}`,
  );
