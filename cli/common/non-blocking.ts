import { constants, fstatSync, openSync, readFileSync, writeSync } from 'node:fs';
import { isatty } from 'node:tty';
import type { WriteSome } from './log-queue.ts';

/** What Node.js has behind a standard stream that is a pipe, a socket or a terminal. */
interface StreamWithHandle {
  readonly _handle?: { setBlocking?(isBlocking: boolean): void };
}

/**
 * Returns a way to write to standard output or error that fails with `EAGAIN` instead of waiting.
 *
 * A thread would not do: Node.js cannot exit while one of its threads is stuck in a write. Nor can
 * the descriptor simply stay non-blocking. The program of `exec` shares that mode, and most
 * programs fail on `EAGAIN`.
 */
export function nonBlockingWriter(fd: 1 | 2): WriteSome {
  const plain: WriteSome = (bytes) => writeSync(fd, bytes);
  if (process.platform === 'win32') return plain;
  const stats = fstatSync(fd);
  if (stats.isFIFO() || isatty(fd)) {
    const own = reopen(fd);
    return own === null ? switchingWriter(fd) : (bytes) => writeSync(own, bytes);
  }
  return stats.isSocket() ? switchingWriter(fd) : plain;
}

/** Opens a pipe or terminal again, with a mode of its own. Only Linux can, and only its owner. */
function reopen(fd: number): number | null {
  if (process.platform !== 'linux') return null;
  try {
    const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants;
    return openSync(`/proc/self/fd/${fd}`, O_WRONLY | O_NONBLOCK | O_NOCTTY);
  } catch {
    return null;
  }
}

/** Makes the descriptor non-blocking for the moment of each write. journald's socket needs this. */
function switchingWriter(fd: 1 | 2): WriteSome {
  return (bytes) => {
    const wasBlocking = isBlocking(fd); // first, because Node.js changes it when it makes the stream
    const { _handle: handle } = (fd === 1 ? process.stdout : process.stderr) as StreamWithHandle;
    handle?.setBlocking?.(false);
    try {
      return writeSync(fd, bytes);
    } finally {
      if (wasBlocking) handle?.setBlocking?.(true);
    }
  };
}

/** True if the system does not tell, because every program can work with a blocking descriptor. */
function isBlocking(fd: number): boolean {
  try {
    const flags = /^flags:\s*([0-7]+)/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'latin1'));
    return (Number.parseInt(flags?.[1] ?? '0', 8) & constants.O_NONBLOCK) === 0;
  } catch {
    return true;
  }
}
