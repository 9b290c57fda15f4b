import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { BellwetherError } from '../../common/errors.ts';
import {
  readBoolean,
  readLine,
  readList,
  readName,
  readU32,
  readWhole,
} from '../../common/read-fields.ts';
import type { Logger } from '../../common/logger.ts';
import type { PersistentState, ShutdownState } from '../../election/settings.ts';
import {
  type Configuration,
  type VoterList,
  VOTERS_MAX,
} from '../../election/reconfiguration/configuration.ts';
import { LEASE_MAX_MS, RECORD_MAX, type SavedRecord, TERM_END } from '../../election/messages.ts';

const VERSION = 2;

/**
 * Stores a voter's state in its state directory: the voters in force, the saved records, and a
 * limit above which this voter has recorded no term. When the node closes in good order, it also
 * writes down its grants (restart.R5).
 *
 * Each write creates a new file, syncs it, renames it and syncs the directory. So after a power
 * failure, the file holds either the former state or the new one. Writes are synchronous on
 * purpose: a voter must not confirm anything that depends on this state before it is on the disk
 * (restart.R4).
 */
export class VoterStateFile {
  /**
   * Other users who can access the state directory, and how to prevent it; null if there are none.
   */
  readonly exposure: Exposure | null;
  /** Files in the directory with the states of other nodes, or of this one in another cluster. */
  readonly othersFiles: readonly string[];
  readonly #dir: string;
  readonly #file: string;
  readonly #shutdown: string;
  readonly #logger: Logger;
  /** The content of the file when this process last read or wrote it. */
  #content: string | undefined = undefined;
  #isReplaced = false;
  /** Files whose last write has failed. A voter tries again several times per second. */
  readonly #failing = new Set<string>();

  constructor(stateDir: string, cluster: string, name: string, logger: Logger) {
    const stem = `${encodeURIComponent(cluster)}.${encodeURIComponent(name)}`;
    try {
      this.exposure = prepareDirectory(stateDir);
      this.othersFiles = readdirSync(stateDir).filter(
        (file) => file.endsWith('.voter.json') && file !== `${stem}.voter.json`,
      );
    } catch (error) {
      throw new BellwetherError(
        'ERR_STATE',
        `the state directory ${stateDir} cannot be used: ${String(error)}`,
        { file: stateDir },
      );
    }
    this.#dir = stateDir;
    this.#file = join(stateDir, `${stem}.voter.json`);
    this.#shutdown = join(stateDir, `${stem}.shutdown.json`);
    this.#logger = logger;
  }

  /**
   * @returns Null if nothing was stored yet.
   * @throws BellwetherError `ERR_STATE` if the file cannot be read. If the voter went on without
   * it, there could be two leaders.
   */
  read(): PersistentState | null {
    const text = this.#load(this.#file);
    if (text === undefined) return null;
    this.#content = text;
    const json = parsed(text);
    try {
      return stateOf(json);
    } catch (error) {
      if (Object(json).version < VERSION)
        throw new BellwetherError(
          'ERR_STATE',
          `${this.#file} was written by an earlier version of Bellwether, whose elections worked differently. Stop all nodes of the cluster, empty their state directories, and start them again`,
          { file: this.#file },
        );
      throw new BellwetherError(
        'ERR_STATE',
        `${this.#file} does not hold the state of a voter: ${String(error)}. Without this file, the voter does not know what it has promised, nor who votes. On another machine, take its vote away with 'bellwether voters remove'. Then start this node with an empty directory. Do not use an older copy of the file: two nodes could then lead at once`,
        { file: this.#file },
      );
    }
  }

  /**
   * Writes the state, except in two cases. If it could not be read again, the voter could never
   * start any more. And if another process of this voter has written to the file since, the state of
   * this process is out of date (restart.R6).
   *
   * @returns False if the state was not written.
   */
  write(state: PersistentState): boolean {
    const content = { version: VERSION, ...state, records: encodeRecords(state.records) };
    try {
      stateOf(content);
    } catch (error) {
      this.#logger.error(
        { file: this.#file, error: String(error) },
        'the state of this voter was not written, because it is invalid',
      );
      return false;
    }
    if (this.isReplaced) return false;
    const text = textOf(content);
    const isStored = this.#store(this.#file, text);
    if (isStored || this.#present === text) this.#content = text; // an error may come after all else
    return isStored;
  }

  /**
   * Whether another process of this voter has written to the file since this one has read it. What
   * this process knows is then out of date, until it is started again.
   */
  get isReplaced(): boolean {
    return (this.#isReplaced ||= this.#wasWrittenByAnother());
  }

  #wasWrittenByAnother(): boolean {
    const text = this.#present;
    if (text === undefined || text === this.#content) return false;
    this.#logger.error(
      { file: this.#file },
      `another process with this node's name has written to ${this.#file}, so this one does not vote until it is restarted; stop one of the two, or give it another name`,
    );
    return true;
  }

  /** The present content of the file; undefined if there is none, or if the disk fails. */
  get #present(): string | undefined {
    try {
      return this.#load(this.#file);
    } catch {
      return undefined;
    }
  }

  /**
   * Returns the state that the last process of this voter left when it closed. The file is deleted
   * from the disk before this returns, so that it cannot be used twice.
   */
  takeShutdown(): ShutdownState | null {
    const text = this.#load(this.#shutdown);
    if (text === undefined) return null;
    const json = parsed(text);
    try {
      rmSync(this.#shutdown);
      this.#syncDir();
      return shutdownOf(json);
    } catch (error) {
      this.#logger.warn(
        { file: this.#shutdown, error: String(error) },
        `${this.#shutdown} cannot be used, so this voter waits for the length of a lease before it votes`,
      );
      return null;
    }
  }

  writeShutdown(state: ShutdownState): boolean {
    return this.#store(this.#shutdown, textOf({ version: VERSION, ...state }));
  }

  /** The content of a file; undefined if there is none. */
  #load(file: string): string | undefined {
    try {
      return readFileSync(file, 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw new BellwetherError('ERR_STATE', `${file} cannot be read: ${String(error)}`, { file });
    }
  }

  #store(file: string, text: string): boolean {
    try {
      const fd = openSync(`${file}.new`, 'w', 0o600);
      try {
        // Unlike this, `writeSync` may write only a part without an error.
        writeFileSync(fd, text);
        fsyncSync(fd);
      } finally {
        closeSync(fd);
      }
      renameSync(`${file}.new`, file);
      this.#syncDir();
      this.#failing.delete(file);
      return true;
    } catch (error) {
      if (!this.#failing.has(file))
        this.#logger.error({ file, error: String(error) }, `${file} cannot be written`);
      this.#failing.add(file);
      return false;
    }
  }

  #syncDir(): void {
    if (process.platform === 'win32') return; // Windows cannot sync a directory
    const fd = openSync(this.#dir, 'r');
    try {
      fsyncSync(fd);
    } finally {
      closeSync(fd);
    }
  }
}

export interface Exposure {
  readonly directory: string;
  /** The octal number for `chmod`, such as `755`. */
  readonly mode: string;
  readonly advice: string;
}

const OUR_FILE = /\.(?:voter|shutdown|peers)\.json(?:\.new)?$/;

/**
 * Creates the directory so that only its owner can access it. An existing directory is not changed,
 * because other programs may use it, too.
 *
 * @returns Which other users can access an existing directory; null if there are none.
 */
function prepareDirectory(stateDir: string): Exposure | null {
  const directory = resolve(stateDir);
  makeDirectory(directory, 0o700);
  const { mode } = statSync(directory);
  if (process.platform === 'win32' || (mode & 0o077) === 0) return null;
  const isShared = readdirSync(directory).some((file) => !OUR_FILE.test(file));
  const advice = isShared
    ? 'give this node a directory of its own, as other programs use this one'
    : `chmod 700 '${directory}'`;
  return { directory, mode: (mode & 0o7777).toString(8), advice };
}

/**
 * Creates a directory and its parents, level by level. `mkdir` with `recursive` never returns if no
 * directory can be created there, such as in /proc.
 */
function makeDirectory(directory: string, mode: number): void {
  if (existsSync(directory)) return;
  makeDirectory(dirname(directory), 0o777);
  try {
    mkdirSync(directory, { mode });
  } catch (error) {
    // Another process was first.
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
}

const textOf = (content: object): string => `${JSON.stringify(content)}\n`;

/** The text itself if it is not JSON. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

function fieldsOf(json: unknown): Record<string, unknown> {
  const { version } = Object(json) as { readonly version?: unknown };
  if (typeof version !== 'number') throw new Error('the file is damaged');
  if (version !== VERSION) throw new Error('another version of Bellwether has written it');
  return json as Record<string, unknown>;
}

const readTerm = (value: unknown): number => readWhole(value, TERM_END, 'term');

function stateOf(json: unknown): PersistentState {
  const { founding, configuration, isAdopted, highest, leaseUs, generation, starts, records } =
    fieldsOf(json);
  return {
    founding: readLine(founding, 'founding'),
    configuration: configurationOf(configuration as Record<string, unknown>),
    isAdopted: readBoolean(isAdopted, 'isAdopted'),
    highest: readTerm(highest),
    leaseUs: readWhole(leaseUs, LEASE_MAX_MS * 1_000 + 1, 'leaseUs'),
    generation: readWhole(generation, 2 ** 48, 'generation'),
    starts: readList(starts, VOTERS_MAX, 'starts').map((start) => {
      const { voter, generation: latest } = start as Record<string, unknown>;
      return {
        voter: readName(voter, 'voter'),
        generation: readWhole(latest, 2 ** 48, 'generation'),
      };
    }),
    records: Object.fromEntries(
      Object.entries(records as Record<string, unknown>).map(([name, record]) => [
        readName(name, 'records'),
        recordOf(record as Record<string, unknown>),
      ]),
    ),
  };
}

function configurationOf(fields: Record<string, unknown>): Configuration {
  const { cluster, before } = fields;
  return {
    ...listOf(fields),
    cluster: readU32(cluster, 'cluster'),
    before: before === null ? null : listOf(before as Record<string, unknown>),
  };
}

const listOf = ({ epoch, term, version, voters }: Record<string, unknown>): VoterList => ({
  epoch: readWhole(epoch, 2 ** 48, 'epoch'),
  term: readTerm(term),
  version: readU32(version, 'version'),
  voters: readList(voters, VOTERS_MAX, 'voters').map((name) => readName(name, 'voters')),
});

/** Encodes the values in Base64, because JSON has no bytes. */
const encodeRecords = (records: PersistentState['records']): object =>
  Object.fromEntries(
    Object.entries(records).map(([name, { value, ...number }]) => [
      name,
      { ...number, value: value === null ? null : Buffer.from(value).toString('base64') },
    ]),
  );

function recordOf({ term, version, value }: Record<string, unknown>): SavedRecord {
  if (value !== null && typeof value !== 'string') throw new Error('a record is not a text');
  const bytes = value === null ? null : new Uint8Array(Buffer.from(value, 'base64'));
  if (bytes !== null && bytes.length > RECORD_MAX) throw new Error('a record is too long');
  return { term: readTerm(term), version: readU32(version, 'version'), value: bytes };
}

function shutdownOf(json: unknown): ShutdownState {
  const { boot, generation, holds } = fieldsOf(json);
  return {
    boot: readU32(boot, 'boot'),
    generation: readWhole(generation, 2 ** 48, 'generation'),
    holds: readList(holds, Number.MAX_SAFE_INTEGER, 'holds').map((hold) => {
      const { name, term, instance } = hold as Record<string, unknown>;
      const { name: holder, boot: holderBoot } = instance as Record<string, unknown>;
      return {
        name: readName(name, 'name'),
        term: readTerm(term),
        instance: { name: readName(holder, 'holder'), boot: readU32(holderBoot, 'boot') },
      };
    }),
  };
}
