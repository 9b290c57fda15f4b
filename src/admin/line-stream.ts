import type { Writable } from 'node:stream';

export const JSON_LINES = 'application/x-ndjson';

/** How far a reader may fall behind, beyond the first lines and what the system buffers. */
export const BACKLOG_BYTES_MAX = 1_024 * 1_024;

/** The body of an answer that never ends. Both functions are called in one turn, to leave no gap. */
export interface LineSource {
  first(): readonly object[];
  /** @returns A function that ends the calls of `write`. */
  follow(write: (line: object) => void): () => void;
}

const textOf = (line: object): string => `${JSON.stringify(line)}\n`;

/**
 * Writes JSON lines until the connection closes. The node cannot wait for a reader, and must not
 * skip lines in silence, so it disconnects one that is too far behind.
 */
export function streamLines(source: LineSource, connection: Writable): void {
  const first = source.first().map(textOf).join('');
  // One string takes far less memory and time than a queued write for each line.
  let backlog = '';
  let backlogBytes = 0;
  const flush = (): void => {
    const text = backlog;
    [backlog, backlogBytes] = ['', 0];
    if (text !== '') connection.write(text);
  };
  // All members may change in one turn.
  const limitBytes = BACKLOG_BYTES_MAX + Buffer.byteLength(first);
  const stop = source.follow((line) => {
    const text = textOf(line);
    backlog += text;
    backlogBytes += Buffer.byteLength(text);
    if (!connection.writableNeedDrain) return flush();
    if (backlogBytes + connection.writableLength <= limitBytes) return;
    stop();
    connection.destroy();
  });
  connection.on('drain', flush).once('close', stop);
  if (first !== '') connection.write(first);
}
