import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, totalmem, type } from 'node:os';
import { dirname, join } from 'node:path';
import { type Table, markdownOf } from './table.ts';

/** The repository's root, also for the programs in bench/build. */
export const ROOT = join(import.meta.dirname, '../..');

export const RESULTS = join(ROOT, 'bench', 'results');

/** The environment variable in which the entry tells a suite how it was called. */
export const RUN_VARIABLE = 'BENCH_RUN';

export interface Run {
  readonly suite: string;
  readonly args: readonly string[];
  readonly isSaved: boolean;
}

/** A file in bench/results: all tables of one run. */
export interface Result {
  readonly command: string;
  /** The last commit that changed the product, with `+` if there were uncommitted changes. */
  readonly commit: string;
  readonly hardware: string;
  /** The share of all cores that was in use during the run, by any process. */
  readonly busyPercent: number;
  readonly versions: Readonly<Record<string, string>>;
  readonly tables: readonly Table[];
}

export interface ReportOptions {
  /** The versions of other systems. Those of Bellwether and Node.js are added. */
  readonly versions?: Readonly<Record<string, string>>;
  /** A suite that runs in parts has a folder, with a file for each. The page leaves those out. */
  readonly part?: string;
}

const timesAtStart = cpuTimes();
const run = JSON.parse(process.env[RUN_VARIABLE] ?? 'null') as Run | null;

export const isSaved = (): boolean => run?.isSaved === true;

/** Prints the tables of a suite. With `--save`, also writes them to bench/results. */
export function report(tables: readonly Table[], { versions, part }: ReportOptions = {}): void {
  for (const table of tables) console.log(`\n## ${table.title}\n\n${markdownOf(table)}`);
  if (!run?.isSaved) return;
  const { all, idle } = cpuTimes();
  const memoryGib = Math.round(totalmem() / 2 ** 30);
  const result: Result = {
    command: ['npm run bench --', run.suite, ...run.args].join(' '),
    commit: productCommit(),
    hardware: `${availableParallelism()} cores of ${cpus()[0]?.model}, ${memoryGib} GiB, ${type()}`,
    busyPercent: Math.round(100 - (100 * (idle - timesAtStart.idle)) / (all - timesAtStart.all)),
    versions: { Bellwether: versionOf('.'), 'Node.js': process.versions.node, ...versions },
    tables,
  };
  const file = `${join(RESULTS, run.suite, part ?? '')}.json`;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${JSON.stringify(result, withoutNoise, 2)}\n`);
}

/** The version of the npm package in this folder, which is relative to the repository's root. */
export function versionOf(folder: string): string {
  const text = readFileSync(join(ROOT, folder, 'package.json'), 'utf8');
  return (JSON.parse(text) as { version: string }).version;
}

function withoutNoise(key: string, value: unknown): unknown {
  if (typeof value !== 'number') return value;
  if (!Number.isFinite(value)) throw new Error(`the result has ${value} as a "${key}"`);
  return Number(value.toFixed(4));
}

function cpuTimes(): { readonly all: number; readonly idle: number } {
  let [all, idle] = [0, 0];
  for (const { times } of cpus()) {
    all += times.user + times.nice + times.sys + times.irq + times.idle;
    idle += times.idle;
  }
  return { all, idle };
}

function productCommit(): string {
  const git = (...args: string[]): string =>
    execFileSync('git', [...args, '--', 'src', 'cli', 'sim'], { cwd: ROOT, encoding: 'utf8' });
  return git('log', '-1', '--format=%h').trim() + (git('status', '--porcelain') === '' ? '' : '+');
}
