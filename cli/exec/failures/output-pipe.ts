import { execFile } from 'node:child_process';
import { closeSync, constants, fchmodSync, openSync } from 'node:fs';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

export interface OutputPipe {
  readonly reader: Socket;
  /** The descriptor for the child. The caller closes it. */
  readonly fd: number;
}

/**
 * A real pipe. `spawn` would make a socket, on which `echo > /dev/stderr` fails.
 *
 * @returns Null if none can be made, as on a full disk. The job that frees that disk must still run.
 */
export async function openPipe(): Promise<OutputPipe | null> {
  const opened: number[] = [];
  try {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'bellwether-'));
    const path = join(folder.path, 'output');
    // A job of another user opens it again through /dev/stderr. The folder keeps everybody else out.
    await promisify(execFile)('mkfifo', ['-m', '622', path], { env: { PATH: '/usr/bin:/bin' } });
    for (const mode of [constants.O_RDONLY | constants.O_NONBLOCK, constants.O_WRONLY])
      opened.push(openSync(path, mode));
  } catch {
    for (const fd of opened) closeSync(fd);
    return null;
  }
  return { reader: new Socket({ fd: opened[0]!, writable: false }), fd: opened[1]! };
}

/**
 * The same for a child's input, which `cat /dev/stdin` opens again. It is a file without a name.
 *
 * @returns Its descriptor, which the caller closes. If there is no room, the bytes for a socket.
 */
export async function openInput(bytes: Buffer): Promise<number | Buffer> {
  try {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'bellwether-'));
    const path = join(folder.path, 'input');
    await writeFile(path, bytes);
    const fd = openSync(path, 'r');
    fchmodSync(fd, 0o444);
    return fd;
  } catch {
    return bytes;
  }
}
