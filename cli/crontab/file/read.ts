import { setImmediate as nextTurn } from 'node:timers/promises';
import { VOTERS } from '../../../src/election/reconfiguration/configuration.ts';
import { byName } from '../../../src/common/text/words.ts';
import { NAME_RULE, isName } from '../../../src/common/wire/read-fields.ts';
import { JOBS_MAX, type TableLine } from '../cluster/table.ts';
import { checkMailSetting } from '../runs/mail.ts';
import { digestOf, nameFrom, withDigestOf } from './names.ts';
import {
  BadLine,
  type JobText,
  evenlySpaced,
  isDisabledJob,
  jobIn,
  nameIn,
  settingIn,
} from './syntax.ts';
import { checkZone, cronOf, firstDueMs } from './times.ts';

export const VARIABLES_MAX = 1_000;
/**
 * Linux allows twice this size for one argument or variable. The margin is for the text that
 * `shellCommand` adds.
 */
export const LINE_BYTES_MAX = 65_536;
/** Reading an expression takes up to a millisecond, and the node may share this thread. */
const LINES_PER_TURN = 20;

export interface Job extends TableLine, Omit<JobText, 'time'> {
  /** The job's line number in the file, counted from 1. */
  readonly number: number;
  /** The variables that the file has set above it. */
  readonly variables: Readonly<Record<string, string>>;
  /** The first due time after the file was read; null if it is never due. */
  readonly firstDueMs: number | null;
}

export interface Problem {
  readonly number: number;
  readonly message: string;
}

export interface Crontab {
  readonly jobs: readonly Job[];
  /** The same for files that differ only in comments, spacing and the order of their lines. */
  readonly digest: string;
  /** The crontab can be used only if there are none. */
  readonly problems: readonly Problem[];
}

export interface Dialect {
  readonly election: string;
  /** Whether lines have a column for the user. */
  readonly isSystem: boolean;
  /** The zone without `CRON_TZ`; null if it has no name. */
  readonly zone: string | null;
}

/** Reads the text of a crontab, and finds all of its mistakes. */
export async function readCrontab(text: string, dialect: Dialect, nowMs: number): Promise<Crontab> {
  const reader = new Reader(dialect, nowMs);
  const problems: Problem[] = [];
  let [number, read] = [0, 0];
  for (const line of text.split(/\r*\n|\r/).map((one) => one.trim())) {
    number += 1;
    if (line === '') continue;
    try {
      reader.read(line, number);
    } catch (error) {
      if (!(error instanceof BadLine)) throw error;
      problems.push({ number, message: error.message });
    }
    if (line.startsWith('#')) continue;
    const isTooLong = reader.jobs.length + problems.length > JOBS_MAX;
    if (isTooLong) problems.push({ number, message: `a crontab has at most ${JOBS_MAX} jobs` });
    if (isTooLong) break;
    if ((read += 1) % LINES_PER_TURN === 0) await nextTurn();
  }
  const jobs = nameRepeated(reader.jobs);
  const digest = digestOf(jobs.map(({ name, form }) => `${name} ${form}`).sort());
  return { jobs, digest, problems };
}

/**
 * Reads a crontab line by line, and keeps the variables and the name that apply to the next job.
 */
class Reader {
  readonly jobs: Job[] = [];
  readonly #dialect: Dialect;
  readonly #nowMs: number;
  readonly #variables = new Map<string, string>();
  /** A copy of the variables, which all jobs share until the next assignment. */
  #snapshot: { readonly variables: Job['variables']; readonly digest: string } | null = null;
  #nextName: string | null = null;
  /** The line of the job to which each `# name:` belongs. */
  readonly #named = new Map<string, number>();

  constructor(dialect: Dialect, nowMs: number) {
    this.#dialect = dialect;
    this.#nowMs = nowMs;
  }

  /** @throws BadLine */
  read(line: string, number: number): void {
    if (line.startsWith('#')) return this.#comment(line);
    if (/[\0\ufffd]/.test(line)) throw new BadLine('this is not UTF-8; save the file as that');
    if (Buffer.byteLength(line) > LINE_BYTES_MAX)
      throw new BadLine(`a line has at most ${LINE_BYTES_MAX} bytes`);
    const setting = settingIn(line);
    if (setting === null) this.#job(line, number);
    else this.#set(...setting);
  }

  #comment(line: string): void {
    const name = nameIn(line);
    if (name !== null || isDisabledJob(line)) this.#nextName = null;
    if (name === null) return;
    if (!isName(name)) throw new BadLine(`a name ${NAME_RULE}`);
    if (name === this.#dialect.election || name === VOTERS || /^[~-]/.test(name))
      throw new BadLine(`a line cannot have the name ${name}; choose another`);
    this.#nextName = name;
  }

  #set(name: string, value: string): void {
    if (name === 'CRON_TZ' && value !== '') checkZone(value);
    checkMailSetting(name, value);
    if (this.#variables.size >= VARIABLES_MAX && !this.#variables.has(name))
      throw new BadLine(`a crontab has at most ${VARIABLES_MAX} variables`);
    this.#variables.set(name, value);
    this.#snapshot = null;
  }

  #job(line: string, number: number): void {
    const { election, isSystem, zone } = this.#dialect;
    const given = this.#nextName;
    this.#nextName = null;
    const { time, ...text } = jobIn(line, isSystem);
    const plain = evenlySpaced(text.command);
    const identity = [text.user, plain, text.input];
    const name = given ?? nameFrom(plain, identity, election);
    const cron = cronOf(time, name);
    const timeZone = this.#variables.get('CRON_TZ') || zone;
    if (timeZone === null)
      throw new BadLine("this machine's time zone has no name; set CRON_TZ above this line");
    const dueMs = firstDueMs(cron, timeZone, this.#nowMs);
    if (given !== null && this.#named.getOrInsert(given, number) !== number)
      throw new BadLine(`line ${this.#named.get(given)} already has the name ${given}`);
    const { variables, digest } = (this.#snapshot ??= {
      variables: Object.fromEntries(this.#variables),
      digest: digestOf([...this.#variables].sort(([a], [b]) => (a < b ? -1 : 1))),
    });
    const form = digestOf([cron, timeZone, identity, text.mailsOnlyFailures, digest]);
    this.jobs.push({ ...text, name, number, cron, timeZone, form, variables, firstDueMs: dueMs });
  }
}

/**
 * Gives distinct names to lines that have the same command. The names depend on the times and not
 * on the order, or a line that moves could inherit the record and the pause of another. Lines that
 * also have the same time are numbered.
 */
function nameRepeated(jobs: readonly Job[]): Job[] {
  const namesakes = Map.groupBy(jobs, ({ name }) => name);
  const counts = new Map<string, number>();
  return jobs
    .toSorted((a, b) => byName(a.form, b.form))
    .map((job) => {
      if (namesakes.get(job.name)!.length === 1) return job;
      const name = withDigestOf(job.name, [job.name, job.cron, job.timeZone]);
      const count = (counts.get(name) ?? 0) + 1;
      counts.set(name, count);
      return { ...job, name: count === 1 ? name : `${name}-${count}` };
    })
    .sort((a, b) => a.number - b.number);
}
