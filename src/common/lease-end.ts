/**
 * The key of a function on a lease, and on a run. That function reads the clock, and returns a
 * signal that aborts when no work may go on under the lease. The lease's own signal aborts earlier,
 * when the work is told to stop.
 *
 * The symbol is registered, because a lease may be passed to another copy of this module, such as
 * the CommonJS bundle.
 */
export const LEASE_END: unique symbol = Symbol.for('bellwether.lease-end');
