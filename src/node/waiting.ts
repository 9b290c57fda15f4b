/** A source of timers, such as a backend, a driver or `hostTimers`. */
export interface TimerSource {
  /** @returns A function that cancels the timer. */
  setTimer(afterMs: number, callback: () => void): () => void;
}

/**
 * Ends waits as an `AbortController` would, where no application sees the signal. Each item of a
 * distribution has two, and an `AbortSignal` takes 1.5 kB and a hidden class of its own.
 */
export class Stop {
  aborted = false;
  reason: unknown;
  /** A list takes less memory, but each change copies it, and thousands may share one `Stop`. */
  #callbacks: (() => void)[] | Set<() => void> = [];

  abort(reason: unknown = STOPPED): void {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason;
    while (Array.isArray(this.#callbacks) && this.#callbacks.length > 0) this.#callbacks.shift()!();
    for (const callback of this.#callbacks) {
      this.#remove(callback);
      callback();
    }
  }

  /** Use `onAbort`. */
  listen(callback: () => void): () => void {
    const known = this.#callbacks;
    if (!Array.isArray(known)) known.add(callback);
    else if (known.length >= LISTED_MAX) this.#callbacks = new Set(known).add(callback);
    else this.#callbacks = known.concat(callback); // `push` would reserve room for 16 more
    return () => this.#remove(callback);
  }

  #remove(callback: () => void): void {
    const known = this.#callbacks;
    if (Array.isArray(known)) this.#callbacks = known.filter((each) => each !== callback);
    else known.delete(callback);
  }
}

const LISTED_MAX = 8;
const STOPPED = new Error('the wait has ended');

export type StopSignal = AbortSignal | Stop;

/** A `Stop` that also aborts when one of `signals` does. Abort it after use, which frees them. */
export class LinkedStop extends Stop {
  readonly #unlinks: readonly (() => void)[] = [];

  constructor(...signals: readonly (StopSignal | undefined)[]) {
    super();
    const given = signals.filter((signal) => signal !== undefined);
    const abort = this.abort.bind(this, STOPPED);
    if (given.some(({ aborted }) => aborted)) abort();
    else this.#unlinks = given.map((signal) => onAbort(signal, abort));
  }

  override abort(reason?: unknown): void {
    if (this.aborted) return;
    for (const unlink of this.#unlinks) unlink();
    super.abort(reason);
  }
}

/** What ends a wait early. */
export interface WaitLimits {
  readonly signal?: StopSignal | undefined;
  /** Default: no limit. */
  readonly timeoutMs?: number | undefined;
}

/** Starts to listen, and may call `done` or `fail` at once. @returns A function that stops it. */
type Subscribe<T> = (
  done: (value: T) => void,
  fail: (reason: unknown) => void,
) => (() => void) | void;

/**
 * Waits until `subscribe` calls `done` or `fail` or throws, `signal` aborts, or `timeoutMs` have
 * passed. The first of these decides, and at once removes the timer, the listener and the
 * subscription. If `signal` has aborted already, `subscribe` is not called.
 *
 * @param orElse Gives the result of a wait that a limit has ended, or throws its error. It is
 * called after the clean-up. Without it, such a wait resolves with undefined.
 */
export function waitFor<T = void>(
  timers: TimerSource,
  limits: WaitLimits,
  subscribe: Subscribe<T>,
): Promise<T | undefined>;
export function waitFor<T = void>(
  timers: TimerSource,
  limits: WaitLimits,
  subscribe: Subscribe<T>,
  orElse: () => T,
): Promise<T>;
export function waitFor<T>(
  timers: TimerSource,
  { signal, timeoutMs = Infinity }: WaitLimits,
  subscribe: Subscribe<T>,
  orElse?: () => T,
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) return resolve(orElse?.());
    let isOver = false;
    let unsubscribe: (() => void) | void;
    let cancelTimer: (() => void) | undefined;
    /** @returns False if the wait had ended before. */
    const end = (): boolean => {
      if (isOver) return false;
      isOver = true;
      cancelTimer?.();
      stopListening();
      unsubscribe?.();
      return true;
    };
    const fail = (reason: unknown): void => {
      if (end()) reject(reason);
    };
    const giveUp = (): void => {
      try {
        if (end()) resolve(orElse?.());
      } catch (error) {
        reject(error);
      }
    };
    const stopListening = onAbort(signal, giveUp);
    try {
      unsubscribe = subscribe((value) => {
        if (end()) resolve(value);
      }, fail);
    } catch (error) {
      return fail(error);
    }
    if (isOver) unsubscribe?.();
    else if (timeoutMs !== Infinity) cancelTimer = timers.setTimer(timeoutMs, giveUp);
  });
}

/** Stops a listener or a timer. With `using`, that happens at the end of the block. */
export type Cancel = (() => void) & Disposable;

export function disposable(cancel: () => void): Cancel {
  (cancel as Cancel)[Symbol.dispose] = cancel;
  return cancel as Cancel;
}

const NOTHING = disposable(() => {});

/** The callbacks of `onAbort`, and the one listener that calls them. */
const watched = new WeakMap<
  AbortSignal,
  { readonly callbacks: Set<() => void>; readonly listener: () => void }
>();

/**
 * Calls `callback` when `signal` aborts from now on. All callbacks of a signal share one listener:
 * Node.js warns of a leak above ten listeners, and takes quadratic time to add thousands.
 *
 * @returns A function that removes the callback.
 */
export function onAbort(signal: StopSignal | undefined, callback: () => void): Cancel {
  if (signal === undefined || signal.aborted) return NOTHING;
  if (signal instanceof Stop) return disposable(signal.listen(callback));
  let watch = watched.get(signal);
  if (watch === undefined) {
    const callbacks = new Set<() => void>();
    watch = { callbacks, listener: () => callbacks.forEach((each) => each()) };
    watched.set(signal, watch);
    signal.addEventListener('abort', watch.listener, { once: true });
  }
  const { callbacks, listener } = watch;
  callbacks.add(callback);
  return disposable(() => {
    if (!callbacks.delete(callback) || callbacks.size > 0) return;
    watched.delete(signal);
    signal.removeEventListener('abort', listener);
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
export function pause(timers: TimerSource, forMs: number, signal?: StopSignal): Promise<void> {
  return waitFor(timers, { signal, timeoutMs: forMs }, () => {});
}

/**
 * Returns a signal that aborts when any of `signals` does, until it is ended or disposed of.
 *
 * `AbortSignal.any` takes no `StopSignal`, and only a garbage collection frees its entries at the
 * source signals, some of which live as long as the process.
 */
export function abortsWith(...signals: readonly (StopSignal | undefined)[]): Disposable & {
  readonly signal: AbortSignal;
  readonly abort: () => void;
  end(): void;
} {
  const own = new AbortController();
  const stops = signals.map((signal) => {
    if (signal?.aborted === true) own.abort(signal.reason);
    return onAbort(signal, () => own.abort(signal!.reason));
  });
  const end = (): void => stops.forEach((stop) => stop());
  return {
    signal: own.signal,
    // Node.js would make an exception with a stack trace even if the signal has aborted.
    abort: () => (own.signal.aborted ? undefined : own.abort()),
    end,
    [Symbol.dispose]: end,
  };
}
