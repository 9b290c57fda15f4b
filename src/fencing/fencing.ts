import { BellwetherError } from '../common/errors.ts';
import * as is from '../options/arguments.ts';
import * as rules from '../options/method-rules.ts';
import { optionsError } from '../options/election-options.ts';
import { isImitation, raiseTerm } from './fence-row.ts';
import {
  type PooledSqlClient,
  type SqlClient,
  type SqlPool,
  abandon,
  checkUsable,
  isClientTimeout,
  isPool,
  rollBack,
  surviveErrors,
} from './sql-client.ts';
import { Turn } from './turn.ts';
import { connectionOf, guardTransaction, transactionEnded } from './transaction-guard.ts';
import { messageOf } from '../common/call-safely.ts';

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
  readonly exclusive?: true;
  readonly name: string;
  readonly term: number;
}

function stale(fence: Fence, seen: number | null): BellwetherError {
  const than = seen === null ? 'a higher term' : `term ${seen}`;
  return new BellwetherError(
    'ERR_STALE_TERM',
    `'${fence.name}' has seen ${than}; a write in term ${fence.term} comes too late`,
    {
      election: fence.name,
      term: fence.term,
      seen,
    },
  );
}

const check = is.withoutWarnings;

/**
 * A term that has come from a database or a URL is a text, and as texts "10" is below "9".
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
   * @throws BellwetherError `ERR_STALE_TERM` if the gate has seen a higher term. Pass
   * `details.seen` to the lease's `reportStale`.
   */
  admit(given: Fence): void {
    const fence = checkedFence('admit', given, anyTerm);
    const seen = this.#seen.get(fence.name) ?? 0;
    if (!(fence.term >= seen)) throw stale(fence, seen); // also refuses NaN
    this.#seen.set(fence.name, fence.term);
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
 * Runs `work` in a transaction, and only if no later leader has written.
 *
 * The first statement raises the remembered term, which locks its row until the transaction ends. A
 * later leader's transaction waits for this one, and a former leader's is refused before it writes.
 * If the term were checked before the transaction, or without the lock, a stopped process could
 * still write after the later leader.
 *
 * The SQL is PostgreSQL's (9.5 and later). For SQLite, see `sqliteClient`. In PostgreSQL, a former
 * leader's transaction that keeps this one waiting for 3 s is ended.
 *
 * @param database One connection, or a Pool of `pg`, from which one is taken. Calls on one
 * connection take turns.
 * @param work Gets the connection, and must send its statements there.
 * @returns What `work` returns.
 * @throws BellwetherError `ERR_STALE_TERM` if a later leader has written; nothing is written then.
 * `ERR_OPTIONS` for a pool if `work` has no parameter. `ERR_BUSY` inside the `work` of another call
 * on the same connection. After 3 s of waiting for the connection, `ERR_TIMEOUT` if the term of the
 * call that keeps it is over, or the reason of the lease's signal. Any error of `work` is passed on
 * after a rollback. If PostgreSQL does not confirm the rollback, the connection is closed.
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
): Promise<T>;
export function fencedTransaction<T, Client extends SqlClient = SqlClient>(
  database: Client,
  fence: Fence,
  work: (client: Client) => Promise<T>,
): Promise<T>;
export async function fencedTransaction<T>(
  database: SqlClient | SqlPool,
  fence: Fence,
  work: (client: never) => Promise<T>,
): Promise<T> {
  check.one('fencedTransaction', 'database', database, rules.having('query'));
  check.one('fencedTransaction', 'work', work, is.callable);
  const { name, term } = checkedFence('fencedTransaction', fence);
  if (isPool(database) && work.length === 0)
    throw optionsError(
      'fencedTransaction was given a pool, so its callback must take the connection and write there: (client) => client.query(…); queries of the pool are not fenced',
    );
  const checked = { name, term, signal: Reflect.get(fence, 'signal') as unknown };
  const outcome: Promise<T> = transact(database, checked, work, async (...statement) => {
    await outcome.catch((cause: unknown) => Promise.reject(transactionEnded(cause)));
    const send = (client: SqlClient): ReturnType<SqlClient['query']> => client.query(...statement);
    return fencedTransaction(database as SqlClient, checked, send).catch((error: unknown) => {
      // The callback of a later call has sent it, and that call's fence covers it.
      const isNested = error instanceof BellwetherError && error.code === 'ERR_BUSY';
      if (isNested && !isPool(database)) return send(connectionOf(database));
      throw error;
    });
  });
  return outcome;
}

async function transact<T>(
  database: SqlClient | SqlPool,
  { name, term, signal }: Fence & { readonly signal: unknown },
  work: (client: never) => Promise<T>,
  sendLate: SqlClient['query'],
): Promise<T> {
  const pooled = isPool(database) ? await database.connect() : null;
  const client = pooled ?? connectionOf(database as SqlClient);
  const turn = new Turn(client, name, term, signal);
  // Outside the `try`, whose rollback would end the transaction of another call.
  await turn.take().catch((error: unknown) => {
    turn.end();
    pooled?.release(true);
    throw error;
  });
  const stopListening = surviveErrors(client);
  let hasBegun = false;
  let isPostgres = false;
  let isBroken = false;
  try {
    await checkUsable(client);
    // Only `pg` and its like name the command.
    isPostgres = (await client.query('BEGIN'))?.command === 'BEGIN';
    hasBegun = true;
    await passFence(client, { name, term }, isPostgres);
    const run = (given: SqlClient): Promise<T> => work(given as never);
    const again = { passFence: () => passFence(client, { name, term }, false), sendLate };
    // PostgreSQL itself refuses all that follows a failed statement.
    const result = await turn.run(
      () =>
        isPostgres && !isImitation(client) ? run(client) : guardTransaction(client, run, again),
      pooled !== null,
    );
    // If a statement has failed and `work` went on, PostgreSQL reports no error at COMMIT, but
    // rolls back.
    if ((await client.query('COMMIT')).command === 'ROLLBACK')
      throw new Error('the transaction was rolled back: a statement in it had failed');
    return result;
  } catch (error) {
    // A BEGIN that the client has given up on may still reach the server.
    if (!hasBegun && isClientTimeout(error)) hasBegun = isPostgres = true;
    // SQLite refuses BEGIN inside another transaction, which is not ours to roll back. If the
    // rollback fails, too, the first error is the one to report.
    if (hasBegun) await rollBack(client).catch(() => (isBroken = true));
    // In SQLite, a rollback fails if the error has ended the transaction already.
    if (isBroken && isPostgres && pooled === null) abandon(client);
    throw error;
  } finally {
    turn.end();
    if (!isBroken) stopListening();
    pooled?.release(isBroken || !hasBegun);
  }
}

/** What the drivers of SQLite say if `$1` was bound by its position, or not at all. */
const UNBOUND = /index out of range|parameter|NOT NULL constraint failed: bellwether_fence/i;

const faultyAdapter = (problem: string): BellwetherError =>
  optionsError(
    `the adapter that fencedTransaction was given ${problem}; for SQLite, pass sqliteClient(database)`,
  );

/** @throws BellwetherError `ERR_STALE_TERM` only if the database shows a higher term. */
async function passFence(client: SqlClient, fence: Fence, isPostgres: boolean): Promise<void> {
  const { name, term } = fence;
  try {
    if (await raiseTerm(client, name, term, isPostgres)) return;
  } catch (error) {
    if ((isPostgres && !isImitation(client)) || !UNBOUND.test(messageOf(error))) throw error;
    throw faultyAdapter(`does not bind its values to $1 and $2 (${messageOf(error)})`);
  }
  const found = await client.query('SELECT term FROM bellwether_fence WHERE name = $1', [name]);
  const seen = Number(found?.rows?.[0]?.['term']);
  if (seen > term) throw stale(fence, seen);
  throw faultyAdapter('must return the number of changed rows as rowCount, and objects as rows');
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
