import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/*
 * On Windows, Node.js serves named pipes instead of Unix sockets. Pipes are not in folders, and any
 * user may take any free name. So a socket's path is a small file there that holds the random name
 * of a pipe. Commands then find agents as they do elsewhere, and only those of their own user.
 */

export const HAS_PIPES = process.platform === 'win32';

const PIPE = /^\\\\[.?]\\pipe\\/i;
const OUR_PIPE = /^\\\\\.\\pipe\\bellwether-[0-9a-f]{32}$/;
const FILE_MAX_BYTES = 64;

/** The folder of this user's agents. */
export const pipeDirectory = (): string =>
  join(process.env['LOCALAPPDATA'] ?? join(homedir(), 'AppData', 'Local'), 'bellwether');

/** On Windows, the path of a socket stands for a named pipe. */
export const endpointOf = (path: string): string =>
  HAS_PIPES && !PIPE.test(path) ? (pipeIn(path) ?? path) : path;

/**
 * Returns the pipe to serve for a path at which no agent answers, and records it there until the
 * process exits.
 *
 * @throws Error if the file cannot be written, or is somebody else's.
 */
export function createPipe(path: string): string {
  if (PIPE.test(path)) return path;
  if (existsSync(path) && pipeIn(path) === null) throw new Error('another file has this name');
  const pipe = `\\\\.\\pipe\\bellwether-${randomBytes(16).toString('hex')}`;
  writeFileSync(path, pipe);
  process.once('exit', () => removePipe(path, pipe));
  return pipe;
}

export function removePipe(path: string, pipe: string): void {
  if (!PIPE.test(path) && pipeIn(path) === pipe) rmSync(path, { force: true });
}

function pipeIn(file: string): string | null {
  try {
    const text = statSync(file).size <= FILE_MAX_BYTES ? readFileSync(file, 'latin1') : '';
    return OUR_PIPE.test(text) ? text : null;
  } catch {
    return null;
  }
}
