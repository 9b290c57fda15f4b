import { cutText } from './text/huge.ts';

/**
 * Why an error was thrown. Users test these codes, so never rename one.
 * `docs/reference/errors.md` has a row for each.
 */
export type ErrorCode =
  | 'ERR_OPTIONS' // one or more options are wrong; `details.problems` lists all
  | 'ERR_BIND' // the socket could not be bound
  | 'ERR_NAME_CONFLICT' // another process has this node's name; `details.rival` is its address
  | 'ERR_CLOSED' // the node was closed
  | 'ERR_BUSY' // this node is a candidate or the leader already, or is changing the voters
  | 'ERR_NOT_LEADER' // the lease is not held (any more) or not for long enough
  | 'ERR_LEASE_LOST' // reason of a lost lease's abort signal; `details.reason` says why
  | 'ERR_TIMEOUT' // `withLock` did not get the lock in time; `details.reason` says why
  | 'ERR_FULL' // the voters have no room for a further value, or a longer one
  | 'ERR_CANCELLED' // reason of a scheduled run's abort signal after `cancelRun`
  | 'ERR_VERSION' // other members run a release that is too old for this node or this call
  | 'ERR_HANDOVER' // the successor has no bid at a majority of the voters
  | 'ERR_NOT_CANDIDATE' // this node may not lead, because of its role or configuration
  | 'ERR_STATE' // the state directory cannot be used, or belongs to a cluster already
  | 'ERR_NO_STATE_DIR' // saving, or changing the voters, needs a state directory
  | 'ERR_VOTERS' // impossible or unfinished change: see `details.problems`, `details.waitsFor`
  | 'ERR_STALE_TERM' // a resource has seen a higher term; `details.seen` is it
  | 'ERR_VOTERS_DIFFER'; // the cluster has other first voters: `details.ours`, `details.theirs`

/** Facts about the error, for logs and tests. */
export type ErrorDetails = Readonly<
  Record<string, string | number | boolean | null | readonly string[]>
>;

/** The same symbol in every copy of this module, and in every realm. */
const BRAND = Symbol.for('bellwether.error');

/**
 * Every error that this library throws. `instanceof` also holds for errors from another copy of the
 * package, such as its CommonJS build.
 */
export class BellwetherError extends Error {
  readonly code: ErrorCode;
  readonly details: ErrorDetails;

  constructor(
    code: ErrorCode,
    message: string,
    details: ErrorDetails = {},
    // Not `ErrorOptions`, which a user with `target: es2021` does not have.
    options?: { readonly cause?: unknown },
  ) {
    super(cutText(message), options); // it may quote a huge argument
    this.name = 'BellwetherError';
    this.code = code;
    this.details = details;
  }

  /** @internal */
  get [BRAND](): true {
    return true;
  }

  /** @internal */
  static override [Symbol.hasInstance](value: unknown): boolean {
    // A subclass inherits this method, and must not claim all of our errors.
    if (this !== BellwetherError) return Function.prototype[Symbol.hasInstance].call(this, value);
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}
