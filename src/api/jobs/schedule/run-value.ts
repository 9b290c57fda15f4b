import { BellwetherError } from '../../../common/errors.ts';
import { RUN_VALUES } from '../../../common/names/controls-name.ts';
import type { LeaseRecord, SaveOptions } from '../../leadership/lease-record.ts';
import { waitFor } from '../../../node/waiting.ts';
import { electionOf } from '../items.ts';
import type { ScheduleHost, ScheduleLease, ValueLock } from './schedule-host.ts';

/** The lock whose saved value the runs of a schedule pass on. */
export const runValueOf = (schedule: string): string => electionOf(RUN_VALUES, schedule);

/** One run's access to that value. It takes the lock at the first call, and keeps it until `end`. */
export class RunValue<L extends ScheduleLease> implements LeaseRecord {
  readonly #host: ScheduleHost<L>;
  readonly #lease: L;
  readonly #confirm: () => Promise<void>;
  /** Set until the run has saved a new value. */
  #onProgress: (() => void) | undefined;
  /** The value that the run has found. It is read only if `#onProgress` is set. */
  #found: string | null | undefined;
  readonly #calls = new Set<Promise<unknown>>();
  #lock: Promise<ValueLock> | null = null;
  #isOver = false;

  /**
   * @param confirm Resolves if the voters say that no later leader exists. Unlike `verify`, it must
   * work during a drain.
   * @param onProgress Called when the run first saves a value that differs from the one it found.
   */
  constructor(
    host: ScheduleHost<L>,
    lease: L,
    confirm: () => Promise<void>,
    onProgress?: () => void,
  ) {
    this.#onProgress = onProgress;
    this.#host = host;
    this.#lease = lease;
    this.#confirm = confirm;
  }

  readonly save: LeaseRecord['save'] = (value, options) =>
    this.#use(options, (lock) => lock.save(value, options).then(() => this.#saved(value)));
  readonly inspectSaved: LeaseRecord['inspectSaved'] = (options) =>
    this.#use(options, (lock) => lock.inspectSaved(options));
  readonly deleteSaved: LeaseRecord['deleteSaved'] = (options) =>
    this.#use(options, (lock) => lock.deleteSaved(options));
  readonly saved: LeaseRecord['saved'] = async (options) =>
    (await this.inspectSaved(options)).value;

  /** Refuses further calls. @returns Settles after those under way; null if there is no lock. */
  end(): Promise<void> | null {
    this.#isOver = true;
    return this.#lock && Promise.allSettled(this.#calls).then(() => this.#free());
  }

  async #use<T>(
    options: SaveOptions | undefined,
    use: (lock: ValueLock) => Promise<T>,
  ): Promise<T> {
    if (this.#isOver) throw this.#refusal('has ended');
    const signal = options?.signal;
    const taken = (this.#lock ??= this.#take());
    const fail = (error: unknown): never => {
      if (this.#lock === taken) this.#free(); // the next call takes it again
      throw isLoss(error) ? this.#refusal('has lost its lease') : error;
    };
    const call = taken.then(
      (lock) => use(lock).catch((error) => (isLoss(error) ? fail(error) : Promise.reject(error))),
      fail,
    );
    this.#calls.add(call);
    void Promise.allSettled([call]).then(() => this.#calls.delete(call));
    return waitFor<T>(
      this.#host,
      { signal },
      (done, failed) => void call.then(done, failed),
      () => {
        throw signal!.reason;
      },
    );
  }

  /** In this order, every later leader takes the lock later, and so with a higher term. */
  async #take(): Promise<ValueLock> {
    const lock = await this.#host.lockValue(this.#lease);
    try {
      await this.#confirm();
      if (this.#onProgress !== undefined && this.#found === undefined)
        this.#found = (await lock.inspectSaved()).value;
      return lock;
    } catch (error) {
      void lock.release();
      throw error;
    }
  }

  #saved(value: string): void {
    if (value === this.#found) return;
    this.#onProgress?.();
    this.#onProgress = undefined;
  }

  #free(): void {
    this.#lock?.then((lock) => lock.release()).catch(() => {});
    this.#lock = null;
  }

  #refusal(why: string): BellwetherError {
    const { name: election, term } = this.#lease;
    const message = `this run of '${election}' ${why}, and cannot reach the saved value`;
    return new BellwetherError('ERR_NOT_LEADER', message, { election, term });
  }
}

/** Whether a call has failed because its lease has ended. */
export const isLoss = (error: unknown): boolean =>
  error instanceof BellwetherError && ['ERR_NOT_LEADER', 'ERR_CLOSED'].includes(error.code);
