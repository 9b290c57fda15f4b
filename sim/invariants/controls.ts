import type { Violations } from './invariants.ts';

export type Control = 'run' | 'rerun' | 'cancel' | 'pause' | 'resume';

/**
 * Checks the controls of one schedule: no regular run begins during a pause (jobs.J7), and each
 * request gets a run. It goes by when the calls began and resolved.
 */
export class ControlsCheck {
  /** Whether anybody has ever asked for a pause. */
  wasPaused = false;
  /** Whether anybody has ever asked to cancel a run. */
  wasCancelled = false;
  /** Whether the record or the controls may ever have been lost. */
  wasLost = false;
  /** Whether a request was stored, and no manual run has begun or been skipped since its call. */
  isRunOwed = false;
  readonly #name: string;
  readonly #violations: Violations;
  #isPaused = false;
  /** For each call of `resumeSchedule` that has not settled, whether its process still exists. */
  readonly #resuming = new Set<() => boolean>();
  /** Counts what may end a pause, and what may serve a request. */
  #endings = 0;
  #servings = 0;

  constructor(name: string, violations: Violations) {
    this.#name = name;
    this.#violations = violations;
  }

  /**
   * Call this just before the node's method.
   *
   * @param exists Whether the caller's process still exists.
   * @returns A function to call when the method has resolved or rejected.
   */
  called(action: Control, exists: () => boolean): (hasResolved: boolean) => void {
    if (action === 'cancel') {
      this.wasCancelled = true;
      return () => {};
    }
    if (action === 'run' || action === 'rerun') {
      const servings = this.#servings;
      return (hasResolved) => void (this.isRunOwed ||= hasResolved && servings === this.#servings);
    }
    if (action === 'pause') {
      this.wasPaused = true;
      const endings = [...this.#resuming].some((runs) => runs()) ? NaN : this.#endings;
      return (hasResolved) => void (this.#isPaused ||= hasResolved && endings === this.#endings);
    }
    this.#isPaused = false;
    this.#endings += 1;
    this.#resuming.add(exists);
    return () => void this.#resuming.delete(exists);
  }

  /** A node was told that the record or the controls may be lost. */
  lost(): void {
    this.wasLost = true;
    this.#isPaused = false;
    this.#endings += 1;
    this.served();
  }

  served(): void {
    this.isRunOwed = false;
    this.#servings += 1;
  }

  /** @param goesOn The run was interrupted, so it was in progress before this attempt. */
  began(node: string, isManual: boolean, goesOn: boolean, nowUs: number): void {
    if (isManual) return this.served();
    this.#violations.check(
      'jobs.J7',
      !this.#isPaused || goesOn,
      nowUs,
      () => `${node} began a regular run of '${this.#name}' during a pause`,
    );
  }
}
