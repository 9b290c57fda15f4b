import { TRIAL_MS } from '../common/tags/cordon.ts';
import type { TimerSource } from '../waiting.ts';

/** A job that throws after more than this had worked, and was not waiting for a connection. */
const START_MAX_MS = 35_000;

/** The jobs and items that have thrown on this node, and have not worked here since. */
export class FailingJobs {
  onChange = (): void => {};
  readonly #timers: TimerSource;
  /** How long each must run to count as working again. */
  readonly #trialsMs = new Map<string, number>();

  constructor(timers: TimerSource) {
    this.#timers = timers;
  }

  /** Their elections, in the order in which they began to fail. */
  get names(): Iterable<string> {
    return this.#trialsMs.keys();
  }

  /** @param ranMs How long it took to throw. Its next try proves nothing before that. */
  add(name: string, ranMs: number): void {
    const isNew = !this.#trialsMs.has(name);
    this.#trialsMs.set(name, TRIAL_MS + (ranMs <= START_MAX_MS ? ranMs : 0));
    if (isNew) this.onChange();
  }

  delete(name: string): void {
    if (this.#trialsMs.delete(name)) this.onChange();
  }

  /** Call this when the job starts. @returns A function to call if it throws. */
  beginTrial(name: string): (() => void) | null {
    const trialMs = this.#trialsMs.get(name);
    return trialMs === undefined ? null : this.#timers.setTimer(trialMs, () => this.delete(name));
  }
}
