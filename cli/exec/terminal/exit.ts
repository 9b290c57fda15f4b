import { closeSync } from 'node:fs';
import { setOwnLimit } from './limits.ts';

const DUMPS_CORE = /^SIG(QUIT|ILL|TRAP|ABRT|BUS|FPE|SEGV|XCPU|XFSZ|SYS)$/;

/**
 * Makes the coming exit look like the command's own. The terminal keeps its modes, and the process
 * dies of the signal that `signalOf` then returns: bash goes on with a script after Ctrl-C if its
 * child only exits with 130.
 */
export function exitAtTerminal(signalOf: () => NodeJS.Signals | null): void {
  process.on('exit', () => {
    const signal = signalOf();
    if (signal !== null) dieOf(signal);
    // Node.js gives each of these that is still open the modes that it had at the start. That would
    // undo the work of `stty`, or of a pager in the same pipeline.
    for (const fd of [0, 1, 2]) closeSync(fd);
  });
}

function dieOf(signal: NodeJS.Signals): void {
  // A core of this process could replace the command's.
  if (DUMPS_CORE.test(signal) && !setOwnLimit('core', 0)) return;
  // The removal of the last listener restores the system's default, even for SIGPIPE.
  if (signal !== 'SIGKILL') process.on(signal, () => {}).removeAllListeners(signal);
  process.kill(process.pid, signal);
}
