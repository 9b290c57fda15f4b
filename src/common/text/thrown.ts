import { messageOf } from '../call-safely.ts';

/* Reads thrown values. Any of their properties may throw, be huge, or lead in a circle. */

/** Maximum length of a chain of causes, because a getter can make up a new cause each time. */
const CAUSES_MAX = 100;
const ISSUES_MAX = 3;
const PATH_MAX = 8;
/** Where Node.js, Sequelize, GraphQL and the bodies of HTTP APIs keep the underlying error. */
const CAUSE_FIELDS = ['cause', 'original', 'originalError', 'error', 'err'];
/** The fields shown for a value without a message. Others could hold a request's credentials. */
const SHOWN_FIELDS = ['code', 'errno', 'status', 'statusCode', 'statusText', 'reason', 'error'];

function fieldOf(value: unknown, name: string | number): unknown {
  try {
    return (value as Readonly<Record<string, unknown>> | null | undefined)?.[name];
  } catch {
    return undefined;
  }
}

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null;

/** @returns Empty unless the field is a string or a number. */
export function textOf(value: unknown, name: string | number): string {
  const field = fieldOf(value, name);
  return typeof field === 'string' || typeof field === 'number' ? String(field) : '';
}

const firstOf = (list: unknown, count: number): unknown[] =>
  Array.from({ length: isObject(list) ? count : 0 }, (_, i) => fieldOf(list, i)).filter(
    (one) => one !== undefined,
  );

function causeOf(error: unknown): unknown {
  if (!isObject(error)) return undefined;
  return (
    CAUSE_FIELDS.map((name) => fieldOf(error, name)).find(isObject) ??
    // When all addresses of a host refuse, Node.js throws an AggregateError without a message.
    (textOf(error, 'cause') || firstOf(fieldOf(error, 'errors') ?? error, 1)[0])
  );
}

/** The thrown value, and then its causes. The innermost comes last. */
export function chainOf(error: unknown): unknown[] {
  const chain = [error];
  while (chain.length < CAUSES_MAX) {
    const cause = causeOf(chain.at(-1));
    if (cause === undefined || chain.includes(cause)) break;
    chain.push(cause);
  }
  return chain;
}

/**
 * Describes the first `issues` of an error from a validator such as Zod or Valibot. Zod's own
 * message is only that list as JSON.
 */
function issuesOf(error: unknown): string {
  return firstOf(fieldOf(error, 'issues'), ISSUES_MAX)
    .filter((issue) => textOf(issue, 'message') !== '')
    .map((issue) => {
      const path = firstOf(fieldOf(issue, 'path'), PATH_MAX)
        .map((step, i, steps) => textOf(step, 'key') || textOf(steps, i))
        .join('.');
      return `${path && `${path}: `}${textOf(issue, 'message')}`;
    })
    .join('; ');
}

/** What a value says without its causes, at any length and with any secrets. It may be empty. */
export function ownMessageOf(error: unknown): string {
  if (typeof error === 'function') return `the function ${textOf(error, 'name')}`;
  if (!isObject(error)) return messageOf(error);
  return issuesOf(error) || textOf(error, 'message') || textOf(error, 'msg');
}

/** Describes a value that has no message. It may be empty. */
export function fieldsOf(error: unknown): string {
  const fields = SHOWN_FIELDS.filter((name) => textOf(error, name) !== '');
  return fields.map((name) => `${name}: ${textOf(error, name)}`).join(', ');
}

/** Names a value that has neither a message nor known fields, as a last resort. */
export function kindOf(error: unknown): string {
  // Do not convert a list or a buffer to text, which could take long.
  const text = textOf(error, 'name') || (fieldOf(error, 'length') ? '' : messageOf(error));
  if (text === '[object Object]') return 'an object without a message';
  return text === 'Error' ? '' : text;
}
