import { fdatasync, fsync } from 'node:fs';
import { open, rename, stat, unlink, readdir } from 'node:fs/promises';
import { promisify } from 'node:util';

/** The part of a `FileHandle` that the state directory uses. */
export interface OpenFile {
  read(into: Buffer, offset: number, length: number, at: number): Promise<{ bytesRead: number }>;
  write(
    from: Buffer,
    offset: number,
    length: number,
    at: number,
  ): Promise<{ bytesWritten: number }>;
  datasync(): Promise<void>;
  sync(): Promise<void>;
  truncate(length: number): Promise<void>;
  close(): Promise<void>;
}

/** The system calls behind a state directory. Tests replace them to inject faults. */
export interface Disk {
  open(path: string, flags: 'r' | 'r+' | 'w'): Promise<OpenFile>;
  rename(from: string, to: string): Promise<void>;
  unlink(path: string): Promise<void>;
  list(directory: string): Promise<string[]>;
  /** The number of the file that has this name now. */
  inode(path: string): Promise<bigint>;
}

/**
 * Yarn's Plug'n'Play replaces `FileHandle` with a class whose syncs only throw, so there we sync by
 * descriptor. Not elsewhere, because Node's permission model can forbid that and allow the methods.
 */
async function openFile(path: string, flags: string): Promise<OpenFile> {
  const file = await open(path, flags, 0o600);
  if (process.versions['pnp'] === undefined) return file;
  return Object.assign(file, {
    sync: () => promisify(fsync)(file.fd),
    datasync: () => promisify(fdatasync)(file.fd),
  });
}

export const systemDisk: Disk = {
  open: openFile,
  rename: (from, to) => rename(from, to),
  unlink: (path) => unlink(path),
  list: (directory) => readdir(directory),
  inode: async (path) => (await stat(path, { bigint: true })).ino,
};

const CHUNK_BYTES = 128 * 1_024;

/** The system's name for an error, such as `ENOSPC`, or else its message. */
export function causeOf(error: unknown): string {
  const { code, message } = Object(error) as Partial<NodeJS.ErrnoException>;
  return code ?? message ?? String(error);
}

/** @returns Null if the operation failed because the file does not exist. */
export async function unlessMissing<T>(operation: Promise<T>): Promise<T | null> {
  try {
    return await operation;
  } catch (error) {
    if (causeOf(error) === 'ENOENT') return null;
    throw error;
  }
}

/** For cleaning up, where a failure changes nothing and would hide the error that came first. */
export async function attempt(operation: Promise<unknown> | undefined): Promise<void> {
  await operation?.catch(() => {});
}

/** Writes all of `bytes`. On a disk that is filling up, one call may write only a part. */
export async function writeAll(file: OpenFile, bytes: Buffer, at: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    const { bytesWritten } = await file.write(bytes, done, bytes.length - done, at + done);
    if (bytesWritten === 0) throw Object.assign(new Error('nothing was written'), { code: 'EIO' });
    done += bytesWritten;
  }
}

/** Reads a file from `at` to its end. The event loop runs between the chunks. */
export async function* chunksOf(
  file: OpenFile,
  at = 0,
  bytes = CHUNK_BYTES,
): AsyncGenerator<Buffer> {
  for (let position = at; ;) {
    const chunk = Buffer.allocUnsafe(bytes);
    const { bytesRead } = await file.read(chunk, 0, bytes, position);
    if (bytesRead === 0) return;
    position += bytesRead;
    yield chunk.subarray(0, bytesRead);
  }
}

/** @returns Null if the file does not exist. */
export async function readText(disk: Disk, path: string): Promise<string | null> {
  const file = await unlessMissing(disk.open(path, 'r'));
  if (file === null) return null;
  try {
    const chunks: Buffer[] = [];
    for await (const chunk of chunksOf(file)) chunks.push(chunk);
    return Buffer.concat(chunks).toString();
  } finally {
    await attempt(file.close());
  }
}

/**
 * What file systems answer that have no fsync for directories. Unlike EIO, it never passes.
 */
const NO_DIRECTORY_SYNC = ['EINVAL', 'EBADF', 'ENOTSUP', 'ENOSYS'];

/** Makes renames and deletions in a directory durable, where the file system can. */
export async function syncDirectory(disk: Disk, directory: string): Promise<void> {
  if (process.platform === 'win32') return; // Windows cannot sync a directory
  const file = await disk.open(directory, 'r');
  try {
    await file.sync();
  } catch (error) {
    if (!NO_DIRECTORY_SYNC.includes(causeOf(error))) throw error;
  } finally {
    await attempt(file.close());
  }
}

/**
 * Replaces a file atomically, through a temporary one that is synced first. The new name is durable
 * only after {@link syncDirectory}.
 */
export async function replaceFile(
  disk: Disk,
  path: string,
  parts: Iterable<Buffer>,
): Promise<void> {
  const temporary = `${path}.new`;
  const file = await disk.open(temporary, 'w');
  try {
    let size = 0;
    for (const part of parts) {
      await writeAll(file, part, size);
      size += part.length;
    }
    await file.datasync();
    await file.close();
    await disk.rename(temporary, path);
  } catch (error) {
    await attempt(file.close());
    await attempt(disk.unlink(temporary));
    throw error;
  }
}
