import { withoutSecrets } from './secrets.ts';
import { chainOf, fieldsOf, kindOf, ownMessageOf, textOf } from './thrown.ts';

/** Maximum length of a short text, in UTF-16 units. That is at most 600 bytes. */
export const SHORT_TEXT_MAX = 200;
/** Maximum characters that a pattern scans, however long the text is. */
const READ_MAX = 4_096;

// oxlint-disable no-control-regex -- these patterns are there to find control characters
const COLOUR = /\x1b\[[\d;]*[a-z]/gi;
/** Control characters, marks that reverse the direction of text, and halves of surrogate pairs. */
const UNPRINTABLE =
  /[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff]/gu;
// oxlint-enable no-control-regex
/** The frames of a stack, and the values of a query, which Drizzle appends to its message. */
const NOT_SHOWN = /\n[ \t]+at (?!least |most ).*|\nparams:[^]*/g;
const GAP = ' … ';
/** Characters reserved for an error's own message when that of its cause is long too. */
const CONTEXT_MIN = 60;

export const isShortText = (text: unknown): text is string =>
  typeof text === 'string' && text.length <= SHORT_TEXT_MAX && text.search(UNPRINTABLE) < 0;

const cleaned = (text: string): string =>
  withoutSecrets(text.replace(COLOUR, '').replace(/\s+/g, ' ').replace(UNPRINTABLE, '')).trim();

const cutEnd = (line: string, max: number): string =>
  line.length <= max ? line : `${line.slice(0, max - 1)}…`;

/**
 * Shortens a line by cutting out its middle. A message often quotes a long statement or command,
 * and gives the reason after it.
 */
function cutMiddle(line: string, max: number): string {
  if (line.length <= max) return line;
  const head = Math.floor(max * 0.4);
  return `${line.slice(0, head).trimEnd()}${GAP}${line.slice(head + GAP.length - max).trimStart()}`;
}

/**
 * Copies a cut text, because in V8 a slice keeps the whole original alive. It also drops the rest
 * of a surrogate pair that the cut has split.
 */
const copyOf = (cut: string): string => cut.replace(UNPRINTABLE, '').split('').join('');

/** The first line of a user's text, fit to be stored and shown to anybody. */
export function shortText(text: string): string {
  const [line] = /.*/.exec(text.slice(0, READ_MAX).trimStart())!;
  return copyOf(cutEnd(cleaned(line), SHORT_TEXT_MAX));
}

/** Masks a short text from a file or another member. Release 0.6 masked less. */
export function maskedAgain(text: string): string {
  const masked = text && withoutSecrets(text);
  return masked === text ? text : copyOf(cutEnd(masked, SHORT_TEXT_MAX));
}

/** All lines of a message as one. Of a huge message, only the two ends are read. */
function lineOf(message: string): string {
  const read = (part: string): string => cleaned(part.replace(NOT_SHOWN, ''));
  const head = read(message.slice(0, READ_MAX));
  if (message.length <= READ_MAX || message.includes('\nparams:')) return head;
  // Drop the tail's first two words: they may be the rest of a secret whose name was cut off.
  const tail = read(message.slice(-READ_MAX)).split(' ').slice(2).join(' ');
  return tail === '' ? head : `${head}${GAP}${tail}`;
}

/**
 * Describes anything that was thrown, by its message and that of its innermost cause. The text is
 * short, never empty, and fit to be stored and shown to anybody.
 */
export function shortError(error: unknown): string {
  const chain = chainOf(error);
  const messages = chain.map(ownMessageOf).filter((message) => message !== '');
  const outer =
    lineOf(messages[0] ?? chain.map(fieldsOf).findLast(Boolean) ?? kindOf(error)) ||
    'an error without a message';
  const inner = messages.length > 1 ? lineOf(messages.at(-1)!) : '';
  const root = chain.length > 1 ? chain.at(-1) : null;
  const code = shortText(textOf(root, 'code') || textOf(root, 'status'));
  const aside = `${outer} ${inner}`.includes(code) ? '' : ` (${cutEnd(code, CONTEXT_MIN)})`;
  const room = SHORT_TEXT_MAX - aside.length;
  const alone = cutMiddle(outer, room);
  if (alone.includes(inner) || inner === outer) return copyOf(alone + aside);
  const context = `${cutEnd(outer, Math.max(CONTEXT_MIN, room - inner.length - 2))}: `;
  return copyOf(context + cutMiddle(inner, room - context.length) + aside);
}
