import { createSocket } from 'node:dgram';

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
  readonly timeoutMs: number;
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
 * Waits until the process is gone, and sends its datagrams. Then it ends the process in which it
 * runs, which must be a child of that one.
 */
export function releaseWhenGone(release: ReleaseDatagrams): void {
  const endMs = performance.now() + release.timeoutMs;
  const wait = (): void => {
    if (release.datagrams.length === 0 || performance.now() > endMs) process.exit();
    if (isGone(release.pid)) sendAndExit(release);
    else setTimeout(wait, 2);
  };
  wait();
}

/**
 * Sends the datagrams if the id of their process is free, and ends the process in which it runs.
 * That may be any process of the same PID namespace. Exit code 1 says that the id is still taken.
 */
export function releaseIfReaped(release: ReleaseDatagrams): void {
  if (isReaped(release.pid)) sendAndExit(release);
  else process.exit(1);
}

/**
 * On Linux and macOS, a child process gets another parent only when no thread of its parent can run
 * any more. A closed pipe does not prove that. On Windows, the parent's id stays the same, but
 * signals to it fail.
 */
function isGone(parent: number): boolean {
  return process.ppid !== parent || isReaped(parent);
}

function isReaped(pid: number): boolean {
  try {
    return !process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}

/** Sends three times, in case some datagrams are lost. */
function sendAndExit({ from, datagrams }: ReleaseDatagrams): void {
  const socket = createSocket(from.includes(':') ? 'udp6' : 'udp4');
  const sendAll = (): void => {
    for (const { host, port, bytes } of datagrams)
      socket.send(Buffer.from(bytes, 'base64'), port, host, () => {});
  };
  socket.on('error', () => process.exit());
  socket.bind({ address: from, port: 0, exclusive: true }, () => {
    for (const afterMs of [0, 10, 30]) setTimeout(sendAll, afterMs);
    setTimeout(() => process.exit(), 40);
  });
}
