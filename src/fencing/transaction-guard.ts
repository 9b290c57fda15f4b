import { messageOf } from '../common/guard.ts';
import type { SqlClient } from './sql-client.ts';

// These symbols are registered, because a connection may pass between copies of this module.
const CONNECTION = Symbol.for('bellwether.fencing.connection');
/** A property of our own adapter. While it is true, that refuses to work outside a transaction. */
export const IS_FENCED = Symbol.for('bellwether.fencing.is-fenced');

/** The connection behind the client that a callback has got. */
export const connectionOf = (client: SqlClient): SqlClient =>
  (Reflect.get(client, CONNECTION) as SqlClient | undefined) ?? client;

export const transactionEnded = (cause?: unknown): Error =>
  new Error(
    `the fenced transaction was rolled back or has ended, so no further statement is sent${cause === undefined ? '' : `: ${messageOf(cause)}`}`,
    { cause },
  );

/**
 * Runs `work` with a client that stops when the transaction does. SQLite rolls back by itself after
 * some errors, and would then commit each further statement at once, without the fence.
 *
 * @throws Error if the transaction has ended, also if `work` has ignored that.
 */
export async function guardTransaction<T>(
  client: SqlClient,
  work: (client: SqlClient) => Promise<T>,
): Promise<T> {
  let ended = null as Error | null;
  let last: Promise<unknown> = Promise.resolve();
  // One at a time, or a statement could follow a failure that is not known yet.
  const query: SqlClient['query'] = async (...statement) => {
    const result = last.then(() =>
      ended === null ? client.query(...statement) : Promise.reject(ended),
    );
    last = result.catch(async (error: unknown) => {
      if (ended === null && !(await isInTransaction(client))) ended = transactionEnded(error);
    });
    await last;
    return result;
  };
  if (IS_FENCED in client) client[IS_FENCED] = true;
  try {
    const result = await work(withQuery(client, query));
    await last;
    if (ended !== null) throw ended;
    return result;
  } catch (error) {
    ended ??= transactionEnded(error);
    await last;
    throw error;
  } finally {
    if (IS_FENCED in client) client[IS_FENCED] = false;
  }
}

/** Only a refused BEGIN proves it. If that succeeds, the caller's rollback ends what it began. */
async function isInTransaction(client: SqlClient): Promise<boolean> {
  try {
    await client.query('BEGIN');
    return false;
  } catch (error) {
    // The others are PostgreSQL's, behind an adapter. It can still return to a savepoint.
    const { code } = Object(error) as { readonly code?: unknown };
    return /within a transaction|transaction is aborted/.test(messageOf(error)) || code === '25P02';
  }
}

/** Keeps all else that an adapter has. The proxy's target is a stand-in, as it may be frozen. */
function withQuery(client: SqlClient, query: SqlClient['query']): SqlClient {
  return new Proxy(Object.create(client) as SqlClient, {
    get(_, key): unknown {
      if (key === 'query') return query;
      if (key === CONNECTION) return client;
      const value: unknown = Reflect.get(client, key);
      return typeof value === 'function' ? value.bind(client) : value;
    },
    set: (_, key, value) => Reflect.set(client, key, value),
  });
}
