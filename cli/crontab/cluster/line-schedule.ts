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
  /** The form that the next run has. Its time and zone never change. */
  line: TableLine;
  /** Settles as `ClusterNode.schedule` does. */
  readonly ended: Promise<void>;
  readonly #backend: AgentNode['backend'];
  readonly #over = new AbortController();
  readonly #closing = new AbortController();
  #isRetired = false;
  /** The term of the run in progress; null without one. */
  #runTerm: number | null = null;

  /** @param after The end of the line's former schedule. Due times that pass until then run late. */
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

  /** Begins no more runs. The run in progress learns nothing of it, so it can still fail. */
  retire(): void {
    this.#isRetired = true;
    if (this.#runTerm === null) this.stop();
  }

  /** The same at a shutdown. Unlike under `exec`, a run that fails then is not repeated, as under cron. */
  finish(): void {
    this.retire();
    // Voters that are stopped too must stay for the run.
    if (this.#runTerm !== null) this.#backend.setDraining(this.line.name, this.#runTerm);
  }

  /** Also stops the run in progress. */
  stop(): void {
    this.#isRetired = true;
    this.#closing.abort();
    this.#over.abort();
  }
}
