import type { ChildProcess } from 'node:child_process';
import { shortError } from '../../src/common/text/short-text.ts';
import { duration } from '../../src/common/text/words.ts';
import { withoutSettings } from '../common/environment.ts';
import { CommandProcesses } from './guard/command-processes.ts';
import { spawnIn } from './guard/spawn-in.ts';

/** How much of the end of a check's error output is read. */
const SAID_MAX = 4_096;
/** How long its last words may take after it has ended. A daemon could keep the pipe open. */
const SAID_MS = 50;

export interface CheckSettings {
  readonly timeoutMs: number;
  /** Those of the program. */
  readonly directory: string | undefined;
  readonly variables: Readonly<Record<string, string>>;
}

/** A shell command that says by its exit code whether something is healthy. */
export class Check {
  readonly #command: readonly string[];
  readonly #settings: CheckSettings;
  readonly #running = new Set<number>();

  constructor(command: readonly string[], settings: CheckSettings) {
    this.#command = command;
    this.#settings = settings;
  }

  /** Never rejects. @returns Why the check failed; null if it passed. */
  run(): Promise<string | null> {
    return new Promise((resolve) => {
      try {
        const { directory, variables } = this.#settings;
        const child = spawnIn(directory, this.#command, {
          stdio: ['ignore', 'ignore', 'pipe'],
          env: { ...withoutSettings(process.env), ...variables },
        });
        child.on('error', (error) => resolve(error.message));
        if (child.pid !== undefined) this.#watch(child, child.pid, resolve);
      } catch (error) {
        resolve((error as Error).message);
      }
    });
  }

  /** Kills a run that has not ended. */
  close(): void {
    for (const pid of this.#running) new CommandProcesses(pid).kill();
  }

  #watch(child: ChildProcess, pid: number, resolve: (problem: string | null) => void): void {
    this.#running.add(pid);
    let said = '';
    child.stderr!.on('data', (text: Buffer) => (said = `${said}${String(text)}`.slice(-SAID_MAX)));
    const { timeoutMs } = this.#settings;
    const timer = setTimeout(() => {
      new CommandProcesses(pid).kill();
      resolve(`it did not end within ${duration(timeoutMs)}`);
    }, timeoutMs);
    child.on('exit', () => {
      clearTimeout(timer);
      this.#running.delete(pid);
      killGroup(pid);
      setTimeout(() => child.stderr!.destroy(), SAID_MS).unref();
    });
    child.on('close', (code, signal) => {
      const words = said.trim().split('\n').at(-1)!;
      const problem = `${signal ?? `exit code ${code}`}${words === '' ? '' : `: ${shortError(words)}`}`;
      resolve(code === 0 ? null : problem);
    });
  }
}

/** Checks run twice a second, so child processes that outlive them would pile up. */
function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // Usually there is nothing.
  }
}
