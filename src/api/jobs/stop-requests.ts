import { ms } from '../../common/clocks.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { LinkedStop, pause } from '../../node/waiting.ts';

/** A job's child may get the signal a moment before this process. */
const TURN_MS = 20;

/** Tells whether the process of a node was asked to stop, as by a deploy or a file watcher. */
export interface StopRequests {
  /** Requests before this call may go unnoticed. */
  watch(): void;
  /** Resolves when the event loop has handled the signals that have arrived. */
  catchUp?(): Promise<void>;
  readonly hasJustCome: boolean;
  /** The application has just handled an `unhandledRejection`, and may close because of it. */
  readonly hasJustRejected?: boolean;
}

/** A simulated node has no entry. */
export const stopRequests = new WeakMap<NodeBackend, StopRequests>();

/**
 * systemd and Ctrl-C signal a job's child processes too, so a job can throw just before its node is
 * closed. After a stop signal, this waits for that `close` for up to a drain.
 *
 * @param lost Ends the wait.
 */
export async function untilExpectedClose(backend: NodeBackend, lost: AbortSignal): Promise<void> {
  const requests = stopRequests.get(backend);
  if (requests === undefined) return;
  const over = new LinkedStop(lost, backend.closing.signal);
  await pause(backend, TURN_MS, over);
  // On a busy machine, that timer can fire before the event loop has looked for signals.
  if (!over.aborted) await requests.catchUp?.();
  if (requests.hasJustCome)
    await pause(backend, ms(backend.settings.election.drainTimeoutUs), over);
  over.abort();
}
