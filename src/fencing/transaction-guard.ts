import { messageOf } from '../common/call-safely.ts';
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

const QUOTES_AND_COMMENTS = /'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|--.*|\/\*[^]*?\*\//g;
export const codeIn = (text: string): string => text.replace(QUOTES_AND_COMMENTS, ' ');

const BEGINS = /^\s*(BEGIN|START)\b/i;
const ENDS = /^\s*(COMMIT|END|ABORT|ROLLBACK(?![^;]*\bTO\b))\b/i;
/** Without `END`, which also closes the body of a trigger. */
const ENDS_SCRIPT = /;\s*(COMMIT|ROLLBACK)(\s+TRANSACTION)?[\s;]*$/i;
const READS = /^\s*SELECT\b/i;

/** An adapter may also take the `{ text }` of `pg`. */
const matches = (kind: RegExp, text: unknown): boolean =>
  kind.test(codeIn(String((Object(text) as { readonly text?: unknown }).text ?? text)));

/** Programs for earlier releases send statements outside the transaction. These fence them. */
export interface Refencing {
  /** Passes the fence in a transaction that `work` has begun. */
  readonly passFence: () => Promise<void>;
  /** Sends a statement that comes after `work` has returned. */
  readonly sendLate: SqlClient['query'];
}

/**
 * Runs `work` with a client that sends no write outside a fenced transaction. SQLite rolls back by
 * itself after some errors, and would then commit each further statement at once.
 *
 * @throws Error if the transaction has ended, also if `work` has ignored that.
 */
export async function guardTransaction<T>(
  client: SqlClient,
  work: (client: SqlClient) => Promise<T>,
  { passFence, sendLate }: Refencing,
): Promise<T> {
  let ended = null as Error | null;
  let isEndedByWork = false;
  let hasReturned = false;
  let last: Promise<unknown> = Promise.resolve();
  const send: SqlClient['query'] = async (...statement) => {
    if (isEndedByWork && !matches(BEGINS, statement[0]))
      ended ??= transactionEnded('the callback has sent its own COMMIT or ROLLBACK');
    if (ended !== null) throw ended;
    const result = await client.query(...statement);
    if (isEndedByWork) await passFence().catch((error: Error) => Promise.reject((ended = error)));
    isEndedByWork = matches(ENDS, statement[0]) || matches(ENDS_SCRIPT, statement[0]);
    return result;
  };
  const query: SqlClient['query'] = async (...statement) => {
    if (hasReturned)
      return matches(READS, statement[0]) ? client.query(...statement) : sendLate(...statement);
    // One at a time, or a statement could follow a failure that is not known yet.
    const result = last.then(() => send(...statement));
    last = result.catch(async (error: unknown) => {
      if (ended === null && !(await isInTransaction(client))) ended = transactionEnded(error);
    });
    await last;
    return result;
  };
  if (IS_FENCED in client) client[IS_FENCED] = true;
  try {
    const result = await work(withQuery(client, query));
    hasReturned = true;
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
