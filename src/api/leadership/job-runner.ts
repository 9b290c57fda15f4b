import * as is from '../../node/options/arguments.ts';
import { ms } from '../../common/clocks.ts';
import { BellwetherError } from '../../common/errors.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { WORK, type Work } from '../../node/options/work.ts';
import { Stop, type StopSignal, onAbort, pause, waitFor } from '../../node/waiting.ts';
import { shortError } from '../../common/text/short-text.ts';
import type { FailingJobs, ItemName } from './failing-jobs.ts';
import type { Lane, Pacer } from './pacer.ts';

export interface JobOptions {
  /**
   * Ends `lead`: the job is told to stop, the lease is released when it has ended, and `lead`
   * resolves.
   */
  readonly signal?: AbortSignal | undefined;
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
  readonly onError?: 'retry' | 'resign' | 'throw' | undefined;
}

/** Options for internal calls, whose `signal` may also be the library's own `StopSignal`. */
export type Stoppable<Options> = Omit<Options, 'signal'> & {
  readonly signal?: StopSignal | undefined;
};

export const JOB_OPTIONS: is.Schema<JobOptions> = {
  signal: is.signal,
  onError: is.oneOf('retry', 'resign', 'throw'),
};

/** The retry policy of a distributed item. An item that resigns counts as failed, and backs off. */
export interface Retries {
  readonly of: ItemName;
  /** Even with `onError: 'retry'`, the node resigns after this many failures in a row. */
  readonly resignAfter: number;
  /**
   * Called each time the job has failed. Called with `inARow` 0 when the job works again.
   * @param restMs How long this node will not be a candidate; 0 if it goes on leading.
   */
  onFailures(inARow: number, restMs: number): void;
}

interface RunOverrides {
  readonly work?: Work | undefined;
  /** Aborts when a closing node begins no more work of this kind. It stops no job by itself. */
  readonly closing?: StopSignal;
  readonly pacer?: Pacer;
  /** Whether a stop by `signal` goes through the pacer, as thousands of jobs may share a signal. */
  readonly isStopPaced?: boolean;
  /** The pacer's queue in which each bid after the first waits. */
  readonly lane?: Lane;
  readonly retries?: Retries | undefined;
  /** Called before the lease is given up because the job has thrown. */
  readonly onGiveUp?: ((error: unknown) => void) | undefined;
  readonly failing?: FailingJobs | undefined;
  /** Its `rest` waits before a node that has resigned after a failure becomes a candidate again. */
  readonly placed?: { rest(forMs: number, over: StopSignal): Promise<void> } | null | undefined;
}

/** The part of a lease that `runJob` needs. */
interface JobLease {
  readonly name: string;
  readonly token: string;
  readonly signal: AbortSignal;
  readonly held: boolean;
  readonly resign: () => void;
  readonly reportStale?: (seenTerm: number) => boolean;
}

/** A tenure whose lease `runJob` passes to a job. */
export interface JobTenure<L> {
  readonly lease: L;
  /** Tells the job to stop, and waits for it. Default: the lease's `resign`. */
  readonly stopJob?: () => void;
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
export const LONGEST_DELAY_MS = 60_000;

/** How long to wait after this many failures in a row. */
export const backoffMs = (failures: number): number =>
  Math.min(FIRST_DELAY_MS * 2 ** (failures - 1), LONGEST_DELAY_MS);

/** How many of a job's latest retries show how long it takes to fail. */
const RETRIES_KEPT = 16;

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
export function runJob<L extends JobLease>(
  backend: NodeBackend,
  job: (lease: L) => unknown,
  { signal, onError = 'retry' }: Stoppable<JobOptions>,
  campaign: (over: StopSignal) => Promise<JobTenure<L> | null>,
  {
    work = 'worker',
    closing = backend.closing.signal,
    pacer,
    isStopPaced = false,
    lane = 'bulk',
    retries,
    onGiveUp,
    failing,
    placed,
  }: RunOverrides = {},
): Promise<void> {
  const { failsByResigning = false } = WORK[work];
  /** Ends the waits between two tenures. */
  const over = new Stop();
  let present: JobTenure<L> | null = null;
  let isStopped = false;
  const stop = (): void => {
    isStopped = true;
    over.abort();
    (present?.stopJob ?? present?.lease.resign)?.();
  };
  /** Whether a stop was asked for, even if the pacer still delays it. No job or bid may begin. */
  const isEnding = (): boolean => signal?.aborted === true || closing.aborted;
  const resignAfter = onError === 'resign' ? 0 : (retries?.resignAfter ?? Infinity);
  let failures = 0;
  let retriesMs: readonly number[] = [];

  /** @returns How long to wait before the job may run again. */
  const failed = (election: string, startedMs: number, error: string, hasLeft = false): number => {
    const ranMs = nowMs(backend) - startedMs;
    failures = ranMs > LONGEST_DELAY_MS ? 1 : failures + 1;
    retriesMs = failures === 1 ? [] : [...retriesMs, ranMs].slice(-RETRIES_KEPT);
    failing?.add(election, {
      ranMs,
      retriesMs,
      error,
      inARow: failures,
      resigns: hasLeft || failures >= resignAfter,
      of: retries?.of,
    });
    return backoffMs(failures);
  };

  const worked = (): void => {
    if (failures > 0) retries?.onFailures(0, 0);
    failures = 0;
  };

  /**
   * Runs the job, again if it fails, until the lease is lost or must be given up.
   *
   * @returns How long this node waits before it becomes a candidate again, in milliseconds.
   */
  const lead = async ({ lease, jobReturned }: JobTenure<L>): Promise<number> => {
    const { name: election, token } = lease;
    let startedMs = nowMs(backend);
    // Check the lease first: other jobs may have blocked the event loop since the election.
    while (lease.held && !isEnding()) {
      backend.beat();
      startedMs = nowMs(backend);
      failing?.beginTrial(election);
      try {
        await job(lease);
        // A distributed item that returns may have resigned, which is a failure. If the node runs
        // in its own thread, that shows only a moment later, so do not count a success yet.
        if (!failsByResigning) worked();
        await jobReturned();
      } catch (error) {
        if (lease.signal.aborted) {
          // A job that was told to stop usually ends by throwing the reason of its signal.
          if (error !== lease.signal.reason)
            backend.logger.debug(
              { election, token, err: error },
              'a job threw after its lease was lost',
            );
          break;
        }
        const isStale = reportIfStale(lease, error);
        if (isStale && onError !== 'throw') break;
        if (onError !== 'retry') onGiveUp?.(error);
        if (onError === 'throw') {
          backend.events.emitJobError({ election }, error);
          throw error;
        }
        const retryMs = failed(election, startedMs, shortError(error));
        backend.events.jobFailed({ election, token, retryMs }, error);
        const resigns = failures >= resignAfter;
        retries?.onFailures(failures, resigns ? retryMs : 0);
        if (resigns) return retryMs;
        await pause(backend, retryMs, lease.signal);
        startedMs = nowMs(backend);
      }
    }
    if (!failsByResigning || isEnding() || !hasResigned(lease)) {
      if (nowMs(backend) - startedMs > LONGEST_DELAY_MS) worked();
      return 0;
    }
    const restMs = failed(election, startedMs, 'the job gave up its lease', true);
    retries!.onFailures(failures, restMs);
    return restMs;
  };

  const loop = async (): Promise<void> => {
    while (!isEnding()) {
      const tenure = await campaign(over);
      if (tenure === null) continue;
      present = tenure;
      if (isStopped) stop();
      let restMs = 0;
      try {
        restMs = await lead(tenure);
      } finally {
        present = null;
        failing?.endTrial(tenure.lease.name);
        // Pace the releases, so that renewals get through when thousands of leases end together.
        const turn = pacer?.turn('release') ?? null;
        if (turn !== null) {
          void tenure.jobReturned(); // a job that threw must not count as running during the wait
          await turn;
        }
        await tenure.finish();
      }
      if (restMs > 0) await (placed?.rest(restMs, over) ?? pause(backend, restMs, over));
      const turn = isEnding() ? null : (pacer?.turn(lane, over) ?? null);
      if (turn !== null) await turn;
    }
  };

  const stopListening: (() => void)[] = [
    onAbort(signal, isStopPaced ? () => inLane(pacer, 'stop', stop) : stop),
    onAbort(closing, () => inLane(pacer, 'close', () => over.abort())),
  ];
  return waitFor(backend, {}, (done, fail) => {
    loop().then(done, fail);
    // If a job outlasts the limit of `close`, `lead` must still end when the node has closed.
    stopListening.push(backend.events.on('closed', () => done()));
    return () => stopListening.forEach((each) => each());
  });
}

// These three functions are outside `runJob`, or thousands of items would each have their own
// closures.

const nowMs = (backend: NodeBackend): number => ms(backend.runtime.elapsedUs());

const inLane = (pacer: RunOverrides['pacer'], lane: Lane, end: () => void): void =>
  pacer ? pacer.run(lane, end) : end();

/** Whether the job has itself called `resign` or `release`. */
const hasResigned = ({ signal }: JobLease): boolean =>
  (signal.reason as BellwetherError | undefined)?.details['reason'] === 'released';

/**
 * Tells the lease that a gate has refused its term. A gate that got only the name and the term
 * cannot do so, and the next term would be too low again.
 *
 * @returns Whether the lease was given up for a higher term.
 */
function reportIfStale({ name, reportStale }: JobLease, error: unknown): boolean {
  if (!(error instanceof BellwetherError) || error.code !== 'ERR_STALE_TERM') return false;
  const { election, seen } = error.details;
  try {
    return election === name && reportStale?.(seen as number) === true;
  } catch {
    return false; // no leader can have that term, so the job's own error is reported
  }
}
