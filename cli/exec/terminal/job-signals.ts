import { setImmediate as nextTurn } from 'node:timers/promises';
import { monoMs } from '../../common/output.ts';
import {
  PASSED_ON_SIGNALS,
  PROGRAM_STOP_SIGNALS,
  SAME_REQUEST_MS,
  type SignalSource,
  type StopSignal,
} from '../../common/stop-signals.ts';
import { passOn } from '../guard/pass-on.ts';
import { readProcess, signal } from '../guard/process-table.ts';
import { SignalWitness } from './signal-witness.ts';
import { hasTerminal } from './terminal.ts';

/** Signals that mean nothing to `lock` itself. */
const PASSED_ON = ['SIGTSTP', 'SIGWINCH', 'SIGALRM', ...PASSED_ON_SIGNALS] as const;
const CAUGHT: readonly NodeJS.Signals[] = [...PASSED_ON, 'SIGTTIN', 'SIGTTOU'];

/**
 * Decides whom a signal is for while `lock` and its command share a process group. One to the whole
 * group is the command's business. One to `lock` alone is a request to stop, or is passed on.
 */
export class JobSignals implements SignalSource {
  /** Whether SIGINT came after the command had ended. */
  hasLateInterrupt = false;
  /** The command's first process; null unless it runs. */
  commandPid: number | null = null;
  readonly #witness = new SignalWitness([...PROGRAM_STOP_SIGNALS, ...PASSED_ON, 'SIGCONT']);
  readonly #stopListeners = new Map<NodeJS.Signals, () => void>();
  #isCatching = false;

  readonly #onSignal = (name: NodeJS.Signals): void => {
    if (name === 'SIGTTIN' || name === 'SIGTTOU') return; // they come from the terminal, to all
    if (this.commandPid !== null) return void this.deliver(name, monoMs() - SAME_REQUEST_MS);
    this.hasLateInterrupt ||= name === 'SIGINT';
    this.#stopListeners.get(name)?.();
  };

  on(name: StopSignal, listener: () => void): void {
    this.#stopListeners.set(name, listener);
    process.on(name, this.#onSignal);
  }

  /** Until `release`, no key ends or stops this process, because the command may ignore it. */
  catchAll(): void {
    this.#isCatching = true;
    for (const name of CAUGHT) process.on(name, this.#onSignal);
  }

  release(): void {
    this.#isCatching = false;
    for (const name of CAUGHT) process.off(name, this.#onSignal);
  }

  /** Resolves when the signals that were sent before this call have reached their listeners. */
  async catchUp(): Promise<void> {
    await this.#witness.catchUp();
    await nextTurn();
  }

  /** The signals that end a process, of those that the whole group has got since that time. */
  endingSignalsSince(sinceMs: number): NodeJS.Signals[] {
    return PROGRAM_STOP_SIGNALS.filter((name) => this.#witness.hasSeen(name, sinceMs));
  }

  /** Acts on a signal that this process has got, and the group perhaps too since `sinceMs`. */
  async deliver(name: NodeJS.Signals, sinceMs: number): Promise<void> {
    await this.#witness.catchUp();
    const pid = this.commandPid;
    if (this.#witness.hasSeen(name, sinceMs)) {
      // A command such as `timeout` makes a group of its own, which the terminal does not know.
      if (pid !== null && readProcess(pid)?.group === pid) signal(-pid, name);
      return;
    }
    // A hang-up goes to the session's leader alone, which without `lock` would be the command.
    const stop = name === 'SIGHUP' && !hasTerminal() ? undefined : this.#stopListeners.get(name);
    if (stop !== undefined) stop();
    else if (pid !== null)
      (PASSED_ON_SIGNALS.some((one) => one === name) ? passOn : signal)(pid, name);
  }

  /** Returns when this process is continued. */
  stopSelf(name: NodeJS.Signals): void {
    this.#withDefault(name, () => process.kill(process.pid, name));
  }

  /** After `stty tostop`, a write from the background would spin as long as SIGTTOU is caught. */
  whileWriting(write: () => void): void {
    this.#withDefault('SIGTTOU', write);
  }

  #withDefault(name: NodeJS.Signals, action: () => void): void {
    if (!this.#isCatching || !CAUGHT.includes(name)) return action();
    process.off(name, this.#onSignal);
    action();
    process.on(name, this.#onSignal);
  }
}
