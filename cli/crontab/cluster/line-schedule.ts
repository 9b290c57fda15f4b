import type { AgentNode } from '../../../src/admin/agent-node.ts';
import type { RunWithCheckpoint } from '../../../src/api/jobs/schedule/schedule.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import type { RunOptions } from '../../exec/run-flags.ts';
import type { TableLine } from './table.ts';

export interface LineSettings extends RunOptions {
  /** See `ScheduleHost.drainMs`. */
  readonly stuckMs: number;
}

/** The schedule of one line on the active machine. It can end without stopping its run. */
export class LineSchedule {
  /**
   * The version of the line that the next run uses. An edit of the time or the zone needs a new
   * schedule.
   */
  line: TableLine;
  /** Settles as `ClusterNode.schedule` does. */
  readonly ended: Promise<void>;
  readonly #backend: AgentNode['backend'];
  readonly #over = new AbortController();
  readonly #closing = new AbortController();
  #isRetired = false;
  /** The term of the run in progress; null without one. */
  #runTerm: number | null = null;

  /**
   * @param after The end of the line's former schedule. Due times that pass until then run late.
   */
  constructor(
    { jobs, backend }: Pick<AgentNode, 'jobs' | 'backend'>,
    line: TableLine,
    { stuckMs, ...given }: LineSettings,
    job: (line: TableLine, run: RunWithCheckpoint, lease: Lease) => unknown,
    after?: Promise<unknown>,
  ) {
    this.line = line;
    this.#backend = backend;
    const { name, cron, timeZone } = line;
    const options = { ...given, timeZone, onError: 'retry', signal: this.#over.signal } as const;
    this.ended = jobs.schedule(name, cron, (run, lease) => job(this.line, run, lease), options, {
      after,
      drainMs: stuckMs,
      stopping: {
        closingOf: () => this.#closing.signal,
        setInRun: ({ term }, isInRun) => {
          this.#runTerm = isInRun ? term : null;
          if (this.#isRetired) this.retire();
        },
      },
    });
  }

  get isRetired(): boolean {
    return this.#isRetired;
  }

  /**
   * Begins no more runs. The run in progress is not told to stop, so an error in it still counts as
   * a failure and not as an interruption.
   */
  retire(): void {
    this.#isRetired = true;
    if (this.#runTerm === null) this.stop();
  }

  /**
   * Retires the schedule at a shutdown. A run that fails during the shutdown is not repeated. Cron
   * behaves the same way, but `exec` does not.
   */
  finish(): void {
    this.retire();
    // Announces the drain, so that voters that are also stopping keep the quorum until the run
    // ends.
    if (this.#runTerm !== null) this.#backend.setDraining(this.line.name, this.#runTerm);
  }

  /** Ends the schedule, and stops the run in progress. */
  stop(): void {
    this.#isRetired = true;
    this.#closing.abort();
    this.#over.abort();
  }
}
