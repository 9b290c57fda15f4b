import type { Internals } from '../../api/internals.ts';

/** One listener serves all nodes of this process: with more than ten, Node.js warns of a leak. */
const nodes = new Set<Internals['closing']>();

/**
 * Many listeners call `process.exit(1)` when a lease is lost. Here that would replace the program's
 * exit code, and skip the other signals and exit hooks. So such a call only ends that listener.
 */
function abortAll(): void {
  const before = { exit: Reflect.get(process, 'exit'), exitCode: process.exitCode };
  process.exit = (): never => {
    throw new Error('the process is already exiting');
  };
  try {
    nodes.forEach((closing) => closing.abortSignals());
  } finally {
    Object.assign(process, before);
  }
}

/**
 * Aborts the signals of a node's jobs when the process exits, so that a child process which was
 * given one does not work on beside the next leader.
 *
 * Call this after `releaseInExitHook`. That hook ends the node's traffic, without which a run would
 * save its stop, and a crash would look like a deploy.
 */
export function abortSignalsAtExit({ backend, closing }: Internals): void {
  if (backend.isClosed) return;
  process.off('exit', abortAll).on('exit', abortAll);
  nodes.add(closing);
  backend.events.on('closed', () => {
    nodes.delete(closing);
    if (nodes.size === 0) process.off('exit', abortAll);
  });
}
