import type { NodeDriver } from '../node/driver.ts';

/** The callbacks that end a campaign. */
export interface Outcome<T> {
  won(tenure: T): void;
  failed(reason: unknown): void;
}

/**
 * Waits until this node is elected, the campaign fails, or `signal` aborts.
 *
 * @param begin Called at once with the callbacks that end the wait. If it throws, the promise
 * rejects with that error.
 * @param giveUp Called if `signal` aborts first. The promise then rejects with the signal's reason.
 */
export function untilElected<T>(
  signal: AbortSignal | undefined,
  begin: (outcome: Outcome<T>) => void,
  giveUp: () => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) return reject(signal.reason);
    const abort = (): void => {
      giveUp();
      reject(signal!.reason);
    };
    const done = (): void => signal?.removeEventListener('abort', abort);
    signal?.addEventListener('abort', abort, { once: true });
    const outcome: Outcome<T> = {
      won: (tenure) => {
        done();
        resolve(tenure);
      },
      failed: (reason) => {
        done();
        reject(reason);
      },
    };
    try {
      begin(outcome);
    } catch (error) {
      outcome.failed(error);
    }
  });
}

/** Settles when `signal` aborts, or at once if it has aborted already. */
export function untilAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

/** Waits for `forMs` milliseconds, or until `signal` aborts. */
export function pause(driver: NodeDriver, forMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const end = (): void => {
      cancel();
      signal.removeEventListener('abort', end);
      resolve();
    };
    const cancel = driver.setTimer(forMs, end);
    signal.addEventListener('abort', end, { once: true });
  });
}

/**
 * Returns a signal that aborts when any of `signals` does, until `end` is called.
 *
 * `AbortSignal.any` would leak memory in Node 20: each call leaves an entry at the source signals,
 * and some of these live as long as the process.
 */
export function abortsWith(...signals: readonly (AbortSignal | undefined)[]): {
  readonly signal: AbortSignal;
  readonly abort: () => void;
  end(): void;
} {
  const own = new AbortController();
  const pass = (event: Event): void => own.abort((event.target as AbortSignal).reason);
  for (const signal of signals) {
    if (signal?.aborted === true) own.abort(signal.reason);
    signal?.addEventListener('abort', pass, { once: true });
  }
  return {
    signal: own.signal,
    abort: () => own.abort(),
    end: () => {
      for (const signal of signals) signal?.removeEventListener('abort', pass);
    },
  };
}

/**
 * Waits until `condition` is true, for at most `mostMs`, or until the node closes. It checks the
 * condition after each step of the node.
 */
export async function untilTrue(
  driver: NodeDriver,
  condition: () => boolean,
  mostMs: number,
): Promise<void> {
  const over = abortsWith(driver.closing.signal);
  const stop = driver.afterRun(() => void (condition() && over.abort()));
  await pause(driver, mostMs, over.signal);
  stop();
  over.end();
}
