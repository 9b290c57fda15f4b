import { LEASE_END } from '../../../common/lease-end.ts';
import type { Notice } from '../../../node/introspection.ts';
import type { LeaseRecord } from '../../leadership/lease-record.ts';
import type { Lease } from '../../leadership/lease.ts';
import { isManualRun } from './controls/schedule-controls.ts';
import { isLoss } from './run-value.ts';
import type { ScheduleLease } from './schedule-host.ts';
import type { OpenRun } from './schedule-record.ts';

/** How a job learns that it must stop. */
export interface StopNotice extends Notice {
  readonly signal: AbortSignal;
}

export type Guarantee = 'at-least-once' | 'at-most-once';

/** One run of a scheduled job. A job with a saved value takes a `RunWithCheckpoint`. */
export interface Run extends Pick<
  Lease,
  'name' | 'term' | 'token' | 'exclusive' | 'signal' | 'assertHeld' | 'verify'
> {
  /** The time for which the job runs. All attempts share it, so use it to refuse duplicates. */
  readonly due: Date;
  /** Counts from 1. A higher number means that an earlier attempt may have done any of the work. */
  readonly attempt: number;
  /** Whether `runSchedule` asked for it. Then `due` is the one it gave, or the time of the call. */
  readonly manual: boolean;
}

/**
 * What `schedule` passes to its job: a `Run` that can save a value for later runs, as a lease can.
 *
 * The four functions work until the job's function or the schedule's lease has ended, also after
 * `signal` has aborted. Then they throw `ERR_NOT_LEADER`. A run's first call takes a lock, which
 * needs four round trips, and throws `ERR_TIMEOUT` if that does not succeed within three leases.
 */
export interface RunWithCheckpoint extends Run, LeaseRecord {}

/**
 * The job's argument. It has no `release`: the schedule owns the lease.
 *
 * @internal
 */
export function runOf(
  lease: ScheduleLease,
  open: OpenRun,
  notice: StopNotice,
  value: LeaseRecord,
): RunWithCheckpoint {
  const { name, term, token, exclusive } = lease;
  // A check that fails tells the job to stop, as the signal does.
  const tell = (error: unknown): never => {
    if (!lease.held) notice.isTaken = true;
    throw error;
  };
  const tellIfLost = (error: unknown): Promise<never> =>
    isLoss(error) ? tell(error) : Promise.reject(error);
  const run: RunWithCheckpoint = {
    name,
    term,
    token,
    exclusive,
    save: (text, options) => value.save(text, options).catch(tellIfLost),
    saved: (options) => value.saved(options).catch(tellIfLost),
    inspectSaved: (options) => value.inspectSaved(options).catch(tellIfLost),
    deleteSaved: (options) => value.deleteSaved(options).catch(tellIfLost),
    assertHeld: (minMs) => {
      try {
        lease.assertHeld(minMs);
      } catch (error) {
        tell(error);
      }
    },
    verify: () => lease.verify().catch(tell),
    signal: notice.signal,
    due: new Date(open.dueMs),
    attempt: open.attempts,
    manual: isManualRun(open),
  };
  // `fencedTransaction` takes a run in place of a lease, and throws if this signal has aborted.
  const leaseEnd = Reflect.get(lease, LEASE_END) as (() => AbortSignal) | undefined;
  const checkedEnd = (): AbortSignal => {
    const signal = leaseEnd!();
    if (signal.aborted) notice.isTaken = true;
    return signal;
  };
  return Object.defineProperties(run, {
    [LEASE_END]: { value: leaseEnd && checkedEnd, configurable: true },
    reportStale: { value: Reflect.get(lease, 'reportStale'), configurable: true },
  });
}
