import { existsSync } from 'node:fs';
import { finished } from 'node:stream/promises';
import { hostTimers } from '../../../src/platform/host-timers.ts';
import { onAbort, waitFor } from '../../../src/node/waiting.ts';
import { type Line, lineOf } from '../../common/output.ts';
import { openInput, openPipe } from '../../exec/failures/output-pipe.ts';
import { OutputTail } from '../../exec/failures/output-tail.ts';
import { GuardedCommand } from '../../exec/guard/guarded-command.ts';
import { Program, type ProgramLease, type ProgramSettings } from '../../exec/program.ts';
import { type DueRun, runDue } from '../../exec/scheduled-command.ts';
import type { TableLine } from '../cluster/table.ts';
import type { Job } from '../file/read.ts';
import { launchOf } from './launch.ts';
import type { Messenger } from './messenger.ts';
import { OutputLog } from './output-log.ts';

/** A daemon that a job has detached may keep the output open. The run does not wait for it. */
const LAST_OUTPUT_MS = 500;
/**
 * How many versions of the file are kept. An outvoted machine briefly goes on running its former
 * file, which may be several edits old.
 */
const FILES_KEPT = 8;

export interface RunnerSettings<L> extends Pick<
  ProgramSettings<L>,
  'node' | 'cluster' | 'drainMs' | 'keptMs' | 'stopMs' | 'write' | 'variables'
> {
  readonly stopBeforeMs: number;
  /** Aborts when all commands must be killed. */
  readonly killing: AbortSignal;
}

/** Runs the commands of a crontab's lines. Each run has its own guard, so an idle line has none. */
export class LineRunner<L extends ProgramLease> {
  readonly #settings: RunnerSettings<L>;
  readonly #messenger: Messenger;
  /** The jobs of the latest files, the newest first. */
  #files: readonly (readonly Job[])[] = [];

  constructor(settings: RunnerSettings<L>, messenger: Messenger) {
    this.#settings = settings;
    this.#messenger = messenger;
  }

  setJobs(jobs: readonly Job[]): void {
    this.#files = [jobs, ...this.#files].slice(0, FILES_KEPT);
  }

  /** See `runDue`. Only a line of this machine's own file can be run. */
  async run(
    { name, form }: Pick<TableLine, 'name' | 'form'>,
    run: DueRun,
    lease: L,
    onStarted: () => void,
  ): Promise<unknown> {
    const job = this.#files
      .values()
      .flatMap((jobs) => jobs)
      .find((one) => one.name === name && one.form === form);
    if (job === undefined) throw new Error('this machine no longer has that form of the line');
    const { node, write, stopBeforeMs, drainMs, killing } = this.#settings;
    const { env, userName, directory, ...launch } = await launchOf(job);
    const input = job.input === '' ? 'ignore' : await openInput(Buffer.from(job.input));
    const pipe = await openPipe();
    const guarded = new GuardedCommand(
      {
        ...launch,
        // System users often have a home that does not exist, and Debian's cron runs their lines.
        directory: existsSync(directory!) || job.variables['HOME'] ? directory : '/',
        stopBeforeMs,
        drainMs,
        kind: 'scheduled',
      },
      null,
      [input, pipe ?? 'pipe', pipe ?? 'pipe'],
    );
    const tail = new OutputTail();
    const log = new OutputLog((text) => write(lineOf(node, 'output', { election: name, text })));
    const outputs = [...new Set(guarded.outputs)].map((output) => {
      output.unref().on('data', (part: Buffer) => (tail.add(part), log.add(part)));
      return finished(output, { writable: false }).catch(() => {});
    });
    const program = new Program<L>(guarded, {
      ...this.#settings,
      election: name,
      variables: { ...env, ...this.#settings.variables },
      write: (line) => this.#onLine(line, onStarted),
      // The schedule notes its own history, and the crontab handles the signals.
      note: () => {},
      term: () => 0,
      signals: { on: () => {} },
    });
    using _killing = onAbort(killing, () => guarded.kill());
    this.#messenger.onAttempt(name, run.due, tail);
    let isDone = false;
    try {
      run.signal.throwIfAborted();
      const result = await runDue(program, lease, run);
      isDone = true;
      return result;
    } finally {
      guarded.close();
      const read = Promise.all(outputs).then(() => void log.flush());
      await waitFor(hostTimers, { timeoutMs: LAST_OUTPUT_MS }, (done) => void read.then(done));
      await log.flush();
      if (!tail.isEmpty && !(isDone && job.mailsOnlyFailures))
        this.#messenger.mail({ ...job, user: userName, node, due: run.due, output: tail.bytes });
    }
  }

  /** The event `run` and the warning `job-failed` say how a command has ended. */
  #onLine(line: Line, onStarted: () => void): void {
    if (line['action'] === 'started') onStarted();
    if (line['action'] !== 'ended') this.#settings.write({ ...line, isOfCrontab: true });
  }
}
