import { AsyncLocalStorage } from './async-context.ts';
import { BellwetherError } from '../../common/errors.ts';
import { hostTimers } from '../../platform/host-timers.ts';
import { waitFor } from '../../node/waiting.ts';
import { FORMER_LEADER_WAIT_MS } from './fence-row.ts';
import { type SqlClient, sharedByCopies } from './sql-client.ts';

/*
 * A connection has one transaction. If two calls shared it, the COMMIT of one would unlock the row
 * of the other, whose later statements would then be unfenced. So calls take turns.
 */

interface Connection {
  /** In the order of the calls. The first has the connection. */
  readonly turns: Set<Turn>;
  readonly context: Context;
}

/** Holds the turns in whose callbacks the present code runs. */
type Context = AsyncLocalStorage<readonly Turn[]>;

/**
 * All connections share one context, because each `AsyncLocalStorage` that has a value slows down
 * all later asynchronous calls.
 */
const sharedContext = (): Context => sharedByCopies('turn-context', () => new AsyncLocalStorage());

const turnsIn = (context: Context): readonly Turn[] => [context.getStore() ?? []].flat();

/** One call's place at a connection. Other copies of the library use its public members, too. */
export class Turn {
  readonly name: string;
  readonly term: number;
  /** Whether the code that calls this was started by this turn's callback, which still runs. */
  isCaller = (): boolean => false;
  wake = (): void => {};
  readonly #connection: Connection;
  readonly #readSignal: () => unknown;

  constructor(client: SqlClient, name: string, term: number, readSignal: () => unknown) {
    this.name = name;
    this.term = term;
    this.#readSignal = readSignal;
    const all = sharedByCopies('turns', () => new WeakMap<SqlClient, Connection>());
    this.#connection = all.getOrInsertComputed(client, () => ({
      turns: new Set(),
      context: sharedContext(),
    }));
  }

  /** That of the lease, if the fence is one. */
  get signal(): AbortSignal | undefined {
    const signal = this.#readSignal();
    return signal instanceof AbortSignal ? signal : undefined;
  }

  /**
   * Waits for the connection. Call `end` afterwards, also if this throws.
   *
   * The end of a lease does not end the wait at once, because a job that drains may still write.
   *
   * @throws BellwetherError `ERR_BUSY`, `ERR_TIMEOUT`; the reason of `signal`.
   */
  async take(): Promise<void> {
    this.#connection.turns.add(this);
    let holder = this.#holder!;
    if (holder.isCaller())
      throw new BellwetherError(
        'ERR_BUSY',
        `fencedTransaction was called inside the one of '${holder.name}' on the same connection, and would wait for itself; write through that callback's client, or call after it has ended`,
        { election: this.name, term: this.term },
      );
    while (holder !== this) {
      const before = holder;
      await waitFor(
        hostTimers,
        { timeoutMs: FORMER_LEADER_WAIT_MS },
        (wake) => void (this.wake = wake),
      );
      holder = this.#holder!;
      if (holder === this) return;
      this.signal?.throwIfAborted();
      // Rolling it back would not stop its callback, which could then write in this transaction.
      if (holder === before && this.#hasOutlived(holder))
        throw new BellwetherError(
          'ERR_TIMEOUT',
          `the connection is kept by a fenced transaction of '${holder.name}' whose term ${holder.term} is over; make its callback end, connect again, or pass a pool`,
          { election: this.name, term: this.term, reason: 'connection-kept' },
        );
    }
  }

  /**
   * Runs the callback, so that a call from inside it is recognised. A connection that this call took
   * from a pool needs no context, because only the callback knows it.
   */
  async run<T>(work: () => Promise<T>, isPrivate: boolean): Promise<T> {
    const { context } = this.#connection;
    this.isCaller = () => isPrivate || turnsIn(context).includes(this);
    // Ended turns are dropped. Otherwise calls that each start the next would make this list grow
    // for ever.
    const outer = turnsIn(context).filter((turn) => turn.isCaller());
    try {
      return await (isPrivate ? work() : context.run([...outer, this], work));
    } finally {
      this.isCaller = () => false;
    }
  }

  end(): void {
    const hadConnection = this.#holder === this;
    this.#connection.turns.delete(this);
    if (hadConnection) this.#holder?.wake();
  }

  get #holder(): Turn | undefined {
    return this.#connection.turns.values().next().value;
  }

  #hasOutlived({ name, term, signal }: Turn): boolean {
    return signal?.aborted === true || (name === this.name && term < this.term);
  }
}
