import { crc32 } from 'node:zlib';
import { type OpenFile, chunksOf } from './disk.ts';

/** The version of the state directory's format. docs/internals/formats.md describes it. */
export const FORMAT = 3;
/** The journal's header has this while it may hold a long value, so that 0.13 refuses it. */
export const LONG_FORMAT = 4;

/**
 * Maximum records or holds per line, so that no line keeps the event loop busy for long. A long
 * value counts as several.
 */
const ITEMS_PER_LINE = 256;
/** No valid line is longer. */
const LONGEST_LINE_BYTES = 1 << 20;
const CHECKSUM_DIGITS = 8;
const NEWLINE = 0x0a;
/** What follows the checksum in each line of a write. No name or value can contain it. */
const WRITE_START = ' {"write":';

/** The content of one line: a write, or a part of a long one. */
export type Part = Readonly<Record<string, unknown>>;

/** A file whose content is not what was written. */
export class Damaged extends Error {}

/** A file that a later release has written. */
export class NewerFormat extends Error {}

/** A place between two writes of a file. */
export interface Position {
  /** A random number in the file's header. It seeds the checksums of all other lines. */
  readonly id: number;
  /** The number of the next write. */
  readonly write: number;
  readonly offset: number;
}

const checksumOf = (data: string | Buffer, seed: number): string =>
  crc32(data, seed).toString(16).padStart(CHECKSUM_DIGITS, '0');

function encodeLine(content: Part, seed: number): Buffer {
  const text = ` ${JSON.stringify(content)}`;
  return Buffer.from(`${checksumOf(text, seed)}${text}\n`);
}

/** @returns Null if the checksum is wrong. */
function decodeLine(line: Buffer, seed: number): Part | null {
  const text = line.subarray(CHECKSUM_DIGITS);
  if (line.toString('latin1', 0, CHECKSUM_DIGITS) !== checksumOf(text, seed)) return null;
  try {
    return Object(JSON.parse(text.toString())) as Part;
  } catch {
    return null;
  }
}

export const encodeHeader = (id: number, format = FORMAT): Buffer => encodeLine({ format, id }, 0);

/**
 * The lines of one write. The first has `head`, and `items` are spread over as many as they need.
 * A line is encoded only when it is asked for.
 *
 * @param extras Goes into `more` of the last line. Release 0.3 ignores it there, and refuses
 * unknown fields anywhere else.
 */
export function* encodeWrite<Item>(
  { id, write }: Omit<Position, 'offset'>,
  head: Part,
  key: string,
  items: Iterable<Item>,
  extras?: Part,
  countOf: (item: Item) => number = () => 1,
): Generator<Buffer> {
  let part = 0;
  let batch: Item[] = [];
  let count = 0;
  const line = (isLast: boolean): Buffer => {
    const content = {
      write,
      ...(part === 0 ? head : { part }),
      ...(batch.length > 0 && { [key]: batch }),
      more: isLast ? extras : true,
    };
    return encodeLine(content, id);
  };
  for (const item of items) {
    if (count >= ITEMS_PER_LINE) {
      yield line(false);
      part += 1;
      batch = [];
      count = 0;
    }
    count += countOf(item);
    batch.push(item);
  }
  yield line(true);
}

interface Line {
  readonly bytes: Buffer;
  /** The offset after its newline. */
  readonly end: number;
}

/** Hands over the complete lines from `offset` on, until `take` returns false. */
async function eachLine(
  file: OpenFile,
  offset: number,
  take: (line: Line) => boolean,
): Promise<void> {
  let rest: Buffer = Buffer.alloc(0);
  let chunkEnd = offset;
  for await (const chunk of chunksOf(file, offset)) {
    chunkEnd += chunk.length;
    rest = Buffer.concat([rest.subarray(-LONGEST_LINE_BYTES), chunk]);
    for (let at = rest.indexOf(NEWLINE); at !== -1; at = rest.indexOf(NEWLINE)) {
      const bytes = rest.subarray(0, at);
      rest = rest.subarray(at + 1);
      if (!take({ bytes, end: chunkEnd - rest.length })) return;
    }
  }
}

/** @throws {Damaged | NewerFormat} */
export async function readHeader(file: OpenFile): Promise<Position> {
  const lines: Line[] = [];
  await eachLine(file, 0, (line) => lines.push(line) === 0);
  const [line] = lines;
  if (line === undefined) throw new Damaged('it is empty or has no header');
  const { format, id } = decodeLine(line.bytes, 0) ?? {};
  if (typeof format === 'number' && format > LONG_FORMAT) throw new NewerFormat(`format ${format}`);
  if ((format !== FORMAT && format !== LONG_FORMAT) || typeof id !== 'number' || id !== id >>> 0)
    throw new Damaged('its header is damaged');
  return { id, write: 0, offset: line.end };
}

/**
 * Reads the complete writes after `from`.
 *
 * A write begins only when the one before is durable, so a power cut can tear only the last. Its
 * sectors may have reached the disk in any order. So anything may follow the last complete write,
 * except a valid line of a later one: that proves that a durable write was damaged. Write 0 is
 * synced before the file gets its name, and is never torn.
 *
 * @param decode Gets each line as it is read.
 * @param commit Gets what `decode` has returned for the lines of a write, once all are there.
 * @returns The position after the last complete write.
 * @throws {Damaged}
 */
export async function readWrites<T>(
  file: OpenFile,
  from: Position,
  decode: (part: Part, extras: Part) => T,
  commit: (parts: readonly T[]) => void,
): Promise<Position> {
  const { id } = from;
  let { write, offset } = from;
  let parts: T[] = [];
  let isTorn = false;
  const damage = (): Damaged => new Damaged(`write ${write} is damaged, after byte ${offset}`);
  await eachLine(file, offset, ({ bytes, end }) => {
    const whole = decodeLine(bytes, id);
    const line = whole ?? lineAtEndOf(bytes, id);
    const { write: number = write, part = 0, more, ...content } = line ?? {};
    if (number !== write) throw damage();
    isTorn ||= whole === null;
    if (isTorn) return true;
    if (part !== parts.length) throw damage();
    parts.push(decode(content, typeof more === 'object' ? { ...more } : {}));
    if (more === true) return true;
    commit(parts);
    parts = [];
    write += 1;
    offset = end;
    return true;
  });
  if (write === 0) throw damage();
  return { id, write, offset };
}

/** Finds a valid line that damage has joined to the one before, by destroying a newline. */
function lineAtEndOf(bytes: Buffer, id: number): Part | null {
  const start = bytes.lastIndexOf(WRITE_START) - CHECKSUM_DIGITS;
  return start > 0 ? decodeLine(bytes.subarray(start), id) : null;
}
