import { execFile } from 'node:child_process';
import { constants, fchmodSync, openSync } from 'node:fs';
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

/** Starting `mkfifo` takes this thread as long as starting a guard, so one call makes several. */
const BATCH = 8;
const spares: (readonly [read: number, write: number])[] = [];

/**
 * A real pipe. `spawn` would make a socket, on which `echo > /dev/stderr` fails.
 *
 * @returns Null if none can be made, as on a full disk. The job that frees that disk must still run.
 */
export async function openPipe(): Promise<OutputPipe | null> {
  const ends = spares.pop() ?? (await makePipes().catch(() => undefined));
  return ends ? { reader: new Socket({ fd: ends[0], writable: false }), fd: ends[1] } : null;
}

/** @returns One of them. The others become spares. */
async function makePipes(): Promise<(typeof spares)[number] | undefined> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'bellwether-'));
  const paths = Array.from({ length: BATCH }, (_, i) => join(folder.path, String(i)));
  // A job of another user opens it again through /dev/stderr. The folder keeps everybody else out.
  await promisify(execFile)('mkfifo', ['-m', '622', ...paths], { env: { PATH: '/usr/bin:/bin' } });
  for (const path of paths) {
    const read = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    spares.push([read, openSync(path, constants.O_WRONLY)]);
  }
  return spares.pop();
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
