import * as is from '../options/arguments.ts';
import { ms } from '../common/clocks.ts';
import type { NodePort } from '../node/port.ts';
import { abortsWith, pause } from './waiting.ts';

export interface JobOptions {
  /**
   * Ends `lead`: the job is told to stop, the lease is released when it has ended, and `lead`
   * resolves.
   */
  readonly signal?: AbortSignal;
  /**
   * What happens when the job throws while this node leads:
   *
   * - `retry` (default): this node goes on leading and runs the job again, first after one second,
   *   then after growing delays of up to a minute.
   * - `resign`: another node takes over. This node becomes a candidate again after the same delay.
   * - `throw`: the lease is released, and `lead` rejects with the job's error.
   *
   * With `retry` and `resign`, each failure raises the warning `job-failed`.
   */
  readonly onError?: 'retry' | 'resign' | 'throw';
}

export const JOB_OPTIONS: is.Schema<JobOptions> = {
  signal: is.signal,
  onError: is.oneOf('retry', 'resign', 'throw'),
};

/** The part of a lease that `runJob` needs. */
interface JobLease {
  readonly name: string;
  readonly token: string;
  readonly signal: AbortSignal;
  readonly held: boolean;
  readonly resign: () => void;
}

/** A tenure whose lease `runJob` passes to a job. */
export interface JobTenure<L> {
  readonly lease: L;
  /**
   * Call this when the job has returned.
   *
   * @returns Settles when the lease is lost.
   */
  readonly jobReturned: () => Promise<void>;
  /**
   * Call this when all work of the job has ended. Releases the lease.
   *
   * @returns Settles when another node may lead.
   */
  finish(): Promise<void>;
}

/**
 * The delay after the first failure. It doubles with each further failure, up to
 * `LONGEST_DELAY_MS`. A job that ran for longer than that starts again with the first delay.
 */
const FIRST_DELAY_MS = 1_000;
const LONGEST_DELAY_MS = 60_000;

/**
 * The loop of `lead`: become a candidate, run the job, release the lease when the job has ended,
 * and begin again.
 *
 * If the job returns while this node leads, the node goes on leading without it. The next leader
 * runs the job again.
 *
 * @param campaign Waits until this node is elected. Null: `over` has aborted, or this node may not
 * be a candidate now.
 * @returns Resolves when `signal` has aborted or the node closes, and the job has ended; at the
 * latest when the node is closed.
 */
export async function runJob<L extends JobLease>(
  port: NodePort,
  job: (lease: L) => unknown,
  { signal, onError = 'retry' }: JobOptions,
  campaign: (over: AbortSignal) => Promise<JobTenure<L> | null>,
): Promise<void> {
  const over = abortsWith(signal, port.closing.signal);
  let failures = 0;

  /** @returns How long to wait before the job may run again. */
  const failed = ({ name, token }: L, error: unknown, ranMs: number): number => {
    failures = ranMs > LONGEST_DELAY_MS ? 1 : failures + 1;
    const retryMs = Math.min(FIRST_DELAY_MS * 2 ** (failures - 1), LONGEST_DELAY_MS);
    port.events.jobFailed({ election: name, token, retryMs }, error);
    return retryMs;
  };

  /**
   * Runs the job, again if it fails, until the lease is lost or must be given up.
   *
   * @returns How long this node waits before it becomes a candidate again, in milliseconds.
   */
  const lead = async ({ lease, jobReturned }: JobTenure<L>): Promise<number> => {
    // Since the election, other jobs may have blocked the event loop past the lease.
    while (lease.held) {
      port.beat();
      const startedUs = port.runtime.elapsedUs();
      try {
        await job(lease);
        failures = 0;
        await jobReturned();
      } catch (error) {
        if (lease.signal.aborted) {
          // A job that was told to stop usually ends by throwing the reason of its signal.
          if (error !== lease.signal.reason)
            port.logger.debug(
              { election: lease.name, token: lease.token, err: error },
              'a job threw after its lease was lost',
            );
          return 0;
        }
        if (onError === 'throw') throw error;
        const retryMs = failed(lease, error, ms(port.runtime.elapsedUs() - startedUs));
        if (onError === 'resign') return retryMs;
        await pause(port, retryMs, lease.signal);
      }
    }
    return 0;
  };

  const loop = async (): Promise<void> => {
    while (!over.signal.aborted) {
      const tenure = await campaign(over.signal);
      if (tenure === null) continue;
      const { resign } = tenure.lease;
      over.signal.addEventListener('abort', resign, { once: true });
      if (over.signal.aborted) resign();
      let restMs = 0;
      try {
        restMs = await lead(tenure);
      } finally {
        over.signal.removeEventListener('abort', resign);
        await tenure.finish();
      }
      if (restMs > 0) await pause(port, restMs, over.signal);
    }
  };

  // If a job ignores its signal, `lead` must still end when the node has closed.
  let listenNoMore = (): void => {};
  const closed = new Promise<void>(
    (resolve) => (listenNoMore = port.events.on('closed', () => resolve())),
  );
  try {
    await Promise.race([loop(), closed]);
  } finally {
    listenNoMore();
    over.end();
  }
}
