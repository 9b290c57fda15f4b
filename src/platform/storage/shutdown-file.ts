import { randomInt } from 'node:crypto';
import type { Hold, ShutdownState } from '../../election/persistence.ts';
import { type Disk, attempt, readText, replaceFile, unlessMissing } from './disk.ts';
import { type Part, encodeHeader, encodeWrite, readHeader, readWrites } from './journal-lines.ts';
import type { JournalEnd } from './journal.ts';
import { readHolds, readShutdownFields } from './state-codec.ts';
import type { StateFiles } from './state-files.ts';

export interface ShutdownFile {
  readonly state: ShutdownState;
  /** Null if the file does not say. */
  readonly journalEnd: JournalEnd | null;
}

/**
 * Writes what a voter leaves to its next process (restart.R5), as a journal with a single write.
 * The directory is not synced: if a power cut loses the file, the next process just waits.
 */
export async function writeShutdownFile(
  disk: Disk,
  files: StateFiles,
  { holds, ...fields }: ShutdownState,
  journalEnd: JournalEnd | null,
): Promise<void> {
  const id = randomInt(2 ** 32);
  function* lines(): Generator<Buffer> {
    yield encodeHeader(id);
    yield* encodeWrite({ id, write: 0 }, fields, 'holds', holds, { journalEnd });
  }
  await replaceFile(disk, files.shutdown, lines());
}

/** @returns Null if there is no such file, neither of this release nor of 0.2. */
export async function readShutdownFile(
  disk: Disk,
  files: StateFiles,
): Promise<ShutdownFile | null> {
  const file = await unlessMissing(disk.open(files.shutdown, 'r'));
  if (file === null) return readFormat2(disk, files);
  try {
    let head: Part = {};
    const holds: Hold[] = [];
    let journalEnd: JournalEnd | null = null;
    const take = ({ holds: more = [], ...fields }: Part, extras: Part): void => {
      journalEnd = (extras['journalEnd'] as JournalEnd | undefined) ?? null;
      head = { ...head, ...fields };
      holds.push(...readHolds(more, 'holds'));
    };
    await readWrites(file, await readHeader(file), take, () => {});
    return { state: { ...readShutdownFields(head, 'shutdown'), holds }, journalEnd };
  } finally {
    await attempt(file.close());
  }
}

async function readFormat2(disk: Disk, files: StateFiles): Promise<ShutdownFile | null> {
  const text = await readText(disk, files.earlier.shutdown);
  if (text === null) return null;
  const { version, holds, ...fields } = JSON.parse(text) as Part;
  if (version !== 2) throw new Error('another version of Bellwether has written it');
  const state = { ...readShutdownFields(fields, 'shutdown'), holds: readHolds(holds, 'holds') };
  return { state, journalEnd: null };
}
