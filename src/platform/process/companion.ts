import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import type { ClusterNode } from '../../cluster-node.ts';

/**
 * Datagrams that release the leases of a process after its death. Another process sends them. They
 * are sealed already, so that process needs no key.
 */
export interface ReleaseDatagrams {
  /** The process whose leases they release. Nothing is sent while it exists. */
  readonly pid: number;
  /**
   * How long to wait for the end of that process, in milliseconds. After this time, its leases have
   * run out anyway.
   */
  readonly patienceMs: number;
  /**
   * The host address to send from. If a known node's messages come from another address, voters
   * ignore them.
   */
  readonly from: string;
  readonly datagrams: readonly {
    readonly host: string;
    readonly port: number;
    /** The datagram in Base64. */
    readonly bytes: string;
  }[];
}

/**
 * The code of a function that gets `ReleaseDatagrams`. It waits until the process is gone, and
 * sends the datagrams three times in case some are lost. Then it ends the process in which it runs.
 *
 * On Linux and macOS, a child process gets another parent only when no thread of its parent can run
 * any more. A closed pipe does not prove that. On Windows, the parent's id stays the same, but
 * signals to it fail.
 *
 * The code is a string, because a bundler would lose a separate file.
 */
export const RELEASE = `({ pid, patienceMs, from, datagrams }) => {
  const { createSocket } = process.getBuiltinModule('node:dgram');
  const isGone = () => {
    try {
      return process.ppid !== pid || !process.kill(pid, 0);
    } catch ({ code }) {
      return code === 'ESRCH';
    }
  };
  const send = () => {
    const socket = createSocket(from.includes(':') ? 'udp6' : 'udp4');
    const sendAll = () => {
      for (const { host, port, bytes } of datagrams)
        socket.send(Buffer.from(bytes, 'base64'), port, host, () => {});
    };
    socket.on('error', () => process.exit());
    socket.bind({ address: from, port: 0, exclusive: true }, () => {
      for (const afterMs of [0, 10, 30]) setTimeout(sendAll, afterMs);
      setTimeout(() => process.exit(), 40);
    });
  };
  const endMs = performance.now() + patienceMs;
  const wait = () => {
    if (datagrams.length === 0 || performance.now() > endMs) process.exit();
    if (isGone()) send();
    else setTimeout(wait, 2);
  };
  wait();
}`;

/**
 * The code of the companion process. It keeps the last line from its standard input, and acts when
 * that input ends. It ignores the signals that ask it to end, because a supervisor may send them to
 * all processes of a service.
 *
 * It exits at once if it does not see its parent, for example in a process namespace of its own. It
 * could not see the end of the parent either.
 */
const sourceFor = (pid: number): string => `
if (process.ppid !== ${pid}) process.exit(1);
process.title = 'bellwether: releases the leases of process ${pid} if it is killed';
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
process.getBuiltinModule('node:dgram');
let last = '';
let begun = '';
process.stdin.setEncoding('latin1');
process.stdin.on('data', (text) => {
  const lines = (begun + text).split('\\n');
  begun = lines.pop();
  last = lines.pop() ?? last;
});
process.stdin.on('end', () => last === '' ? process.exit() : (${RELEASE})(JSON.parse(last)));
`;

/**
 * Starts a small process that outlives this one, however this one ends, and then releases the
 * node's leases. It does not keep this process alive. When the node closes, the companion ends
 * without sending anything.
 *
 * @returns A function that replaces the datagrams to send; null if the companion does not start.
 * That only raises a warning.
 */
export function startCompanion(
  node: ClusterNode,
): ((releaseDatagrams: ReleaseDatagrams) => void) | null {
  let isClosed = false;
  const warn = (problem: string): void => {
    if (!isClosed) node.driver.events.warn('no-companion', { problem });
  };
  if (process.getBuiltinModule('node:sea').isSea()) {
    warn('a single executable application cannot start it');
    return null;
  }
  try {
    const child = spawn(process.execPath, ['-e', sourceFor(process.pid)], {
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
    node.on('closed', () => {
      isClosed = true;
      child.kill('SIGKILL');
    });
    return (releaseDatagrams) => {
      // If the pipe is not empty, the companion does not read.
      if (input.writableLength === 0) input.write(`${JSON.stringify(releaseDatagrams)}\n`);
    };
  } catch (error) {
    warn(error instanceof Error ? error.message : String(error));
    return null;
  }
}
