import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { monoMs } from '../../cli/common/output.ts';
import type { Host } from './network.ts';
import { childrenOf } from './process-figures.ts';
import { atExit } from './scratch.ts';

const TAIL_LINES = 12;

export type Command = readonly string[];

/** Any program, on a host or on this machine. It is killed when the suite ends. */
export class Program {
  readonly ended: Promise<void>;
  readonly #child: ChildProcess;
  readonly #tail: string[] = [];

  /** @param onLine Gets each line of both outputs, with the time at which it was read. */
  constructor(command: Command, host: Host | null, onLine?: (line: string, atMs: number) => void) {
    const through = host === null ? [] : ['ip', 'netns', 'exec', host.namespace];
    const [file, ...args] = [...through, ...command];
    // The hosts reach nothing but each other, so a proxy of this machine would swallow gRPC.
    const direct = { no_proxy: '*', NO_PROXY: '*' };
    // With extra certificates, Node.js parses them for longer than it takes to start.
    const env = { ...process.env, ...direct, NODE_EXTRA_CA_CERTS: undefined };
    this.#child = spawn(file!, args, { stdio: 'pipe', env });
    for (const input of [this.#child.stdout!, this.#child.stderr!])
      createInterface({ input }).on('line', (line) => {
        onLine?.(line, monoMs());
        if (this.#tail.push(line) > TAIL_LINES) this.#tail.shift();
      });
    this.ended = new Promise((resolve) => this.#child.on('close', () => resolve()));
    atExit(() => this.killWithChildren('SIGKILL'));
  }

  get pid(): number {
    return this.#child.pid!;
  }

  get children(): readonly number[] {
    return childrenOf(this.pid);
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Its last lines, for an error message. */
  get tail(): string {
    return this.#tail.join('\n');
  }

  type(line: string): void {
    this.#child.stdin!.write(`${line}\n`);
  }

  kill(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** The children get it first, or they would see their parent die and shut down in good order. */
  killWithChildren(signal: NodeJS.Signals): void {
    if (!this.isRunning) return;
    for (const pid of this.children)
      try {
        process.kill(pid, signal);
      } catch (error) {
        // PostgreSQL ends all its children as soon as one of them is killed.
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
      }
    this.kill(signal);
  }
}

let turns: Promise<unknown> = Promise.resolve();

/** Runs `work` after all earlier work. A process that starts takes a core from the other systems. */
export function inTurn<T>(work: () => Promise<T>): Promise<T> {
  const done = turns.then(work);
  turns = done;
  return done;
}

/** Polls. @returns Whether the condition was met in time. */
export async function waitFor(isMet: () => boolean, timeoutMs: number): Promise<boolean> {
  for (const endMs = monoMs() + timeoutMs; !isMet(); await sleep(20))
    if (monoMs() > endMs) return false;
  return true;
}
