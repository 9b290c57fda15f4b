import { untilAborted } from '../../src/node/waiting.ts';
import { lineOf } from '../common/output.ts';
import type { ProgramLease, ProgramSettings } from '../exec/program.ts';
import type { RunOptions } from '../exec/run-flags.ts';
import type { Table, Trouble } from './cluster/table.ts';
import { BadCrontab, type Source } from './file/load.ts';
import type { Crontab } from './file/read.ts';
import { watchCrontab } from './file/watch.ts';
import { LineRunner, type RunnerSettings } from './runs/line-runner.ts';
import { Messenger } from './runs/messenger.ts';
import type { StopRequests } from './stop-requests.ts';

/** The input of the command, which it has checked before it joins the cluster. */
export interface CrontabPlan {
  readonly source: Source;
  readonly crontab: Crontab;
  readonly options: RunOptions;
  readonly onFailure: string | undefined;
  readonly stops: StopRequests;
}

export type MachineSettings<L> = Omit<RunnerSettings<L>, 'killing'> &
  Pick<ProgramSettings<L>, 'note'>;

/** The side of a crontab that has the file and runs its commands, with or without an agent. */
export class Machine<L extends ProgramLease> {
  readonly runner: LineRunner<L>;
  readonly messenger: Messenger;
  /** The table of the last valid file. */
  table: Table;
  readonly #plan: CrontabPlan;
  readonly #settings: MachineSettings<L>;
  #badFile: BadCrontab | null = null;
  #onChange = (): void => {};

  constructor(plan: CrontabPlan, settings: MachineSettings<L>) {
    this.#plan = plan;
    this.#settings = settings;
    this.messenger = new Messenger(plan.onFailure, settings, () => this.#onChange());
    this.runner = new LineRunner({ ...settings, killing: plan.stops.killing }, this.messenger);
    this.table = this.#take(plan.crontab);
  }

  get trouble(): Trouble | null {
    if (this.#badFile === null) return this.messenger.trouble;
    return {
      problem: `${this.#badFile.summary}, so it keeps the last good one`,
      advice: 'repair the file before that crontab restarts; its log has the details',
    };
  }

  /**
   * Follows the file until the first request to stop.
   *
   * @param onChange Called now, and whenever `table` or `trouble` may have changed.
   */
  async follow(onChange: () => void): Promise<void> {
    const { source, stops } = this.#plan;
    this.#onChange = onChange;
    onChange();
    const watching = watchCrontab(source, (read) => this.#onRead(read), stops.finishing);
    // A file system that hangs must not keep the process from stopping.
    await Promise.race([watching, untilAborted(stops.finishing)]);
    this.#onChange = () => {};
  }

  say(action: string, message: string): void {
    const { node, write } = this.#settings;
    write(lineOf(node, 'crontab', { action, election: this.#plan.source.election, message }));
  }

  #onRead(read: Crontab | BadCrontab): void {
    const before = this.#badFile;
    this.#badFile = read instanceof BadCrontab ? read : null;
    if (read instanceof BadCrontab) {
      if (read.message !== before?.message)
        this.say('refused', `the last good file stays: ${read.problems.join('; ')}`);
    } else if (read.digest !== this.table.digest) this.table = this.#take(read);
    else {
      this.runner.setJobs(read.jobs);
      if (before !== null) this.say('read', `${this.#plan.source.path} is good again`);
    }
    this.#onChange();
  }

  #take({ jobs, digest }: Crontab): Table {
    this.runner.setJobs(jobs);
    this.say('read', `read ${this.#plan.source.path}, whose digest is ${digest}`);
    const lines = jobs
      .filter(({ firstDueMs }) => firstDueMs !== null)
      .map(({ name, cron, timeZone, form }) => ({ name, cron, timeZone, form }));
    return { digest, lines };
  }
}
