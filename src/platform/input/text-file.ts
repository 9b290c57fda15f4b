import { isUtf8 } from 'node:buffer';
import { closeSync, openSync, readSync } from 'node:fs';
import { open } from 'node:fs/promises';

/*
 * The reader of all files that people write. It counts bytes while it reads, because the size of a
 * pipe or a device is not known beforehand.
 */

/** @throws Error that names the cause, but not the file. */
export async function readTextFile(path: string, maxBytes: number): Promise<string> {
  const bytes = Buffer.alloc(maxBytes + 1);
  const file = await open(path, 'r');
  try {
    for (let length = 0; length <= maxBytes;) {
      const { bytesRead } = await file.read(bytes, length, bytes.length - length, null);
      if (bytesRead === 0) return decodeText(bytes.subarray(0, length));
      length += bytesRead;
    }
    throw tooLarge(maxBytes);
  } finally {
    await file.close();
  }
}

/** As `readTextFile`, for the simulator, which has its process to itself. */
export function readTextFileSync(path: string, maxBytes: number): string {
  const bytes = Buffer.allocUnsafe(maxBytes + 1);
  const file = openSync(path, 'r');
  try {
    for (let length = 0; length <= maxBytes;) {
      const bytesRead = readSync(file, bytes, length, bytes.length - length, null);
      if (bytesRead === 0) return decodeText(bytes.subarray(0, length));
      length += bytesRead;
    }
    throw tooLarge(maxBytes);
  } finally {
    closeSync(file);
  }
}

const tooLarge = (maxBytes: number): Error =>
  new Error(`it is larger than the limit of ${maxBytes / 1_024} KiB`);

/** Returns the text without a byte order mark, and with `\n` at the ends of lines. */
function decodeText(bytes: Buffer): string {
  // A `TextDecoder` could do this too, but not in a Node.js without ICU.
  if (!isUtf8(bytes)) throw new Error('its encoding is not UTF-8; save it as UTF-8');
  return bytes
    .toString()
    .replace(/^\uFEFF+/, '')
    .replace(/\r\n?/g, '\n');
}
