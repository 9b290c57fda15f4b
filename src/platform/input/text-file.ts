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
  return decode(bytes)
    .replace(/^\uFEFF+/, '')
    .replace(/\r\n?/g, '\n');
}

function decode(bytes: Buffer): string {
  const [first, second, third, fourth] = bytes;
  if ((first === 0 && second === 0) || (third === 0 && fourth === 0))
    throw new Error('it is not text, or its encoding is UTF-32; save it as UTF-8');
  // Our files begin with an ASCII character, so a zero byte shows UTF-16 even without a mark.
  const isLittleEndian = (first === 0xff && second === 0xfe) || second === 0;
  const isBigEndian = (first === 0xfe && second === 0xff) || first === 0;
  if (!isLittleEndian && !isBigEndian) {
    const text = bytes.toString('utf8');
    const isUtf8 = Buffer.from(text).equals(bytes);
    const hasMark = text.startsWith('\uFEFF');
    return isUtf8 || hasMark ? text : bytes.toString('latin1');
  }
  if (bytes.length % 2 !== 0)
    throw new Error('it begins as UTF-16, but ends within a character; save it as UTF-8');
  return (isBigEndian ? bytes.swap16() : bytes).toString('utf16le');
}
