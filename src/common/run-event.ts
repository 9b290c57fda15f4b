import type { DoneReason } from './text/run-doubts.ts';

/**
 * - `done`: the job returned. With a `reason`, it may not have finished its work.
 * - `failed`: the job threw or timed out. That time runs again only with `retries`.
 * - `interrupted`: the job could have noticed that it was told to stop, threw while its node
 *   closed, or lost its node.
 * - `skipped`: the job does not run for that time, or not again.
 */
export type RunOutcome = 'done' | 'failed' | 'interrupted' | 'skipped';

/**
 * - `superseded`: a later due time had come before the run could begin or be repeated, or the
 *   expression changed.
 * - `too-late`: `maxLateMs` had passed.
 * - `at-most-once`: the run was interrupted or may have begun, and may not be repeated.
 * - `given-up`: six attempts without progress ended with the loss of their node.
 * - `paused`: it was due during a pause, or it or its retry was waiting when the pause began.
 * - `cancelled`: `cancelRun` has dropped it.
 * - `removed`: the voters have forgotten the schedule, as after `removeSchedule`, so it may have run.
 */
export type SkipReason =
  'superseded' | 'too-late' | 'at-most-once' | 'given-up' | 'paused' | 'cancelled' | 'removed';

/** What became of a due time of a schedule. Only its leader emits this. */
export interface RunEvent {
  readonly election: string;
  readonly term: number;
  readonly due: Date;
  /** Only on a skip that stands for several due times: all from `due` up to and including this. */
  readonly through?: Date;
  /** How many times the job was begun for this due time. With `skipped`, this can be 0. */
  readonly attempt: number;
  readonly outcome: RunOutcome;
  /** Whether `runSchedule` asked for this run. */
  readonly manual: boolean;
  /**
   * With `skipped`, why. With `failed`, `timeout` if `timeoutMs` had passed. With `interrupted`,
   * `cancelled` after `cancelRun`. With `done`, why the work may be incomplete. Otherwise null.
   */
  readonly reason: SkipReason | DoneReason | 'timeout' | null;
  /** For how long the job ran. Null if it was skipped, or its node was lost during the run. */
  readonly durationMs: number | null;
  /** With `failed`, the error and its cause, in at most 200 characters. Otherwise null. */
  readonly error: string | null;
}
