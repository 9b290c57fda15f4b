import { constants, open } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { messageOf } from '../../../src/common/call-safely.ts';
import { firstOf } from '../../../src/common/text/words.ts';
import { UsageError } from '../../common/output.ts';
import { findSendmail } from '../runs/mail.ts';
import { lookUpUser } from '../runs/users.ts';
import { type Crontab, type Dialect, type Job, type Problem, readCrontab } from './read.ts';

export const FILE_BYTES_MAX = 1_048_576;

export interface Source extends Dialect {
  readonly path: string;
  /** False for `--list`, which skips the checks that concern only this machine. */
  readonly isToRun: boolean;
}

/** Why a file cannot be used. */
export class BadCrontab extends UsageError {
  /** The description that other machines see. Unlike the problems, it never quotes a command. */
  readonly summary: string;

  constructor(problems: readonly string[], summary: string) {
    super(problems);
    this.summary = summary;
  }
}

/** @throws BadCrontab */
export async function readText({ path, isSystem, isToRun }: Source): Promise<string> {
  const refusal = (why: string): BadCrontab =>
    new BadCrontab([`the crontab ${path} ${why}`], `its file ${why}`);
  try {
    // Without this flag, a named pipe would keep a thread waiting for its writer.
    await using file = await open(path, constants.O_RDONLY | (isToRun ? constants.O_NONBLOCK : 0));
    const stats = await file.stat();
    if (isToRun && !stats.isFile()) throw refusal('is no regular file');
    if (isToRun && isSystem && (stats.uid !== 0 || (stats.mode & 0o022) !== 0))
      throw refusal('must belong to root, and nobody else may write to it');
    const bytes = await buffer(file.createReadStream({ end: FILE_BYTES_MAX, autoClose: false }));
    if (bytes.length > FILE_BYTES_MAX) throw refusal('is larger than 1 MiB');
    if (bytes.includes(0)) throw refusal('is not UTF-8; save it as that');
    return new TextDecoder().decode(bytes);
  } catch (error) {
    throw error instanceof BadCrontab ? error : refusal(`cannot be read: ${messageOf(error)}`);
  }
}

/** @throws BadCrontab that lists every bad line. */
export async function crontabOf(text: string, source: Source): Promise<Crontab> {
  const crontab = await readCrontab(text, source, Date.now());
  const ofMachine = source.isToRun ? await machineProblems(crontab.jobs) : [];
  const problems = [...crontab.problems, ...ofMachine].sort((a, b) => a.number - b.number);
  if (problems.length === 0) return crontab;
  const numbers = [...new Set(problems.map(({ number }) => String(number)))];
  throw new BadCrontab(
    problems.map(({ number, message }) => `${source.path}, line ${number}: ${message}`),
    `its file has a mistake in line ${firstOf(numbers, 5)}`,
  );
}

/**
 * Checks that this machine has the users and the sendmail that the jobs need. Otherwise a missing
 * one would show only after a failover.
 */
async function machineProblems(jobs: readonly Job[]): Promise<Problem[]> {
  const problems: Problem[] = [];
  const mailed = jobs.find(({ variables }) => variables['MAILTO']);
  if (mailed !== undefined && findSendmail() === null)
    problems.push({
      number: mailed.number,
      message:
        'MAILTO is set, but there is no sendmail in PATH or /usr/sbin; install one, or remove MAILTO',
    });
  for (const [user, all] of Map.groupBy(jobs, (job) => job.user))
    if (user !== null && (await lookUpUser(user)) === null)
      for (const { number } of all)
        problems.push({ number, message: `this machine has no user ${user}` });
  return problems;
}
