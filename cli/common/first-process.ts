import { spawn } from 'node:child_process';
import { ownArguments } from '../../src/platform/installation.ts';
import { STOP_SIGNALS, codeOfSignal } from './stop-signals.ts';

/** The commands that listen for the stop signals themselves, and never block for long. */
const LISTENING: readonly (string | undefined)[] = ['agent', 'crontab', 'demo', 'exec', 'lock'];

/** Linux drops each signal to process 1 of a container for which that has no listener. */
export const wouldIgnoreSignals = (command: string | undefined): boolean =>
  process.pid === 1 && !LISTENING.includes(command);

/**
 * Runs the same command line in a child, and passes the stop signals on. A listener in this process
 * would not do, because the simulator may keep the event loop busy for hours.
 *
 * @returns The exit code.
 */
export function runAsChild(): Promise<number> {
  for (const signal of STOP_SIGNALS) process.on(signal, () => child.kill(signal));
  const child = spawn(process.execPath, ownArguments(), { stdio: 'inherit' });
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('exit', (code, signal) => resolve(code ?? codeOfSignal(signal!)));
  });
}
