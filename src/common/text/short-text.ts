import { messageOf } from '../call-safely.ts';

/** In UTF-16 units, so at most 600 bytes. */
export const SHORT_TEXT_MAX = 200;
/** No pattern runs over more than this, however long the text is. */
const READ_MAX = 4_096;

// oxlint-disable no-control-regex -- these patterns are there to find control characters
const COLOUR = /\x1b\[[\d;]*[a-z]/gi;
/** Also the marks that reverse the direction of text, and halves of surrogate pairs. */
const UNPRINTABLE =
  /[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff]/gu;
// oxlint-enable no-control-regex
/** Up to the last `@`, because people leave `@` and `/` in a password unescaped, or to the cut. */
const URL_PASSWORD = /(:\/\/[^\s:/]*):(?:\S*@|\S{2000,}$)/g;
const NAMED_PASSWORD = /(password=|pwd=)[^\s&;]+/gi;

export const isShortText = (text: unknown): text is string =>
  typeof text === 'string' && text.length <= SHORT_TEXT_MAX && text.search(UNPRINTABLE) < 0;

/** The first line of a user's text, fit to be stored and shown to anybody. */
export function shortText(text: string): string {
  const line = /.*/
    .exec(text.slice(0, READ_MAX).trimStart())![0]
    .replace(COLOUR, '')
    .replaceAll('\t', ' ')
    .replace(UNPRINTABLE, '')
    .replace(URL_PASSWORD, '$1:***@')
    .replace(NAMED_PASSWORD, '$1***')
    .trim();
  const cut =
    line.length <= SHORT_TEXT_MAX
      ? line
      : `${line.slice(0, SHORT_TEXT_MAX - 1).replace(UNPRINTABLE, '')}…`;
  // In V8, a slice would keep the whole of the original alive.
  return cut.split('').join('');
}

/** Its other fields could hold a request with its credentials, and anybody may read this text. */
function objectText(thrown: Readonly<Record<string, unknown>>): string {
  const fields = ['code', 'status', 'statusCode', 'error']
    .filter((name) => ['string', 'number'].includes(typeof thrown[name]))
    .map((name) => `${name}: ${String(thrown[name])}`);
  return fields.join(', ') || 'an object without a message';
}

/** Describes a thrown value in a short text that is never empty. */
export function shortError(error: unknown): string {
  let text = messageOf(error);
  try {
    const { message, errors, cause } = Object(error) as Partial<AggregateError>;
    const { code } = Object(cause) as { readonly code?: unknown };
    // When all addresses of a host refuse, Node.js throws an AggregateError without a message.
    if (typeof message === 'string') text = message || messageOf(errors?.[0] ?? '');
    else if (text === '[object Object]') text = objectText(error as Record<string, unknown>);
    // `fetch` says only that it has failed.
    if (typeof code === 'string') text = `${shortText(text)} (${code})`;
  } catch {
    // A getter has thrown, so the plain text must do.
  }
  return shortText(text) || 'an error without a message';
}
