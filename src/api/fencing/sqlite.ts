import { messageOf } from '../../common/call-safely.ts';
import { optionsError } from '../../node/options/election-options.ts';
import { hostTimers } from '../../platform/host-timers.ts';
import { pause } from '../../node/waiting.ts';
import { BEGIN, type SqlClient, sharedByCopies } from './sql-client.ts';
import { codeIn } from './sql-text.ts';
import { IS_FENCED, transactionEnded } from './transaction-guard.ts';

/** A `DatabaseSync` of `node:sqlite`, or a `Database` of better-sqlite3. */
export interface SqliteDatabase {
  prepare(text: string): unknown;
  readonly isTransaction?: boolean | undefined;
  readonly inTransaction?: boolean | undefined;
}

interface Statement {
  /** Only in better-sqlite3, whose `columns` throws if there are none. */
  readonly reader?: boolean;
  /** Only in `node:sqlite`: the text of the first statement. It ignores the others. */
  readonly sourceSQL?: string;
  columns(): readonly unknown[];
  all(...values: readonly unknown[]): Record<string, unknown>[];
  run(...values: readonly unknown[]): { readonly changes: number | bigint };
}

/**
 * Adapts a SQLite database for `fencedTransaction`. Statements take their values as `$1`, `$2` or
 * as `?`. Each call for one database returns the same client, so that its transactions take turns.
 *
 * @throws BellwetherError `ERR_OPTIONS`
 */
export function sqliteClient(database: SqliteDatabase): SqlClient {
  const isOpen = (): boolean | undefined => database.isTransaction ?? database.inTransaction;
  if (typeof database?.prepare !== 'function' || isOpen() === undefined)
    throw optionsError(
      'sqliteClient takes a Database of better-sqlite3, or a DatabaseSync of node:sqlite',
    );
  const client = {
    [IS_FENCED]: false,
    [BEGIN]: (): Promise<void> => beginWriting(database),
    async query(text: string, values: readonly unknown[] = []): ReturnType<SqlClient['query']> {
      if (client[IS_FENCED] && isOpen() !== true) throw transactionEnded();
      const statement = database.prepare(text) as Statement;
      if (/[^\s;]/.test(codeIn(text.slice((statement.sourceSQL ?? text).length))))
        throw optionsError('the text has more than one statement; send each by itself');
      const bound = bind(text, values);
      if (!(statement.reader ?? statement.columns().length > 0))
        return { rows: [], rowCount: Number(statement.run(...bound).changes) };
      const rows = statement.all(...bound);
      return { rows, rowCount: rows.length };
    },
  };
  const clients = sharedByCopies('sqlite', () => new WeakMap<SqliteDatabase, SqlClient>());
  return clients.getOrInsert(database, client);
}

/** Pauses between tries for the lock begin at 1 ms, and double up to this. */
const RETRY_MAX_MS = 50;

/**
 * Takes the write lock within the database's busy timeout. SQLite's own wait would block the event
 * loop, and cost the node its leases. Between the tries no transaction is open, so other users of
 * the connection are not drawn into one.
 */
async function beginWriting(database: SqliteDatabase): Promise<void> {
  const timeoutMs = busyTimeoutMs(database);
  for (let waitedMs = 0; ;) {
    try {
      return beginAtOnce(database);
    } catch (error) {
      // During a pause, the application may have begun to use the connection itself.
      const passes = waitedMs === 0 ? /is locked/ : /is locked|is busy|within a transaction/;
      if (waitedMs >= timeoutMs || !passes.test(messageOf(error))) throw error;
    }
    const pauseMs = Math.min(waitedMs + 1, RETRY_MAX_MS);
    await pause(hostTimers, pauseMs);
    waitedMs += pauseMs;
  }
}

const busyTimeoutMs = (database: SqliteDatabase): number =>
  Number((database.prepare('PRAGMA busy_timeout') as Statement).all()[0]?.['timeout'] ?? 0);

function beginAtOnce(database: SqliteDatabase): void {
  const prepare = (text: string): Statement => database.prepare(text) as Statement;
  const timeoutMs = busyTimeoutMs(database);
  prepare('BEGIN').run();
  try {
    prepare('PRAGMA busy_timeout = 0').all();
    // BEGIN IMMEDIATE would also lock every attached database.
    prepare('UPDATE bellwether_fence SET term = term WHERE 0').run();
  } catch (error) {
    if (database.isTransaction ?? database.inTransaction) prepare('ROLLBACK').run();
    throw error;
  } finally {
    prepare(`PRAGMA busy_timeout = ${timeoutMs}`).all();
  }
}

/** The values as the driver takes them. To SQLite, `$1` is a name and no position. */
function bind(text: string, values: readonly unknown[]): readonly unknown[] {
  const names = codeIn(text).match(/(?<=(?<![\w$])\$)\d+\b/g);
  if (names === null) return values;
  const missing = names.find((name) => !(Number(name) - 1 in values));
  if (missing !== undefined) throw optionsError(`the statement has no value for $${missing}`);
  return [Object.fromEntries(names.map((name) => [name, values[Number(name) - 1]]))];
}
