import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Line } from '../../cli/common/output.ts';
import { WAIT_MS } from './wait.ts';

export const MAIN = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));

const running = new Set<Started>();

/** A process of `bellwether`, with all lines that it has printed. */
export class Started {
  readonly child: ChildProcess;
  readonly lines: Line[] = [];
  stderr = '';
  exit: { code: number | null; signal: string | null } | null = null;
  readonly #watchers = new Set<() => void>();

  /**
   * @param through A command that runs the process somewhere else, such as on another host.
   * @param script The script to run instead of `bellwether`.
   */
  constructor(args: readonly string[], through: readonly string[] = [], script = MAIN) {
    const [command, ...rest] = [...through, process.execPath, script, ...args];
    this.child = spawn(command!, rest, { stdio: ['pipe', 'pipe', 'pipe'] });
    running.add(this);
    createInterface({ input: this.child.stdout! }).on('line', (line) => {
      this.lines.push(JSON.parse(line) as Line);
      this.#look();
    });
    this.child.stderr!.on('data', (text: Buffer) => (this.stderr += text.toString()));
    this.child.on('close', (code, signal) => {
      this.exit = { code, signal };
      running.delete(this);
      this.#look();
    });
  }

  /** Waits for the first line from `since` on that has this event and these fields. */
  async line(
    event: string,
    fields: Readonly<Record<string, unknown>> = {},
    since = 0,
  ): Promise<Line> {
    const find = (): Line | undefined =>
      this.lines
        .slice(since)
        .find(
          (line) =>
            line.event === event &&
            Object.entries(fields).every(([name, value]) => line[name] === value),
        );
    return this.until(() => find() ?? null, `${event} ${JSON.stringify(fields)}`);
  }

  async ended(timeoutMs = WAIT_MS): Promise<{ code: number | null; signal: string | null }> {
    return this.until(() => this.exit, 'its end', timeoutMs);
  }

  kill(signal: NodeJS.Signals): void {
    this.child.kill(signal);
  }

  say(command: string): void {
    this.child.stdin!.write(`${command}\n`);
  }

  until<T>(look: () => T | null, what: string, timeoutMs = WAIT_MS): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#watchers.delete(check);
        reject(
          new Error(
            `waited for ${what} in vain; it wrote:\n${this.lines.map((line) => JSON.stringify(line)).join('\n')}\n${this.stderr}`,
          ),
        );
      }, timeoutMs);
      const check = (): void => {
        const found = look();
        if (found === null) return;
        clearTimeout(timer);
        this.#watchers.delete(check);
        resolve(found);
      };
      this.#watchers.add(check);
      check();
    });
  }

  #look(): void {
    for (const check of [...this.#watchers]) check();
  }
}

const socketDir = mkdtempSync(join(tmpdir(), 'agents-'));
process.on('exit', () => rmSync(socketDir, { recursive: true, force: true }));
let agents = 0;

/** Starts an agent with the shortest times, on a port that the system chooses. */
export function agent(name: string, ...args: string[]): Started {
  const own = [
    '--cluster',
    `e2e-${process.pid}`,
    '--socket',
    join(socketDir, `${(agents += 1)}.sock`),
  ];
  return new Started([
    'agent',
    '--json',
    '--name',
    name,
    '--bind',
    '127.0.0.1:0',
    '--preset',
    'loopback',
    ...own,
    ...args,
  ]);
}

/** The path of the socket on which an agent accepts commands. */
export async function socketOf(started: Started): Promise<string> {
  return String((await started.line('socket'))['path']);
}

export async function addressOf(started: Started): Promise<string> {
  return String((await started.line('started'))['bind']);
}

/** Runs a command to its end. Some commands may compute for long on a busy machine. */
export function run(...args: string[]): Promise<{ code: number; stdout: string; stderr: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [MAIN, ...args], { timeout: 3 * WAIT_MS }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : Number(error.code ?? -1), stdout, stderr }),
    );
  });
}

/** Ends all processes that a test has left running. */
export async function endAll(): Promise<void> {
  await Promise.all(
    [...running].map((started) => {
      started.kill('SIGCONT');
      started.kill('SIGKILL');
      return started.ended();
    }),
  );
}
