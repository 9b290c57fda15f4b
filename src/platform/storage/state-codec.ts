import {
  Malformed,
  readBoolean,
  readLine,
  readList,
  readName,
  readU32,
  readWhole,
} from '../../common/wire/read-fields.ts';
import {
  LEASE_MAX_MS,
  type SavedRecord,
  type Stamp,
  TERM_END,
  VALUE_MAX,
} from '../../election/messages.ts';
import {
  type Configuration,
  type VoterList,
  VOTERS_MAX,
} from '../../election/reconfiguration/configuration.ts';
import type {
  Hold,
  PeerStamps,
  ShutdownState,
  StampState,
  StateFields,
} from '../../election/persistence.ts';
import { NewerFormat, type Part } from './journal-lines.ts';

/** A name with its new record; null removes the record. */
export type RecordEntry = readonly [name: string, record: SavedRecord | null];

/** Checks a stored value. It gets `undefined` for a field that is missing. */
type Reader<T> = (json: unknown, field: string) => T;
/** A reader for each field. A field that is added later needs {@link optional}. */
type Table<T> = { readonly [K in keyof Required<T>]: Reader<T[K]> };

function optional<T>(read: Reader<T>): Reader<T | undefined> {
  return (json, field) => (json === undefined ? undefined : read(json, field));
}

function objectOf(json: unknown, field: string): Readonly<Record<string, unknown>> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw new Malformed(field);
  return json as Record<string, unknown>;
}

/** To drop a field that a later release has stored would lose it at the next compaction. */
export function refuseUnknown(json: object, known: object = {}): void {
  for (const key in json) if (!Object.hasOwn(known, key)) throw new NewerFormat(`field ${key}`);
}

/** The fields that have another key in the files. */
const STORED_KEYS: Readonly<Record<string, string>> = {
  mayBeLost: 'isDoubtful',
  mayBeLostUpTo: 'doubtUpTo',
};
const keyOf = (name: string): string => STORED_KEYS[name] ?? name;

/** A copy of `object` as the files have it. */
export function withStoredKeys(object: object): Record<string, unknown> {
  const stored: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(object)) stored[keyOf(name)] = value;
  return stored;
}

function tableOf<T>(table: Table<T>): Reader<T> {
  const readers = Object.entries<Reader<unknown>>(table);
  const known = withStoredKeys(table);
  return (json, field) => {
    const object = objectOf(json, field);
    refuseUnknown(object, known);
    const result: Record<string, unknown> = {};
    for (const [name, read] of readers) {
      const key = keyOf(name);
      const value = read(object[key], key);
      if (value !== undefined) result[name] = value;
    }
    return result as T;
  };
}

function listOf<T>(read: Reader<T>, most: number): Reader<readonly T[]> {
  return (json, field) => readList(json, most, field).map((item) => read(item, field));
}

function orNull<T>(read: Reader<T>): Reader<T | null> {
  return (json, field) => (json === null ? null : read(json, field));
}

function below(end: number): Reader<number> {
  return (json, field) => readWhole(json, end, field);
}

export const readTerm = below(TERM_END);
export const readLeaseUs = below(LEASE_MAX_MS * 1_000 + 1);
const readU48 = below(2 ** 48);

/** Takes Base64 from a file, and bytes from a change that is checked before it is written. */
const readBytes: Reader<SavedRecord['value'] & object> = (json, field) => {
  const bytes = typeof json === 'string' ? new Uint8Array(Buffer.from(json, 'base64')) : json;
  if (!ArrayBuffer.isView(bytes) || bytes.byteLength > VALUE_MAX) throw new Malformed(field);
  return bytes as Uint8Array;
};

const VOTER_LIST: Table<VoterList> = {
  epoch: readU48,
  term: readTerm,
  version: readU32,
  voters: listOf(readName, VOTERS_MAX),
};

const readStamp = tableOf<Stamp>({ generation: readU48, count: readU48 });

/** The fields that release 0.3 does not know, and may drop. */
const EXTRAS: Table<
  Pick<
    StateFields,
    | 'stamps'
    | 'isRestored'
    | 'lostUpTo'
    | 'isDoubtOpen'
    | 'disklessGeneration'
    | 'givenVoters'
    | 'isTentative'
    | 'isRemoved'
  >
> = {
  stamps: optional(
    tableOf<StampState>({
      last: readStamp,
      peers: listOf(
        tableOf<PeerStamps>({
          voter: readName,
          told: readStamp,
          seen: readStamp,
          isBypassed: readBoolean,
        }),
        2 * VOTERS_MAX,
      ),
    }),
  ),
  isRestored: optional(readBoolean),
  lostUpTo: optional(readTerm),
  isDoubtOpen: optional(readBoolean),
  disklessGeneration: optional(readU48),
  givenVoters: optional(readLine),
  isTentative: optional(readBoolean),
  isRemoved: optional(readBoolean),
};

const FIELDS: Table<StateFields> = {
  ...EXTRAS,
  founding: readLine,
  configuration: tableOf<Configuration>({
    ...VOTER_LIST,
    cluster: readU32,
    before: orNull(tableOf(VOTER_LIST)),
  }),
  isAdopted: readBoolean,
  highest: readTerm,
  leaseUs: readLeaseUs,
  generation: readU48,
  starts: listOf(
    tableOf<StateFields['starts'][number]>({ voter: readName, generation: readU48 }),
    VOTERS_MAX,
  ),
  mayBeLostUpTo: optional(readTerm),
  hasEvicted: optional(readBoolean),
  isOutsider: optional(readBoolean),
  isUnused: optional(readBoolean),
};

const RECORD: Table<SavedRecord> = {
  term: readTerm,
  version: readU48,
  value: orNull(readBytes),
  mayBeLost: optional(readBoolean),
};

const SHUTDOWN: Table<Omit<ShutdownState, 'holds'>> = {
  boot: readU32,
  generation: readU48,
  highest: optional(readTerm),
};

const HOLD: Table<Hold> = {
  name: readName,
  term: readTerm,
  instance: tableOf<Hold['instance']>({ name: readName, boot: readU32 }),
};

export const readFields = tableOf(FIELDS);
export const readShutdownFields = tableOf(SHUTDOWN);
export const readHolds = listOf(tableOf(HOLD), Infinity);
const readRecord = orNull(tableOf(RECORD));

export const readRecordEntry: Reader<RecordEntry> = (json, field) => {
  const [name, record] = readList(json, 2, field);
  return [readName(name, field), readRecord(record, field)];
};

/** Splits fields into those that release 0.3 reads, and the rest. Neither part is ever empty. */
export function encodeFields(all: Partial<StateFields>): { fields?: Part; extras?: Part } {
  const parts: { fields?: Record<string, unknown>; extras?: Record<string, unknown> } = {};
  for (const [key, value] of Object.entries(withStoredKeys(all)))
    (parts[Object.hasOwn(EXTRAS, key) ? 'extras' : 'fields'] ??= {})[key] = value;
  return parts;
}

/** Leaves out what a later release has added there, because any release may drop it. */
export const knownExtras = (extras: Part): Part =>
  Object.fromEntries(Object.entries(extras).filter(([key]) => Object.hasOwn(EXTRAS, key)));

/** @throws {Malformed} If the entry could not be read again. */
export function checkRecordEntry([name, record]: RecordEntry): void {
  readRecordEntry([name, record && withStoredKeys(record)], 'records');
}

/** Encodes the values in Base64, because JSON has no bytes. */
type EncodedRecord = readonly [name: string, record: { readonly value: string | null } | null];

/** The weight of a record, in short records. It keeps a line of the journal below 1 MiB. */
export const countOfRecord = ([, record]: EncodedRecord): number =>
  1 + Math.floor((record?.value?.length ?? 0) / 512);

export function* encodeRecords(entries: Iterable<RecordEntry>): Generator<EncodedRecord> {
  for (const [name, record] of entries) {
    if (record === null) yield [name, null];
    else {
      const value = record.value && Buffer.from(record.value).toString('base64');
      yield [name, { ...withStoredKeys(record), value }];
    }
  }
}
