import { itemText, rowOf } from '../common/job-list/rows.ts';
import { CRASH_LOOP } from '../common/restarts.ts';
import { TRIAL_MS } from '../common/tags/cordon.ts';
import type { TimerSource } from '../waiting.ts';
import type { JobList } from './job-list.ts';

/** A job that throws after more than this had worked, and was not waiting for a connection. */
const START_MAX_MS = 35_000;

export interface ItemName {
  readonly distribution: string;
  readonly item: string;
}

export interface Failure {
  /** How long it took to fail. Its next try proves nothing before that. */
  readonly ranMs: number;
  readonly inARow: number;
  readonly error: string;
  readonly of: ItemName | undefined;
}

/** The jobs and items that have thrown on this node, and have not worked here since. */
export class FailingJobs {
  readonly #timers: TimerSource;
  readonly #list: JobList;
  /** How long each must run to count as working again. */
  readonly #trials = new Map<string, { readonly forMs: number; cancel?: () => void }>();

  constructor(timers: TimerSource, list: JobList) {
    this.#timers = timers;
    this.#list = list;
  }

  has(name: string): boolean {
    return this.#trials.has(name);
  }

  add(name: string, { ranMs, inARow, error, of }: Failure): void {
    this.#trials.get(name)?.cancel?.();
    this.#trials.set(name, { forMs: TRIAL_MS + (ranMs <= START_MAX_MS ? ranMs : 0) });
    const item = of && { distribution: of.distribution, item: itemText(of.item) };
    // The count stops, so that a job which keeps failing in the same way costs no traffic.
    const count = Math.min(inARow, CRASH_LOOP);
    this.#list.set(rowOf('throws', name, { count, detail: error, ...item }));
  }

  delete(name: string): void {
    this.#trials.get(name)?.cancel?.();
    if (this.#trials.delete(name)) this.#list.delete('throws', name);
  }

  /**
   * Call this when the job starts. Only another failure ends the trial: if a refused reboot did so
   * by taking the job back, a repaired standby could never pass a long one.
   */
  beginTrial(name: string): void {
    const trial = this.#trials.get(name);
    if (trial !== undefined)
      trial.cancel ??= this.#timers.setTimer(trial.forMs, () => this.delete(name));
  }
}
