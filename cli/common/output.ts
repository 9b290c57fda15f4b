import { writeSync } from 'node:fs';
import { LogQueue } from './log-queue.ts';
import { nonBlockingWriter } from './non-blocking.ts';

export { type Line, lineOf, monoMs } from '../../src/admin/line.ts';

/** Control characters, with line breaks and ANSI sequences, and those that change the direction. */
const UNPRINTABLE = /[^ -~\xa0-\uffff]|[\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/**
 * Escapes one line of text, so that it cannot control the terminal, hide a part of itself, or forge
 * another line. JSON keeps its meaning, because the escapes are those of JSON.
 */
export function printable(line: string): string {
  return line.replace(UNPRINTABLE, (c) =>
    c === '\n' ? '\\n' : `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/**
 * Writes synchronously, because a line that says `lost` must be out before the process does
 * anything else. Waits while a pipe is full, except after `neverWaitForReaders`. If the reader has
 * closed the pipe, the process ends.
 *
 * Errors on standard error are ignored. Its text only accompanies the work, which must go on even
 * if nobody reads it or the disk is full.
 */
export function writeNow(text: string, fd = 1): void {
  const error = tryWrite(text, fd);
  if (error === null || fd === 2) return;
  if (error.code === 'EPIPE') process.exit(Exit.ok);
  throw new OutputError(error);
}

/** Writes a text that a script needs unchanged. Only a terminal gets it escaped. */
export function writeExactly(text: string): void {
  if (process.getBuiltinModule('node:tty').isatty(1)) return writeNow(text);
  const error = writeBytes(Buffer.from(text), 1);
  if (error !== null && error.code !== 'EPIPE') throw new OutputError(error);
}

/** Standard output cannot be written, for example because the disk is full. */
export class OutputError extends Error {
  constructor(cause: Error) {
    super(`cannot write to standard output: ${cause.message}`, { cause });
  }
}

/**
 * As `writeNow`, but never ends the process.
 *
 * @returns Why the text could not be written; null if it was.
 */
export function tryWrite(text: string, fd = 1): NodeJS.ErrnoException | null {
  return writeBytes(Buffer.from(text.split('\n').map(printable).join('\n')), fd);
}

/** Replaces the terminal's current line on standard error. */
export function rewriteLine(line: string): void {
  writeBytes(Buffer.from(`\r\u001b[2K${printable(line)}`), 2);
}

const queues = new Map<number, LogQueue>();

/**
 * From now on, output that its reader does not take is queued, and then dropped. A process that
 * runs a node calls this, because a node that waits for its log loses its leases.
 *
 * @param onDropped Called when a reader has caught up after lines were dropped.
 */
export function neverWaitForReaders(onDropped: (lines: number) => void): void {
  for (const fd of [1, 2] as const) {
    const queue = new LogQueue(nonBlockingWriter(fd), onDropped);
    queues.set(fd, queue);
    process.on('exit', () => queue.drain());
  }
}

function writeBytes(bytes: Uint8Array, fd: number): NodeJS.ErrnoException | null {
  const queue = queues.get(fd);
  if (queue !== undefined) return queue.write(bytes);
  let offset = 0;
  while (offset < bytes.length) {
    try {
      offset += writeSync(fd, bytes, offset);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') return error as NodeJS.ErrnoException;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  }
  return null;
}

export function writeLine(line: object): void {
  writeNow(`${JSON.stringify(line)}\n`);
}

/** Exit codes of all commands; `sim` has some of its own. */
export const Exit = { ok: 0, failed: 1, usage: 2, interrupted: 130 } as const;

/** A mistake of the user. The message is printed as it is, and the exit code is 2. */
export class UsageError extends Error {
  readonly problems: readonly string[];

  constructor(problems: readonly string[]) {
    super(
      problems.length === 1
        ? problems[0]
        : `${problems.length} problems:\n${problems.map((p) => `  - ${p}`).join('\n')}`,
    );
    this.name = 'UsageError';
    this.problems = problems;
  }
}
