/**
 * The key under which a lease, and a run, has a `LeaseEnd`. The symbol is registered, because a
 * lease may be passed to another copy of this module, such as the CommonJS bundle.
 */
export const LEASE_END: unique symbol = Symbol.for('bellwether.lease-end');

/**
 * Reads the clock, and returns a signal that aborts when no work may go on under the lease. The
 * lease's own signal aborts earlier, when the work is told to stop.
 */
export type LeaseEnd = () => AbortSignal;

/** Undefined for an object that has only the name and the term of a lease. */
export const leaseEndOf = (lease: object): LeaseEnd | undefined =>
  Reflect.get(lease, LEASE_END) as LeaseEnd | undefined;
