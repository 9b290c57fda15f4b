import type { Line } from '../../common/output.ts';
import type { GuardStdio, GuardedCommand } from '../guard/guarded-command.ts';
import { Courier } from './courier.ts';
import { FailureHook } from './failure-hook.ts';
import { openPipe } from './output-pipe.ts';
import { type Journal, reportUndelivered } from './undelivered.ts';
import { WatchedOutput } from './watched-output.ts';

/** The parts of a `Program` that the hook needs. */
interface Watched {
  readonly settings: Journal & { readonly election: string };
  readonly guarded: GuardedCommand;
  readonly killing: AbortController;
}

/** `--on-failure` for the one schedule of `exec`. */
export class ExecHook {
  /** Give this to the guard. */
  readonly stdio: GuardStdio;
  readonly #courier = new Courier();
  readonly #hook: FailureHook;
  #output: WatchedOutput | null = null;
  #program: Watched | null = null;

  private constructor(line: string, stdio: GuardStdio) {
    this.stdio = stdio;
    this.#hook = new FailureHook(line, this.#courier, (name, failure) => {
      if (failure !== null)
        reportUndelivered(this.#program!.settings, name, '--on-failure', failure);
    });
  }

  /** @returns Null without a command. */
  static async open(line: string | undefined): Promise<ExecHook | null> {
    if (line === undefined) return null;
    const [stdout, stderr] = [await openPipe(), await openPipe()];
    return new ExecHook(line, ['inherit', stdout ?? 'pipe', stderr ?? 'pipe']);
  }

  /** Call this before the first run. */
  watch(program: Watched): void {
    this.#program = program;
    this.#output = new WatchedOutput(program.guarded.outputs);
  }

  onLine(line: Line): void {
    this.#hook.onLine(line);
  }

  /** Calls `attempt`, and keeps the end of the program's output for the hook. */
  async during<T>(due: Date, attempt: () => Promise<T>): Promise<T> {
    this.#hook.onAttempt(this.#program!.settings.election, due, this.#output!.beginRun());
    try {
      return await attempt();
    } finally {
      await this.#output!.settle();
    }
  }

  /** Resolves when no hook runs any more. */
  close(): Promise<void> {
    return this.#courier.close(this.#program!.killing.signal);
  }
}
