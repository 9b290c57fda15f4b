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
  // `pg` reads a config at once, so its owner may reuse it.
  const first = Object.getPrototypeOf(config) === Object.prototype ? { ...config } : call[0];
  if (callback === undefined) return decide(async (to) => callNow(to, [first, ...call.slice(1)]));
  const values = isCallback(call[1]) ? undefined : call[1];
  const send: Send = (to) =>
    new Promise((resolve, reject) => {
      const settle: Callback = (error, result) => (error ? reject(error) : resolve(result));
      callNow(to, [first, values, settle]);
    });
  decide(send).then((result) => callback(null, result), callback);
  return undefined;
}
