import { TRIAL_MS } from '../common/cordon.ts';
import type { TimerSource } from '../waiting.ts';

/** The jobs and items that have thrown on this node, and have not worked here since. */
export class FailingJobs {
  onChange = (): void => {};
  readonly #timers: TimerSource;
  readonly #names = new Set<string>();

  constructor(timers: TimerSource) {
    this.#timers = timers;
  }

  /** Their elections, in the order in which they began to fail. */
  get names(): ReadonlySet<string> {
    return this.#names;
  }

  add(name: string): void {
    if (this.#names.has(name)) return;
    this.#names.add(name);
    this.onChange();
  }

  delete(name: string): void {
    if (this.#names.delete(name)) this.onChange();
  }

  /** Call this when the job starts. @returns A function to call if it throws. */
  beginTrial(name: string): (() => void) | null {
    return this.#names.has(name) ? this.#timers.setTimer(TRIAL_MS, () => this.delete(name)) : null;
  }
}
