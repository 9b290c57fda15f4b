import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { source } from '#embedded/companion';
import { messageOf } from '../../common/call-safely.ts';
import type { LocalNode } from '../../node/local-node.ts';
import { jsRuntime } from '../../platform/process/js-runtime.ts';
import type { ReleaseDatagrams } from './release-when-gone.ts';

export type { ReleaseDatagrams };

/**
 * A shell waits with a fraction of the memory, and becomes Node.js when its input ends. `$1` is the
 * path of Node.js, and `$2` the process to outlive.
 *
 * - In a process namespace of its own, the shell would not see the end of its parent.
 * - A Node.js that cannot start must show now, while there is a node to warn of it.
 * - An upgrade may replace or remove Node.js. Linux can still run the file that was kept open.
 * - The datagrams go through the environment. Other users could read an argument, and a
 *   here-document may need room in /tmp.
 * - Node.js stops ignoring signals while it starts, which is just when systemd sends SIGTERM to
 *   the rest of a service. So a child of the shell tries first, and the shell remains to try again.
 */
const WAIT = `trap '' HUP INT QUIT ABRT TERM USR1 USR2
[ "$PPID" = "$2" ] || exit 1
"$1" --version || exit
command exec 3<"$1"
while read -r line; do last=$line; done
node=$1 kept=/proc/self/fd/3
if ! [ "$node" -ef $kept ] && $kept --version; then node=$kept; fi
export RELEASE="$last"
"$node" -e "$SOURCE" "$2" first || exec "$node" -e "$SOURCE" "$2"`;

function spawnCompanion(shell: string): ChildProcess {
  const pid = String(process.pid);
  const run = (file: string, args: readonly string[], env = {}): ChildProcess =>
    spawn(file, args, {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true, // signals to our process group, such as Ctrl-C, do not reach the companion
      windowsHide: true,
      // It gets no keys and preloads no modules, but Node.js must find its shared libraries.
      env: { ELECTRON_RUN_AS_NODE: '1', LD_LIBRARY_PATH: process.env['LD_LIBRARY_PATH'], ...env },
    });
  if (process.platform !== 'win32') {
    const title = `bellwether: releases the leases of process ${pid} if it is killed`;
    const child = run(shell, ['-c', WAIT, title, process.execPath, pid], { SOURCE: source });
    if (child.pid !== undefined) return child;
    child.on('error', () => {}); // there is no shell, as in a distroless image
  }
  return run(process.execPath, ['-e', source, pid]);
}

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
  shell = '/bin/sh',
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
    const child = spawnCompanion(shell);
    child.on('error', ({ message }) => warn(message));
    if (child.pid === undefined) return null; // it may have no pipe, and that event says why
    const input = child.stdin as Socket;
    input.on('error', () => {}); // an error here is followed by the event `exit`
    child.on('exit', (code, signal) => warn(`it ended with ${signal ?? `code ${code}`}`));
    child.unref();
    input.unref();
    node.events.on('closed', () => {
      isClosed = true;
      child.kill('SIGKILL');
    });
    let written = '';
    return (releaseDatagrams) => {
      const line = `${JSON.stringify(releaseDatagrams)}\n`;
      // A shell makes a system call for each byte. If the pipe is not empty, it does not read.
      if (line === written || input.writableLength > 0) return;
      written = line;
      input.write(line);
    };
  } catch (error) {
    warn(messageOf(error));
    return null;
  }
}
