import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Logger, silentLogger } from '../../../src/common/logger.ts';
import type { SavedRecord } from '../../../src/election/messages.ts';
import {
  type PersistentState,
  type StateChange,
  withChange,
} from '../../../src/election/persistence.ts';
import type { Start } from '../../../src/platform/storage/earlier-formats.ts';
import { StateDirectory } from '../../../src/platform/storage/state-directory.ts';
import { stateFilesOf } from '../../../src/platform/storage/state-files.ts';
import type { MemoryDisk } from '../../support/memory-disk.ts';
import { unpackRecordings } from '../../support/recordings.ts';
import { visibleFilesIn } from '../../support/source.ts';

export const MARKER = 'shop.n1.voter.json';
export const JOURNAL = 'shop.n1.journal';
export const START: Start = { founded: null, wallMs: 0 };
export const PROBE: StateChange = { fields: {}, records: new Map() };

export const record = (version: number, text: string | null = `value ${version}`): SavedRecord => ({
  term: 9,
  version,
  value: text === null ? null : new TextEncoder().encode(text),
});

const first = { epoch: 0, term: 0, version: 0, voters: ['n1', 'n2'] };
export const STATE: PersistentState = {
  founding: 'n1,n2',
  configuration: {
    cluster: 7,
    epoch: 0,
    term: 9,
    version: 2,
    voters: ['n1', 'n2', 'n3'],
    before: first,
  },
  isAdopted: true,
  highest: 100,
  leaseUs: 2_000_000,
  generation: 65_537,
  starts: [{ voter: 'n2', generation: 131_074 }],
  mayBeLostUpTo: 5,
  hasEvicted: false,
  records: new Map([
    ['job', { term: 9, version: 1, value: Uint8Array.of(0, 255, 10) }],
    ['__proto__', record(2, '')],
    ['cleared', record(0, null)],
  ]),
};

export const whole = ({ records, ...fields }: PersistentState): StateChange => ({
  fields,
  records,
});

export const saving = (name: string, saved: SavedRecord | null): StateChange => ({
  fields: {},
  records: new Map([[name, saved]]),
});

export const manyRecords = (count: number, version = 1, text = 'x'): StateChange => ({
  fields: {},
  records: new Map(Array.from({ length: count }, (_, i) => [`name-${i}`, record(version, text)])),
});

export const applied = withChange;

export const merged = (a: StateChange, b: StateChange): StateChange => ({
  fields: { ...a.fields, ...b.fields },
  records: new Map([...a.records, ...b.records]),
});

export const write = (store: StateDirectory, change: StateChange) =>
  new Promise<string | null>((done) => store.write(change, done));

export const directoryOn = (disk: MemoryDisk, logger: Logger = silentLogger, name = 'n1') =>
  new StateDirectory(disk, stateFilesOf('/state', 'shop', name), name, logger);

export async function opened(disk: MemoryDisk, logger: Logger = silentLogger) {
  const directory = directoryOn(disk, logger);
  await directory.read(START);
  return directory;
}

export const stateOn = async (disk: MemoryDisk, start = START, name = 'n1') =>
  (await directoryOn(disk, silentLogger, name).read(start)).persistent;

export const RELEASED = unpackRecordings();

/** The files that a release has written, as `record-release.mjs` describes. */
export const released = (story: string): Record<string, Buffer> =>
  Object.fromEntries(
    visibleFilesIn(join(RELEASED, story)).map((file) => [
      file,
      readFileSync(join(RELEASED, story, file)),
    ]),
  );
