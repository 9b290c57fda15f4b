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

/**
 * One call of `mkfifo` makes several pipes, because spawning it blocks this thread for as long as
 * spawning a guard does.
 */
const BATCH = 8;
const spares: (readonly [read: number, write: number])[] = [];

/**
 * Opens a real pipe. `spawn` would make a socket, on which `echo > /dev/stderr` fails.
 *
 * @returns Null if no pipe can be made, as on a full disk. It does not throw, because the job that
 * frees that disk must still run.
 */
export async function openPipe(): Promise<OutputPipe | null> {
  const ends = spares.pop() ?? (await makePipes().catch(() => undefined));
  return ends ? { reader: new Socket({ fd: ends[0], writable: false }), fd: ends[1] } : null;
}

/**
 * Makes a batch of pipes.
 *
 * @returns One of the pipes. The others become spares.
 */
async function makePipes(): Promise<(typeof spares)[number] | undefined> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'bellwether-'));
  const paths = Array.from({ length: BATCH }, (_, i) => join(folder.path, String(i)));
  // The mode lets another user's job reopen the pipe through /dev/stderr. The private folder keeps
  // all other users out.
  await promisify(execFile)('mkfifo', ['-m', '622', ...paths], { env: { PATH: '/usr/bin:/bin' } });
  for (const path of paths) {
    const read = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    spares.push([read, openSync(path, constants.O_WRONLY)]);
  }
  return spares.pop();
}

/**
 * Puts a child's input into an unlinked file. Unlike a socket, a file can be reopened, as by `cat
 * /dev/stdin`.
 *
 * @returns The descriptor, which the caller closes. If the file cannot be written, it returns the
 * bytes, which the caller sends through a socket.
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
