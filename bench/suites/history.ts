import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import type { History } from '../../src/index.ts';
import { chosen } from '../support/arguments.ts';
import { NodeProcess } from '../support/node-process.ts';
import { cpuMs } from '../support/process-figures.ts';
import { unpackRelease } from '../support/release.ts';
import { ROOT, report } from '../support/results.ts';
import { temporaryFolder, writeKeyFile } from '../support/scratch.ts';
import { median, sum, summary } from '../support/statistics.ts';
import type { Row, Table } from '../support/table.ts';
import type { Orders } from './history/member.ts';

/**
 * The history's cost beside release 0.5, which has none, and the speed of its answers.
 *
 * `[cost] [answer]`
 */
const PROGRAM = fileURLToPath(new URL('history/member.js', import.meta.url));
const OURS = join(ROOT, 'dist/index.js');
const VOTERS = ['n1', 'n2', 'n3'];
/** Two processes with the same code differ by several per cent, so each round has new ones. */
const ROUNDS = 4;
const TURNS = 20;
const TURN_MS = 150;
const SCHEDULES = 200;
const MEMBERS = 16;
const QUESTIONS = 7;

type Member = NodeProcess<Orders>;
type Cluster = readonly Member[];

const onAll = <T>(members: Cluster, ask: (member: Member) => Promise<T>): Promise<T[]> =>
  Promise.all(members.map(ask));

async function startCluster(library: string, size: number): Promise<Cluster> {
  const stateDir = temporaryFolder();
  const shared = { voters: VOTERS, bind: '127.0.0.1:0', stateDir, keyFile: writeKeyFile(stateDir) };
  const members: Member[] = [];
  for (let i = 1; i <= size; i += 1) {
    const seeds = await onAll(members.slice(0, 1), (first) => first.ask('address'));
    const options = { ...shared, name: `n${i}`, seeds };
    members.push(new NodeProcess(options.name, options, ['--expose-gc'], [PROGRAM, library]));
    await members.at(-1)!.ask('address');
  }
  await onAll(members, (member) => member.ask('ready', size));
  await onAll(members, (member) => member.ask('lead'));
  return members;
}

/** @returns The CPU time of the whole cluster, and its runs. */
async function watch(cluster: Cluster, forMs: number): Promise<{ usedMs: number; runs: number }> {
  const used = (): number => sum(cluster.map(({ child }) => cpuMs(child.pid!)));
  const ran = async (): Promise<number> => sum(await onAll(cluster, (one) => one.ask('runs')));
  const [runs, usedMs] = [await ran(), used()];
  await sleep(forMs);
  return { usedMs: used() - usedMs, runs: (await ran()) - runs };
}

async function inTurns(sides: readonly Cluster[], order: 'locks' | 'saves'): Promise<number[]> {
  const rates = sides.map((): number[] => []);
  for (const [first] of sides) await first!.ask(order, 2_000); // warms up
  for (let turn = 0; turn < TURNS; turn += 1)
    for (const [i, [first]] of sides.entries()) rates[i]!.push(await first!.ask(order, TURN_MS));
  return rates.map(median);
}

/** @returns For each row, the figures of both libraries. */
async function round(libraries: readonly string[]): Promise<number[][]> {
  const sides = await Promise.all(libraries.map((library) => startCluster(library, VOTERS.length)));
  await sleep(12_000); // V8 collects the garbage of the start after about 8 s
  const idle = await Promise.all(sides.map((side) => watch(side, 20_000)));
  const rates = [await inTurns(sides, 'locks'), await inTurns(sides, 'saves')];
  await onAll(sides.flat(), (member) => member.ask('schedule', SCHEDULES, '* * * * * *'));
  await sleep(9_000 - (Date.now() % 1_000) + 900); // until the runs of a second are over
  const busy = await Promise.all(sides.map((side) => watch(side, 15_000)));
  await onAll(sides.flat(), (member) => member.stop());
  return [
    ...rates,
    busy.map(({ runs }) => runs / 15),
    busy.map(({ usedMs, runs }) => (1_000 * usedMs) / runs),
    idle.map(({ usedMs }) => usedMs / 200 / VOTERS.length),
  ];
}

async function cost(): Promise<Table> {
  const libraries = [OURS, unpackRelease('0.5')];
  const rounds: number[][][] = [];
  for (let i = 0; i < ROUNDS; i += 2) {
    rounds.push(await round(libraries));
    rounds.push((await round(libraries.toReversed())).map((pair) => pair.toReversed()));
  }
  const units = {
    '`withLock`, 1 at a time': '/s',
    '`save`, 1 at a time': '/s',
    Runs: '/s',
    'CPU of all nodes for each run': 'µs',
    'Idle CPU of each node': '%',
  };
  const rows = Object.entries(units).map(([label, unit], row): Row => {
    const pairs = rounds.map((figures) => figures[row]!);
    const sides = [0, 1].map((side) => ({ value: median(pairs.map((one) => one[side]!)), unit }));
    const ratios = pairs.map(([ours, theirs]) => ours! / theirs!);
    const range = [Math.min, Math.max].map((end) => end(...ratios).toFixed(2)).join(' to ');
    return { label, cells: [...sides, { value: median(ratios) }, range] };
  });
  return {
    title: 'The cost of the history',
    method:
      'Three voters of each release run side by side on loopback, with state directories and a ' +
      `key. Locks and saves take ${TURNS} turns. Then each node has ${SCHEDULES} schedules that ` +
      `are due each second. Figures are medians of ${ROUNDS} rounds with new processes.`,
    columns: ['With', 'Without (0.5)', 'Ratio', 'In single rounds'],
    rows,
  };
}

async function answer(): Promise<Table> {
  const members = await startCluster(OURS, MEMBERS);
  const socket = join(temporaryFolder(), 'admin.sock');
  await members[0]!.ask('serve', socket);
  const heaps: number[] = [];
  for (const member of members.toReversed()) heaps.push(await member.ask('fill'));
  await sleep(12_000);
  const rows: Row[] = [];
  for (const words of [[], ['tenant-7'], ['--since', '12h']]) {
    const command = [join(ROOT, 'dist/cli/main.js'), 'history', '--json', '--socket', socket];
    const [times, blocks]: [number[], number[]] = [[], []];
    let count = 0;
    for (let i = 0; i < QUESTIONS; i += 1) {
      await onAll(members, (member) => member.ask('watchLoop'));
      const fromMs = performance.now();
      const { stdout } = await promisify(execFile)(process.execPath, [...command, ...words]);
      times.push(performance.now() - fromMs);
      blocks.push(Math.max(...(await onAll(members, (member) => member.ask('longestBlockMs')))));
      const { entries, missing } = JSON.parse(stdout) as History;
      if (missing.length > 0) throw new Error(`no answer from ${missing.join()}`);
      count = entries.length;
      await sleep(1_000);
    }
    const cells = [{ value: count }, summary(times, 'ms'), summary(blocks, 'ms')];
    rows.push({ label: `\`${['history', ...words].join(' ')}\``, cells });
  }
  await onAll(members, (member) => member.stop());
  return {
    title: 'Asking for the history',
    method:
      `${MEMBERS} members on loopback have full histories, which take up to ` +
      `${(Math.max(...heaps) / 1e6).toFixed(2)} MB of heap each. Each command runs ${QUESTIONS} ` +
      "times. A block is the most CPU time that any member's event loop used between two ticks of " +
      'a timer of 2 ms.',
    columns: ['Entries', 'The whole command', 'Longest block'],
    rows,
  };
}

const { positionals } = parseArgs({ allowPositionals: true });
const tables: Table[] = [];
for (const part of chosen('The list of parts', positionals.join() || undefined, { cost, answer }))
  tables.push(await part());
report(tables);
