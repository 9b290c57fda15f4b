import type { DoneReason } from '../../../common/text/run-doubts.ts';
import { BellwetherError } from '../../../common/errors.ts';
import { duration } from '../../../common/text/words.ts';
import { onAbort } from '../../../node/waiting.ts';
import type { Guarantee, StopNotice } from './run.ts';
import type { ScheduleHost, ScheduleLease } from './schedule-host.ts';

/** How late any timer may fire. A run that exceeds its timeout by no more gets no warning. */
const TIMER_LATE_MS = 50;

/** How the job's function has ended. `stopped`: it had timed out, or was cancelled. */
export type AttemptResult =
  | { readonly outcome: 'done'; readonly reason: DoneReason | null }
  | { readonly outcome: 'interrupted' }
  | { readonly outcome: 'failed' | 'stopped'; readonly error: unknown };

/**
 * The result of a job whose work is complete, whatever its signal says. The job of `exec` returns
 * it, because its guard knows whether the program was told to stop.
 */
export const COMPLETE: unique symbol = Symbol('complete');

export interface Attempt {
  readonly dueMs: number;
  readonly timeoutMs: number;
  readonly guarantee: Guarantee;
  readonly job: (notice: StopNotice) => unknown;
  /** Aborts when the run is cancelled. */
  readonly cancelled: AbortSignal;
  /** Called once if the node begins to close, or the lease's signal aborts, while the job works. */
  readonly onStop: () => void;
  /** Called at the timeout. The outcome is certain then, but the job may go on for any time. */
  readonly onTimeout: (error: BellwetherError) => void;
}

/** Calls the job once, before this function returns. @returns Resolves when the job has ended. */
export async function runAttempt<L extends ScheduleLease>(
  host: Pick<
    ScheduleHost<L>,
    'setTimer' | 'drainMs' | 'onStuck' | 'timeoutAdvice' | 'elapsedMs' | 'warn' | 'stopping'
  >,
  lease: L,
  { dueMs, timeoutMs, guarantee, job, cancelled, onStop, onTimeout }: Attempt,
): Promise<AttemptResult> {
  const { name: election, term } = lease;
  const due = new Date(dueMs).toISOString();
  const { stopping } = host;
  const closing = stopping.closingOf(lease);
  const stop = new AbortController();
  const notice: StopNotice = { signal: stop.signal, isTaken: false };
  const abort = (reason: unknown): void =>
    stopping.abort(stop, reason, () => (notice.isTaken = true));
  let verdict = null as BellwetherError | null;
  let clearTimer = (): void => {};
  const endEarly = (error: BellwetherError): void => {
    verdict = error;
    clearTimer();
    clearTimer = host.setTimer(host.drainMs, () => host.onStuck({ election, term, due }));
    if (error.code === 'ERR_TIMEOUT') onTimeout(error);
    abort(error);
  };
  // The grace is part of the stop: a process that is killed during it has not crashed.
  using _closing = onAbort(closing, () => lease.signal.aborted || onStop());
  using _lost = onAbort(lease.signal, () => {
    if (!closing.aborted) onStop();
    abort(lease.signal.reason);
  });
  using _cancelled = onAbort(cancelled, () => {
    const details = { election, due, reason: 'cancelled' };
    if (verdict === null)
      endEarly(new BellwetherError('ERR_CANCELLED', 'the run was cancelled', details));
  });
  const beganMs = host.elapsedMs();
  let hasTimerFired = false;
  if (timeoutMs < Infinity)
    clearTimer = host.setTimer(timeoutMs, () => {
      hasTimerFired = true;
      if (!lease.held) return; // it was told to stop, and is repeated
      const message = `the run did not end within ${duration(timeoutMs)}${host.timeoutAdvice ?? ''}`;
      endEarly(new BellwetherError('ERR_TIMEOUT', message, { election, due, reason: 'timeout' }));
    });
  try {
    const result = await stopping.call(() => job(notice), notice);
    if (verdict !== null) return { outcome: 'stopped', error: verdict };
    if (result === COMPLETE) return { outcome: 'done', reason: null };
    // Only warn of a missed timeout. The work is complete, and a retry would do it twice.
    const tookMs = Math.round(host.elapsedMs() - beganMs);
    if (!hasTimerFired && tookMs > timeoutMs + TIMER_LATE_MS)
      host.warn('timeout-missed', { election, due, tookMs });
    if (!notice.isTaken) return { outcome: 'done', reason: null };
    // A job that returns after it was told to stop may have left work, which `at-least-once` owes.
    if (guarantee === 'at-least-once') return { outcome: 'interrupted' };
    return { outcome: 'done', reason: 'stopped' };
  } catch (error) {
    if (verdict !== null) return { outcome: 'stopped', error: verdict };
    clearTimer();
    // `held` reads the clock. After a blocked event loop, the signal has not aborted yet.
    const isStopped = (): boolean => !lease.held || closing.aborted;
    if (!isStopped()) await stopping.untilExpectedClose(lease.signal);
    if (verdict !== null) return { outcome: 'stopped', error: verdict };
    return isStopped() ? { outcome: 'interrupted' } : { outcome: 'failed', error };
  } finally {
    clearTimer();
  }
}
