/** What `fencedTransaction` uses of a connection, such as a Client or PoolClient of `pg`. */
export interface SqlClient {
  query(
    text: string,
    values?: readonly unknown[],
  ): Promise<{
    readonly rowCount: number | null;
    readonly rows: readonly Record<string, unknown>[];
    readonly command?: string;
  }>;
}

/** A connection that was taken from a pool. */
export interface PooledSqlClient extends SqlClient {
  release(isBroken?: boolean): void;
}

/** The part of `pg`'s Pool that `fencedTransaction` uses. */
export interface SqlPool<Client extends PooledSqlClient = PooledSqlClient> {
  readonly totalCount: number;
  connect(): Promise<Client>;
  /** Only here so that TypeScript finds `Client` among the overloads of `pg`. */
  connect(callback: never): void;
}

/** A Client of `pg` has `connect`, too, so the count of connections tells them apart. */
export function isPool(database: SqlClient | SqlPool): database is SqlPool {
  const { totalCount, connect } = database as Partial<SqlPool>;
  return typeof totalCount === 'number' && typeof connect === 'function';
}

interface ErrorEmitter {
  on(event: 'error', listener: () => void): unknown;
  off(event: 'error', listener: () => void): unknown;
}

/**
 * Keeps the process alive if the connection breaks: `pg` then emits `error`, which is an uncaught
 * exception without a listener. The next statement rejects, so the error is not lost.
 *
 * @returns Stops listening. Do not call it for a broken connection, which emits `error` again.
 */
export function surviveErrors(client: SqlClient): () => void {
  const emitter = client as Partial<ErrorEmitter>;
  if (typeof emitter.on !== 'function' || typeof emitter.off !== 'function') return () => {};
  const ignore = (): void => {};
  emitter.on('error', ignore);
  return () => void emitter.off?.('error', ignore);
}
