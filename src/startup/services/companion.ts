import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { source } from '#embedded/companion';
import { messageOf } from '../../common/guard.ts';
import type { LocalNode } from '../../node/local-node.ts';
import { jsRuntime } from '../../platform/process/js-runtime.ts';
import type { ReleaseDatagrams } from './release-when-gone.ts';

export type { ReleaseDatagrams };

/**
 * Starts a small process that outlives this one, however this one ends, and then releases the
 * node's leases. It does not keep this process alive. When the node closes, the companion ends
 * without sending anything.
 *
 * @returns A function that replaces the datagrams to send; null if the companion does not start.
 * That only raises a warning.
 */
export function startCompanion(
  node: LocalNode,
): ((releaseDatagrams: ReleaseDatagrams) => void) | null {
  let isClosed = false;
  const warn = (problem: string): void => {
    if (!isClosed) node.events.warn('no-companion', { problem });
  };
  // Their executable may be the compiled application, which would then run a second time.
  if (jsRuntime() !== 'Node.js') {
    warn(`it needs Node.js, and this is ${jsRuntime()}`);
    return null;
  }
  if (process.getBuiltinModule('node:sea').isSea()) {
    warn('a single executable application cannot start it');
    return null;
  }
  try {
    const child = spawn(process.execPath, ['-e', source, String(process.pid)], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true, // signals to our process group, such as Ctrl-C, do not reach the companion
      windowsHide: true,
      env: { ELECTRON_RUN_AS_NODE: '1' }, // the companion gets no keys and preloads no modules
    });
    const input = child.stdin as Socket;
    input.on('error', () => {}); // an error here is followed by the event `exit`
    child.on('error', ({ message }) => warn(message));
    child.on('exit', (code, signal) => warn(`it ended with ${signal ?? `code ${code}`}`));
    child.unref();
    input.unref();
    node.events.on('closed', () => {
      isClosed = true;
      child.kill('SIGKILL');
    });
    return (releaseDatagrams) => {
      // If the pipe is not empty, the companion does not read.
      if (input.writableLength === 0) input.write(`${JSON.stringify(releaseDatagrams)}\n`);
    };
  } catch (error) {
    warn(messageOf(error));
    return null;
  }
}
