import { TRIAL_MS } from '../../common/tags/cordon.ts';
import { LONGEST_DELAY_MS } from './job-runner.ts';

/**
 * How long a job is left on a standby where it fails, in a "long trial" (see `LongTrials`). That is
 * time for one retry to succeed, even after the longest backoff.
 */
const LONG_TRIAL_MS = LONGEST_DELAY_MS + TRIAL_MS;
/**
 * How long a cordoned node still checks on a job after the job's long trial has ended. In that
 * time, the job gets a last try on other standbys.
 */
const LAST_ROUND_MS = 30_000;

/**
 * Tracks the "long trials" of one cordon. A job that failed on every standby and came back may only
 * be slow to take over, as while a broker keeps the last machine's session. So the next `cordon`
 * call leaves it on a standby for a minute. Each job gets that only once, because on a broken
 * standby it is down all that time.
 */
export class LongTrials {
  readonly #nowMs: () => number;
  /** When each job's long trial ends; null if `grant` has allowed one that has not begun yet. */
  readonly #endsMs = new Map<string, number | null>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** The jobs whose long trial is running or has just ended. They may be failing on a standby. */
  get watched(): ReadonlySet<string> {
    return new Set([...this.#endsMs.keys()].filter((job) => this.#leftMs(job) > -LAST_ROUND_MS));
  }

  grant(jobs: Iterable<string>): void {
    for (const job of jobs) this.#endsMs.getOrInsert(job, null);
  }

  /**
   * Starts the job's long trial.
   * @returns False if `grant` has not allowed the job one, or if it has already had it.
   */
  begin(job: string): boolean {
    if (this.#endsMs.get(job) !== null) return false;
    this.#endsMs.set(job, this.#nowMs() + LONG_TRIAL_MS);
    return true;
  }

  isRunning(job: string): boolean {
    return this.#leftMs(job) > 0;
  }

  clear(): void {
    this.#endsMs.clear();
  }

  #leftMs(job: string): number {
    return (this.#endsMs.get(job) ?? -Infinity) - this.#nowMs();
  }
}
