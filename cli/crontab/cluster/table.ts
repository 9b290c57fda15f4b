import type { RunWithCheckpoint } from '../../../src/api/jobs/schedule/schedule.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import type { RunEvent } from '../../../src/common/run-event.ts';

/*
 * The interface between a node and the process that has the crontab's file. The node may belong to
 * an agent, and never sees a command.
 */

/**
 * The most jobs in a crontab. With more, `status` and the controls of a schedule would be too slow,
 * because they list all schedules.
 */
export const JOBS_MAX = 2_000;

export interface TableLine {
  /** The name of the line's schedule. */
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

/** A problem that `status` shows for as long as it lasts. */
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
  /** Reports the outcome of a run whose schedule was removed, and so cannot emit the event. */
  report(run: RunEvent): void;
  /** Writes a sentence about the crontab to the log. */
  say(action: string, message: string): void;
}
