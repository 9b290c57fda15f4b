import { BellwetherError } from '../../common/errors.ts';
import { duration } from '../../common/words.ts';
import { onAbort } from '../../waiting.ts';
import type { ScheduleHost, ScheduleLease } from './schedule-host.ts';

/** How the job's function has ended. */
export type AttemptResult =
  | { readonly outcome: 'done' | 'interrupted' }
  | { readonly outcome: 'failed' | 'timed-out'; readonly error: unknown };

export interface Attempt {
  readonly dueMs: number;
  readonly timeoutMs: number;
  readonly job: (signal: AbortSignal) => unknown;
  /** Called when the lease's signal aborts while the job is at work. */
  readonly onStop: () => void;
  /** Called at the timeout. The outcome is certain then, but the job may go on for any time. */
  readonly onTimeout: (error: BellwetherError) => void;
}

/** Calls the job once, before this function returns. @returns Resolves when the job has ended. */
export async function runAttempt(
  host: Pick<ScheduleHost, 'setTimer' | 'drainMs' | 'onStuck'>,
  lease: ScheduleLease,
  { dueMs, timeoutMs, job, onStop, onTimeout }: Attempt,
): Promise<AttemptResult> {
  const { name: election, term } = lease;
  const due = new Date(dueMs).toISOString();
  const stop = new AbortController();
  const stopListening = onAbort(lease.signal, () => {
    onStop();
    stop.abort(lease.signal.reason);
  });
  let timeout = null as BellwetherError | null;
  let cancel = (): void => {};
  if (timeoutMs < Infinity)
    cancel = host.setTimer(timeoutMs, () => {
      if (!lease.held) return; // it was told to stop, and is repeated
      const message = `the run did not end within ${duration(timeoutMs)}`;
      timeout = new BellwetherError('ERR_TIMEOUT', message, { election, due, reason: 'timeout' });
      cancel = host.setTimer(host.drainMs, () => host.onStuck({ election, term, due }));
      onTimeout(timeout);
      stop.abort(timeout);
    });
  try {
    await job(stop.signal);
    return timeout === null ? { outcome: 'done' } : { outcome: 'timed-out', error: timeout };
  } catch (error) {
    if (timeout !== null) return { outcome: 'timed-out', error: timeout };
    // `held` reads the clock. After a blocked event loop, the signal has not aborted yet.
    return lease.held ? { outcome: 'failed', error } : { outcome: 'interrupted' };
  } finally {
    cancel();
    stopListening();
  }
}
