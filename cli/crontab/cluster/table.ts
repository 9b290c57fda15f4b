import type { RunWithCheckpoint } from '../../../src/api/jobs/schedule/schedule.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import type { RunEvent } from '../../../src/common/run-event.ts';

/*
 * What a node knows of a crontab, and what it asks of the process that has the file. The node may
 * be that of an agent, and never sees a command.
 */

/** `status` and the controls of a schedule list all schedules, which takes too long with more. */
export const JOBS_MAX = 2_000;

export interface TableLine {
  /** That of its schedule. */
  readonly name: string;
  readonly cron: string;
  readonly timeZone: string;
  /** A digest of all that the line means: its time, command, user and variables. */
  readonly form: string;
}

export interface Table {
  readonly digest: string;
  readonly lines: readonly TableLine[];
}

/** Something that `status` shows while it holds. */
export interface Trouble {
  readonly problem: string;
  readonly advice: string;
}

export interface Runner {
  /**
   * Runs a line's command as the job of its schedule, as `runDue` does.
   *
   * @param onStarted Call this when the command has started.
   */
  run(
    line: TableLine,
    run: RunWithCheckpoint,
    lease: Lease,
    onStarted: () => void,
  ): Promise<unknown>;
  /** Takes the outcome of a run whose line has no schedule any more, and so emits no event. */
  report(run: RunEvent): void;
  /** Writes a sentence about the crontab to the log. */
  say(action: string, message: string): void;
}
