import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { monoMs } from '../../common/output.ts';
import { WITNESS_NAME, readProcess } from '../guard/process-table.ts';

/**
 * Tells a signal to the whole process group, such as Ctrl-C, from one to this process alone.
 * Node.js does not say who sent a signal, so an idle shell in the group reports those that it gets.
 */
export class SignalWitness {
  readonly #shell: ChildProcess;
  readonly #output: Socket;
  readonly #seenMs = new Map<string, number>();
  readonly #waiting: (() => void)[] = [];
  #isGone = false;

  constructor(signals: readonly NodeJS.Signals[]) {
    const script = [
      "trap '' TTIN TTOU",
      ...signals.map((name) => `trap 'got=1; echo ${name}' ${name.slice('SIG'.length)}`),
      // `read` fails both at a signal and at the end of this process.
      'while got=; if read -r line; then echo; else [ -n "$got" ]; fi; do :; done',
    ].join('\n');
    this.#shell = spawn('/bin/sh', ['-c', script, WITNESS_NAME], {
      stdio: ['pipe', 'pipe', 'ignore'],
      env: {},
    });
    this.#output = (this.#shell.stdout as Socket).unref();
    const onGone = (): void => {
      this.#isGone = true;
      for (const resolve of this.#waiting.splice(0)) resolve();
    };
    this.#shell.on('error', onGone).unref();
    this.#shell.stdin!.on('error', onGone);
    createInterface({ input: this.#output })
      .on('line', (line) => {
        if (line === '') this.#waiting.shift()?.();
        else this.#seenMs.set(line, monoMs());
        if (this.#waiting.length === 0) this.#output.unref();
      })
      .on('error', onGone)
      .on('close', onGone);
  }

  /** Resolves when all signals that were sent before this call have been reported. */
  catchUp(): Promise<void> {
    if (this.#isGone) return Promise.resolve();
    if (readProcess(this.#shell.pid!)?.isStopped === true) this.#shell.kill('SIGCONT');
    this.#output.ref();
    this.#shell.stdin!.write('\n');
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Without the shell, the signals that a terminal sends are taken to come from it. */
  hasSeen(signal: NodeJS.Signals, sinceMs: number): boolean {
    if (this.#isGone) return ['SIGINT', 'SIGQUIT', 'SIGTSTP', 'SIGWINCH'].includes(signal);
    return (this.#seenMs.get(signal) ?? -Infinity) >= sinceMs;
  }
}
