import { BellwetherError } from '../../common/errors.ts';
import { LEASE_END } from '../../common/lease-end.ts';
import * as is from '../../node/options/arguments.ts';
import * as rules from '../../node/options/method-rules.ts';
import { optionsError } from '../../node/options/election-options.ts';
import { unrouted } from './client-proxy.ts';
import { stale } from './fence-row.ts';
import { ownTransactions } from './nesting.ts';
import { refuseOrm } from './one-connection.ts';
import { passFenceInside } from './own-transaction.ts';
import { type PooledSqlClient, type SqlClient, type SqlPool, isPool } from './sql-client.ts';
import { runFenced } from './transaction.ts';

export type { PooledSqlClient, SqlClient, SqlPool };

/**
 * Fencing protects a resource from a former leader. A leader that was stopped between its check and
 * its write still writes when it resumes. Only the resource can refuse that write: it remembers the
 * highest term it has seen and refuses lower ones (Kleppmann 2016, "How to do distributed
 * locking").
 */

/** What a write carries: a lease, or any object with the election's name and term. */
export interface Fence {
  /** Excludes the leases of `perPartition`, which cannot fence anything. */
  readonly exclusive?: true | undefined;
  readonly name: string;
  readonly term: number;
}

const check = is.withoutWarnings;

/**
 * The fence with its term as a number. One from a database or a URL is a text, and as texts "10" is
 * below "9".
 *
 * @throws BellwetherError `ERR_OPTIONS`
 */
function checkedFence(method: string, fence: Fence, term: is.Rule = rules.term): Fence {
  check.one(method, 'fence', fence, rules.having());
  return {
    name: check.one(method, 'the name of the fence', fence.name, is.storedText),
    term: check.one(method, 'the term of the fence', fence.term, term),
  };
}

/** A gate takes a write without a usable term for one that is too late. */
const anyTerm = is.lenient(rules.term, Number);

/** Fences a resource inside one process: admits a term unless it has seen a higher one. */
export class FencingGate {
  readonly #seen = new Map<string, number>();

  /**
   * @throws BellwetherError `ERR_STALE_TERM` if the gate has seen a higher term. A lease is then
   * given up for a higher term, as it is if its job lets this error escape.
   */
  admit(given: Fence): void {
    const fence = checkedFence('admit', given, anyTerm);
    const seen = this.#seen.get(fence.name) ?? 0;
    // This also refuses NaN.
    if (fence.term >= seen) return void this.#seen.set(fence.name, fence.term);
    reportStale(given, seen);
    throw stale(fence, seen);
  }

  /** The highest term seen; 0 if there is none. */
  seen(name: string): number {
    return this.#seen.get(name) ?? 0;
  }
}

/** Creates the table that remembers the terms. Run it once per database. */
export const FENCE_TABLE =
  'CREATE TABLE IF NOT EXISTS bellwether_fence (name text PRIMARY KEY, term bigint NOT NULL)';

/**
 * `FENCE_TABLE` for the start of a service on PostgreSQL. Several processes may run it at once,
 * also on connections that are read-only by default.
 *
 * It accepts a table anywhere on the search path, and then needs no right to create one. If one
 * table hides another, it only warns: they may belong to different clusters.
 */
export const FENCE_SETUP: string = `SET TRANSACTION READ WRITE; DO 'BEGIN
  IF to_regclass(''bellwether_fence'') IS NULL THEN
    ${FENCE_TABLE};
  ELSIF (SELECT count(*) FROM pg_tables
    WHERE tablename = ''bellwether_fence'' AND schemaname = ANY (current_schemas(false))) > 1 THEN
    RAISE WARNING ''bellwether: the role % sees several tables bellwether_fence and uses the first; if other nodes of its cluster use another, merge them as in docs/guides/fencing.md#the-table-of-terms'', current_user;
  END IF;
  EXCEPTION WHEN unique_violation OR duplicate_table OR duplicate_object THEN NULL;
END'`;

/** The options of `fencedTransaction`. */
export interface FencedTransactionOptions {
  /** Begins with `BEGIN READ WRITE`, for a pool that is read-only by default. Default: false. */
  readonly readWrite?: boolean | undefined;
}

/**
 * Runs `work` in a transaction, and only if no later leader has written.
 *
 * The first statement raises the remembered term, which locks its row until the transaction ends. A
 * later leader's transaction waits for this one, and a former leader's is refused before it writes.
 * If the term were checked before the transaction, or without the lock, a stopped process could
 * still write after the later leader.
 *
 * The SQL is PostgreSQL's (9.5 and later). For SQLite, see `sqliteClient`. In PostgreSQL, a former
 * leader's transaction that keeps this one waiting for 3 s or your `lock_timeout` is ended, which
 * needs version 9.6, and the same role or `pg_signal_backend`. Without that right, this one waits
 * until a frozen leader resumes. If its machine has died, the wait is about 20 s, or longer if a
 * proxy holds the session.
 *
 * Given a lease or a run, it begins no work after the end of the lease. A job that drains may still
 * commit. On a pool, the call also rejects when the lease ends, or at once if the leader steps down
 * as unhealthy. Its connection is then closed, which rolls back unless the COMMIT was on its way.
 * After a graceful release, a call under way has `drainTimeoutMs` more. On a single connection, the
 * call lasts until `work` has ended.
 *
 * A write through the client that comes late is fenced too, or is refused:
 *
 * - After `work` has thrown, as in another branch of `Promise.all`, it is refused.
 * - After `work` has returned, it gets a fenced transaction of its own. It is refused if you have
 *   also sent a `BEGIN` since the return.
 * - After a `COMMIT` or `ROLLBACK` of your own or of an ORM, it is refused, and the call rejects.
 *   What you have committed stays.
 * - After a new `BEGIN` in `work`, or `COMMIT AND CHAIN`, the fence is checked again first.
 *
 * @param database One connection, or a Pool of `pg`, from which one is taken. Calls on one
 * connection take turns, and any other statement on it becomes part of the open transaction.
 * @param work Gets a client for its statements. A write through it is fenced, or is refused.
 * @returns What `work` returns.
 * @throws BellwetherError `ERR_STALE_TERM` if a later leader has written; nothing is written then,
 * and a lease is given up for a higher term. `ERR_LEASE_LOST` if the lease has ended.
 * `ERR_OPTIONS` for a pool if `work` has no parameter. `ERR_BUSY` inside the `work` of another call
 * whose connection it needs, or after 24 s if it needs that call's row or pool. After 3 s of
 * waiting for the connection, `ERR_TIMEOUT` if the term of the call that keeps it is over, or the
 * reason of the lease's signal. Any error of `work` is passed on after a rollback. If PostgreSQL
 * does not confirm that, the connection is closed, and you must replace a single Client yourself.
 * @example
 * ```ts
 * void node.lead('cleaner', async (lease) => {
 *   await fencedTransaction(pool, lease, (client) => client.query('DELETE FROM outbox'));
 * });
 * ```
 */
export function fencedTransaction<T, Client extends PooledSqlClient = PooledSqlClient>(
  database: SqlPool<Client>,
  fence: Fence,
  work: (client: Client) => Promise<T>,
  options?: FencedTransactionOptions,
): Promise<T>;
export function fencedTransaction<T, Client extends SqlClient = SqlClient>(
  database: Client,
  fence: Fence,
  work: (client: Client) => Promise<T>,
  options?: FencedTransactionOptions,
): Promise<T>;
export async function fencedTransaction<T>(
  database: SqlClient | SqlPool,
  fence: Fence,
  work: (client: never) => Promise<T>,
  options?: FencedTransactionOptions,
): Promise<T> {
  refuseOrm(database);
  check.one('fencedTransaction', 'database', database, rules.having('query'));
  check.one('fencedTransaction', 'work', work, is.callable);
  const { name, term } = checkedFence('fencedTransaction', fence);
  if (isPool(database) && work.length === 0)
    throw optionsError(
      'fencedTransaction was given a pool, so its callback must take the connection and write there: (client) => client.query(…); queries of the pool are not fenced',
    );
  const { readWrite } = check.options('fencedTransaction', options, { readWrite: is.flag });
  // A run counts as cut short once its signal was read, so that is read only if it is needed.
  const signal = (): unknown => Reflect.get(fence, 'signal');
  // An object that has only the name and the term of a lease has no end.
  const leaseEnd = Reflect.get(fence, LEASE_END) as (() => AbortSignal) | undefined;
  const caller = { name, term, signal, leaseEnd, readWrite };
  return reportingStale(
    fence,
    unrouted(() => runFenced(database, caller, work)),
  );
}

/** Does nothing unless the fence is a lease. */
const reportStale = (fence: Fence, seen: unknown): void =>
  void (fence as { readonly reportStale?: (seenTerm: unknown) => boolean }).reportStale?.(seen);

/**
 * Tells a lease that the database has a higher term, as after a restore. Its node would otherwise
 * go on leading in a term that can never write.
 */
async function reportingStale<T>(fence: Fence, outcome: Promise<T>): Promise<T> {
  try {
    return await outcome;
  } catch (error) {
    const isStale = error instanceof BellwetherError && error.code === 'ERR_STALE_TERM';
    // The callback may have passed on the error of another fence.
    if (isStale && error.details['election'] === fence.name)
      reportStale(fence, error.details['seen']);
    throw error;
  }
}

/**
 * Checks the fence inside a PostgreSQL transaction of your own, such as that of an ORM. Await it
 * first. The row of the fence then stays locked until that transaction ends.
 *
 * @param send Runs a statement in that transaction, and returns the result.
 * @throws BellwetherError `ERR_STALE_TERM` if a later leader has written. `ERR_OPTIONS` outside a
 * transaction, or without `FENCE_TABLE`. `ERR_TIMEOUT` if the row stays locked for 30 s or your
 * `lock_timeout`. Under REPEATABLE READ or SERIALIZABLE, PostgreSQL's error 40001 means that you
 * must run the transaction again. After each of these, the transaction cannot commit.
 */
export async function checkFence(
  fence: Fence,
  send: (sql: string) => PromiseLike<unknown>,
): Promise<void> {
  const { name, term } = checkedFence('checkFence', fence);
  check.one('checkFence', 'send', send, is.callable);
  // The term becomes part of the SQL.
  if (!Number.isSafeInteger(term))
    throw optionsError('checkFence needs a whole number as the term');
  ownTransactions().exist = true;
  await reportingStale(fence, passFenceInside(send, name, term));
}

/** The name of the request header that carries the election's name and term. */
export const FENCE_HEADER = 'bellwether-fence';

/** The headers that a leader adds to its requests. */
export function fenceHeaders(fence: Fence): Record<string, string> {
  const { name, term } = checkedFence('fenceHeaders', fence);
  return { [FENCE_HEADER]: `${name}@${term}` };
}

type NodeHeaders = Readonly<Record<string, string | readonly string[] | undefined>>;

interface FetchHeaders {
  get(name: string): string | null | undefined;
}

const isFetchHeaders = (headers: NodeHeaders | FetchHeaders): headers is FetchHeaders =>
  typeof headers.get === 'function';

/**
 * Checks the fence in a request's headers. The resource calls this before it handles the request.
 *
 * @param headers Those of `node:http`, or the `Headers` of the Fetch API.
 * @returns Null if the request may pass; otherwise the status and body to answer with: 400 if the
 * header is missing or malformed, 412 if a higher term has been seen.
 */
export function checkFenceHeader(
  gate: FencingGate,
  headers: NodeHeaders | FetchHeaders,
): { readonly status: 400 | 412; readonly body: string } | null {
  check.one('checkFenceHeader', 'gate', gate, rules.having('admit'));
  check.one('checkFenceHeader', 'headers', headers, rules.having());
  const value = isFetchHeaders(headers) ? headers.get(FENCE_HEADER) : headers[FENCE_HEADER];
  const match = typeof value === 'string' ? /^(.{1,64})@([0-9]{1,16})$/.exec(value) : null;
  if (match === null) return { status: 400, body: `the ${FENCE_HEADER} header must be NAME@TERM` };
  try {
    gate.admit({ name: match[1]!, term: Number(match[2]) });
    return null;
  } catch (error) {
    return { status: 412, body: (error as Error).message };
  }
}
