import { AsyncResource } from './async-context.ts';
import type { SqlClient } from './sql-client.ts';

/* The `query` of `pg` answers by a promise, by a callback, or through an object such as a cursor. */

type Callback = (error: unknown, result?: unknown) => void;

interface Submittable {
  callback?: Callback | undefined;
  handleError(error: unknown, connection: unknown): void;
}

/** Hands a statement to a client. For a cursor or a stream, it does not wait for the end. */
export type Send = (client: SqlClient) => Promise<unknown>;

const isCallback = (value: unknown): value is Callback => typeof value === 'function';

/** `pg` calls back in the context of its socket, where a nested call would not be recognised. */
const inContext = (value: unknown): unknown =>
  isCallback(value) ? AsyncResource.bind(value) : value;

const copyOf = (value: unknown): unknown => (Array.isArray(value) ? value.slice() : value);

export const callNow = (client: SqlClient, call: readonly unknown[]): unknown =>
  client.query(...(call.map(inContext) as [string]));

/**
 * Returns at once what `pg` would return for `call`, and lets `decide` send it later or refuse it.
 */
export function callLater(
  client: SqlClient,
  call: readonly unknown[],
  decide: (send: Send) => Promise<unknown>,
): unknown {
  const config = Object(call[0]) as { readonly submit?: unknown; readonly callback?: unknown };
  const callback = [call[2], call[1], config.callback].find(isCallback);
  if (typeof config.submit === 'function') {
    const submittable = config as Submittable;
    let isSent = false;
    decide(async (to) => {
      callNow(to, call);
      isSent = true;
    }).catch((error: unknown) => {
      if (isSent) return; // from then on, `pg` reports to it
      submittable.callback ??= callback;
      submittable.handleError(error, Reflect.get(client, 'connection'));
    });
    return submittable;
  }
  // `pg` reads a config and its values at once, so their owner may reuse them.
  const first =
    Object.getPrototypeOf(config) === Object.prototype
      ? { ...config, values: copyOf(Reflect.get(config, 'values')) }
      : call[0];
  const rest = call.slice(1).map(copyOf);
  if (callback === undefined) return decide(async (to) => callNow(to, [first, ...rest]));
  const values = isCallback(rest[0]) ? undefined : rest[0];
  const send: Send = (to) =>
    new Promise((resolve, reject) => {
      const settle: Callback = (error, result) => (error ? reject(error) : resolve(result));
      callNow(to, [first, values, settle]);
    });
  decide(send).then((result) => callback(null, result), callback);
  return undefined;
}

/** Of pg-cursor, which pg-query-stream also uses. */
export interface Cursor {
  readonly state: string;
  close(done: () => void): void;
}

export function cursorIn(query: unknown): Cursor | null {
  const cursor = Object(Reflect.get(Object(query), 'cursor') ?? query) as Partial<Cursor>;
  return typeof cursor.close === 'function' ? (cursor as Cursor) : null;
}

export const isOpen = ({ state }: Cursor): boolean => state !== 'done' && state !== 'error';
