import { randomInt } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { readList } from '../../common/wire/read-fields.ts';
import { type SavedRecord, isLong } from '../../election/messages.ts';
import type { PersistentState, StateChange, StateFields } from '../../election/persistence.ts';
import { realTime } from '../real-time.ts';
import {
  type Disk,
  type OpenFile,
  attempt,
  causeOf,
  syncDirectory,
  unlessMissing,
  writeAll,
} from './disk.ts';
import {
  Damaged,
  FORMAT,
  LONG_FORMAT,
  type Part,
  type Position,
  encodeHeader,
  encodeWrite,
  readHeader,
  readWrites,
} from './journal-lines.ts';
import {
  type RecordEntry,
  checkRecordEntry,
  countOfRecord,
  encodeFields,
  encodeRecords,
  knownExtras,
  readFields,
  readRecordEntry,
  refuseUnknown,
  withStoredKeys,
} from './state-codec.ts';

/**
 * Zeros are written ahead of the last write in steps of this size. To sync bytes that overwrite
 * them, the file system need not commit a new file size, which would be a second trip to the disk.
 */
const RESERVE = Buffer.alloc(32 * 1_024);
/** A probe makes the file longer by so much that the file system must find a free block. */
const BLOCK = RESERVE.subarray(0, 4_096);
/** The file is compacted when it has twice the size of its snapshot, plus this. */
const SLACK_BYTES = 1 << 20;
/** Records handled per turn of the event loop. */
const SLICE = 4_096;
/** After these errors the file is sound, and a new one would need even more room. */
const FULL = new Set(['ENOSPC', 'EDQUOT', 'EFBIG']);

const NO_CHANGE: StateChange = { fields: {}, records: new Map() };

/** Another process has written to the state directory, so this one's state is out of date. */
export class SecondWriter extends Error {}

/** Which file a journal is, and how many writes it has. */
export type JournalEnd = Pick<Position, 'id' | 'write'>;

interface StoredChange {
  readonly fields: object;
  readonly records: readonly RecordEntry[];
}

/** A file that this process has created. It appends to no other. */
interface OwnFile {
  readonly file: OpenFile;
  readonly inode: bigint;
  readonly format: number;
  position: Position;
  /** The size with the zeros at its end. */
  size: number;
  /** A write has failed, and may have left bytes after `position`. */
  hasLeftovers: boolean;
}

/**
 * A voter's state in one file: a snapshot, and the changes since. The caller makes one call at a
 * time.
 *
 * A process begins with a snapshot in a new file, which replaces the one that it has read. That
 * drops a torn tail. It also keeps two processes from appending to one file: the earlier one finds
 * that its file has lost the name.
 */
export class Journal {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #fields: Partial<StateFields> = {};
  readonly #records = new Map<string, SavedRecord>();
  /** The end of the file that an earlier process left; null if there was none. */
  #inherited: Position | null = null;
  /** This process's files that may have the journal's name. A failed rename leaves two. */
  readonly #ownIds = new Set<number>();
  #own: OwnFile | null = null;
  #compactAt = 0;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  /**
   * Reads the file without changing it.
   *
   * @param end Where the last process has left the journal, if it stopped in good order. No power
   * cut explains a shorter one.
   * @returns Null if there is no file.
   * @throws {Damaged | NewerFormat | Malformed}
   */
  async read(end: JournalEnd | null = null): Promise<PersistentState | null> {
    const file = await unlessMissing(this.#disk.open(this.#path, 'r'));
    if (file === null) return null;
    const changes: StoredChange[] = [];
    try {
      const start = await readHeader(file);
      this.#inherited = await readWrites(file, start, decodeChange, (parts) => {
        changes.push(...parts);
      });
      const { id, write } = this.#inherited;
      if (end?.id === id && write < end.write)
        throw new Damaged(
          `it has ${write} of the ${end.write} writes that it had when the node stopped, as after an incomplete copy`,
        );
      // The last process may have died between a write and its sync. A disk that refuses this
      // sync also refuses the first write, where the failure is reported.
      await attempt(file.datasync());
    } finally {
      await attempt(file.close());
    }
    const fields = {};
    for (const change of changes) Object.assign(fields, change.fields);
    const records = new Map<string, SavedRecord>();
    await applyRecords(records, recordsOf(changes));
    return { ...readFields(fields, 'fields'), records };
  }

  /** Sets the state to which the first write applies. */
  assume({ records, ...fields }: PersistentState): Promise<void> {
    return this.#apply(fields, records);
  }

  /** Deletes a file that never counted, because a migration to it did not finish. */
  async discard(): Promise<void> {
    if (!this.hasWritten) await unlessMissing(this.#disk.unlink(this.#path));
  }

  /** How far the file is durable; null if that is not known. */
  get end(): JournalEnd | null {
    const position = this.hasWritten ? this.#own?.position : this.#inherited;
    return position ? { id: position.id, write: position.write } : null;
  }

  /** Whether this process may have replaced the file. */
  get hasWritten(): boolean {
    return this.#ownIds.size > 0;
  }

  /** Whether there is a state. Before that, there is nothing that a probe could write. */
  get hasState(): boolean {
    return this.#fields.configuration !== undefined;
  }

  /** @throws {Error} If the journal could not be read again after this change. */
  async check({ fields, records }: StateChange): Promise<void> {
    if (Object.keys(fields).length > 0 || !this.hasState)
      readFields(withStoredKeys({ ...this.#fields, ...fields }), 'fields');
    await inSlices(records, checkRecordEntry);
  }

  /**
   * Makes a change durable. If this rejects, the file holds the state before or after the change.
   *
   * @returns False if the change must be written with `rewrite`, because this process has no sound
   * file of its own under the journal's name, or that file's format has no long values.
   */
  async append(change: StateChange): Promise<boolean> {
    if (this.#own?.format === FORMAT && hasLongValue(change.records)) return false;
    if (this.#own === null || !(await this.#append(this.#own, change))) return false;
    await this.#apply(change.fields, change.records);
    return true;
  }

  /**
   * Replaces the file by one whose snapshot includes `change`.
   *
   * @param format Default: the file's present format. Otherwise a value whose length varies would
   * cause many rewrites.
   * @throws {SecondWriter}
   */
  async rewrite(change: StateChange, format = this.#own?.format ?? FORMAT): Promise<void> {
    const disk = this.#disk;
    if (hasLongValue(merged(this.#records, change.records))) format = LONG_FORMAT;
    const id = randomInt(2 ** 32);
    const temporary = `${this.#path}.${id.toString(16)}.new`;
    await this.checkWriter();
    await this.#removeTemporaries();
    const file = await disk.open(temporary, 'w');
    try {
      let offset = 0;
      for (const line of this.#snapshot(id, format, change)) {
        await writeAll(file, line, offset);
        offset += line.length;
      }
      await file.datasync();
      const inode = await disk.inode(temporary);
      await this.checkWriter();
      await this.close(); // Windows does not replace a file that is open
      this.#ownIds.add(id);
      await disk.rename(temporary, this.#path);
      await syncDirectory(disk, dirname(this.#path));
      this.#ownIds.clear();
      this.#ownIds.add(id);
      const position = { id, write: 1, offset };
      this.#own = { file, inode, format, position, size: offset, hasLeftovers: false };
      this.#compactAt = 2 * offset + SLACK_BYTES;
    } catch (error) {
      await attempt(file.close());
      await attempt(disk.unlink(temporary));
      throw error;
    }
    await this.#apply(change.fields, change.records);
  }

  get needsCompaction(): boolean {
    return this.#own !== null && this.#own.size > this.#compactAt;
  }

  /** If this fails, as on a disk that is nearly full, appending goes on. */
  async compact(): Promise<void> {
    this.#compactAt += SLACK_BYTES;
    await this.rewrite(NO_CHANGE);
  }

  /** Returns to the format that 0.13 reads, if no long value is left (value.M3). */
  async restoreFormat(): Promise<void> {
    if (this.#own?.format === LONG_FORMAT && !hasLongValue(this.#records))
      await this.rewrite(NO_CHANGE, FORMAT);
  }

  /** Adds an empty write, so that damage to the last real one is not taken for a torn tail. */
  async seal(): Promise<void> {
    const own = this.#own;
    if (own === null || own.hasLeftovers) return;
    await this.#appendLines(own, NO_CHANGE);
    await own.file.datasync();
  }

  async close(): Promise<void> {
    const own = this.#own;
    this.#own = null;
    await attempt(own?.file.close());
  }

  /** @throws {SecondWriter} If the file holds anything that this process does not know. */
  async checkWriter(): Promise<void> {
    const file = await unlessMissing(this.#disk.open(this.#path, 'r'));
    if (file === null) return;
    try {
      const { id } = await readHeader(file);
      if (this.#ownIds.has(id)) return;
      if (id !== this.#inherited?.id) throw new SecondWriter();
      await readWrites(file, this.#inherited, refuseChange, () => {});
    } catch (error) {
      // Damage is no sign of another process, and the next snapshot repairs it.
      if (!(error instanceof Damaged)) throw error;
    } finally {
      await attempt(file.close());
    }
  }

  #apply(fields: Partial<StateFields>, records: Iterable<RecordEntry>): Promise<void> {
    Object.assign(this.#fields, fields);
    return applyRecords(this.#records, records);
  }

  /** @returns False if the file has lost the journal's name, so that the write does not count. */
  async #append(own: OwnFile, change: StateChange): Promise<boolean> {
    const before = own.position;
    try {
      if (own.hasLeftovers) await dropLeftovers(own);
      if (isEmpty(change)) await extend(own, BLOCK);
      own.hasLeftovers = true;
      await this.#appendLines(own, change);
      await own.file.datasync();
      const inode = await unlessMissing(this.#disk.inode(this.#path));
      own.hasLeftovers = false;
      if (inode === own.inode) return true;
    } catch (error) {
      own.position = before;
      // After a failed sync the kernel may take the pages for clean: another one proves nothing.
      if (!FULL.has(causeOf(error))) await this.close();
      throw error;
    }
    await this.close();
    return false;
  }

  async #appendLines(own: OwnFile, { fields, records }: StateChange): Promise<void> {
    const { id, write } = own.position;
    let { offset } = own.position;
    const { extras, ...head } = encodeFields(fields);
    for (const line of encodeWrite(
      { id, write },
      head,
      'records',
      encodeRecords(records),
      extras,
      countOfRecord,
    )) {
      await writeAll(own.file, line, offset);
      offset += line.length;
    }
    own.position = { id, write: write + 1, offset };
    if (offset <= own.size) return;
    own.size = offset;
    await attempt(extend(own, RESERVE));
  }

  *#snapshot(id: number, format: number, change: StateChange): Generator<Buffer> {
    const { extras, ...head } = encodeFields({ ...this.#fields, ...change.fields });
    const records = encodeRecords(merged(this.#records, change.records));
    yield encodeHeader(id, format);
    yield* encodeWrite({ id, write: 0 }, head, 'records', records, extras, countOfRecord);
  }

  /**
   * Deletes what crashes have left. This also stops an earlier process that was paused just before
   * its rename from replacing this one's file.
   */
  async #removeTemporaries(): Promise<void> {
    const directory = dirname(this.#path);
    const prefix = `${basename(this.#path)}.`;
    for (const name of await this.#disk.list(directory))
      if (name.startsWith(prefix) && /^[0-9a-f]+\.new$/.test(name.slice(prefix.length)))
        await unlessMissing(this.#disk.unlink(join(directory, name)));
  }
}

export const isEmpty = ({ fields, records }: StateChange): boolean =>
  records.size === 0 && Object.keys(fields).length === 0;

const hasLongValue = (entries: Iterable<RecordEntry>): boolean =>
  Iterator.from(entries).some(([, record]) => isLong(record?.value ?? null));

async function extend(own: OwnFile, zeros: Buffer): Promise<void> {
  await writeAll(own.file, zeros, own.size);
  own.size += zeros.length;
}

/** Lines of a failed write must be gone for good before others get their place and number. */
async function dropLeftovers(own: OwnFile): Promise<void> {
  await own.file.truncate(own.position.offset);
  own.size = own.position.offset;
  await own.file.datasync();
  own.hasLeftovers = false;
}

/** Lets the event loop run between slices of a long list. */
async function inSlices<T>(items: Iterable<T>, take: (item: T) => void): Promise<void> {
  let count = 0;
  for (const item of items) {
    take(item);
    count += 1;
    if (count % SLICE === 0) await new Promise((next) => realTime.setImmediate(next));
  }
}

function applyRecords(to: Map<string, SavedRecord>, entries: Iterable<RecordEntry>): Promise<void> {
  return inSlices(entries, ([name, record]) => {
    if (record === null) to.delete(name);
    else to.set(name, record);
  });
}

function* recordsOf(changes: readonly StoredChange[]): Generator<RecordEntry> {
  for (const { records } of changes) yield* records;
}

function* merged(
  records: PersistentState['records'],
  changes: StateChange['records'],
): Generator<RecordEntry> {
  for (const entry of records) if (!changes.has(entry[0])) yield entry;
  for (const entry of changes) if (entry[1] !== null) yield entry;
}

/** The fields are checked once, when all changes are applied. */
function decodeChange({ fields = {}, records = [], ...unknown }: Part, extras: Part): StoredChange {
  refuseUnknown(unknown);
  return {
    fields: { ...(fields as object), ...knownExtras(extras) },
    records: readList(records, Infinity, 'records').map((it) => readRecordEntry(it, 'records')),
  };
}

/** Probes and the last write of an orderly close are empty, and leave the state as it was. */
function refuseChange(part: Part, extras: Part): void {
  if (Object.keys({ ...part, ...extras }).length > 0) throw new SecondWriter();
}
