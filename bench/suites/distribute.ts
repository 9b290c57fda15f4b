import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { monoMs } from '../../cli/common/output.ts';
import { freePorts } from '../../cli/demo/demo-processes.ts';
import { program } from '../support/program.ts';
import type { Figures, Question, Span, Start } from './distribute/sharing-node.ts';
import { sleep } from '../support/agents.ts';
import { unpackRelease } from '../support/release.ts';
import { ROOT, report } from '../support/results.ts';
import { writeKeyFile } from '../support/scratch.ts';
import { sum } from '../support/statistics.ts';
import { type Cell, type Figure, type Table, formatNumber } from '../support/table.ts';

/**
 * `distribute` with many items, through a kill and a join.
 *
 * Shares items among five processes, kills one that votes, and adds another.
 * `npm run bench -- distribute [ITEMS...] [--profile DIR]`.
 */
const PROGRAM = program(import.meta.resolve('./distribute/sharing-node.ts'));
const LIBRARY = join(ROOT, 'dist/index.js');
const VOTERS = ['n1', 'n2', 'n3'];
const IDLE_MS = 10_000;
/** Gossip about the last change of a share has ended after this time. */
const QUIET_MS = 4_000;
const TIMEOUT_MS = 120_000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { profile: { type: 'string' } },
});
const time = (value: number): Figure => ({ value, unit: 'ms' });

async function ask<T = Figures>(child: ChildProcess, question: Question): Promise<T> {
  child.send(question);
  return ((await once(child, 'message')) as [T])[0];
}

/** Nodes on loopback with the default timings. The voters have state directories. */
class Nodes {
  readonly children = new Map<string, ChildProcess>();
  readonly #library: string;
  readonly #items: number;
  readonly #seeds: readonly string[];
  readonly #folder = mkdtempSync(join(tmpdir(), 'bench-distribute-'));
  readonly #keyFile = writeKeyFile(this.#folder);

  /** @param items 0: the nodes lead one election instead. */
  constructor(library: string, items: number, ports: readonly number[]) {
    this.#library = library;
    this.#items = items;
    this.#seeds = ports.map((port) => `127.0.0.1:${port}`);
  }

  async add(...names: string[]): Promise<void> {
    const added = await Promise.all(names.map((name) => this.#start(name)));
    await this.until((all) => all.every(({ isReady }) => isReady));
    await Promise.all(added.map((child) => ask(child, 'begin')));
  }

  figures(): Promise<Figures[]> {
    return Promise.all([...this.children.values()].map((child) => ask(child, 'figures')));
  }

  async spans(): Promise<Span[]> {
    const all = [...this.children.values()].map((child) => ask<Span[]>(child, 'spans'));
    return (await Promise.all(all)).flat();
  }

  async until(isDone: (all: readonly Figures[]) => boolean): Promise<void> {
    const endMs = monoMs() + TIMEOUT_MS;
    for (let all = await this.figures(); !isDone(all); all = await this.figures()) {
      if (monoMs() > endMs) throw new Error(`not done in time: ${JSON.stringify(all)}`);
      await sleep(250);
    }
  }

  /** @returns The shares. */
  async untilEven(): Promise<string> {
    let shares: number[] = [];
    await this.until((all) => {
      shares = all.map(({ held }) => held);
      return sum(shares) === (this.#items || 1) && Math.max(...shares) - Math.min(...shares) <= 1;
    });
    return [...new Set(shares)]
      .sort((a, b) => a - b)
      .map(formatNumber)
      .join(' to ');
  }

  async idleTraffic(): Promise<string> {
    await sleep(QUIET_MS);
    const before = await this.figures();
    await sleep(IDLE_MS);
    const after = await this.figures();
    const perSecond = (field: 'sent' | 'sentBytes'): number =>
      Math.round(sum(after.map((one, i) => one[field] - before[i]![field])) / (IDLE_MS / 1_000));
    return `${perSecond('sent')} datagrams, ${formatNumber(perSecond('sentBytes'))} B`;
  }

  async stop(): Promise<void> {
    const children = [...this.children.values()];
    for (const child of children) child.disconnect();
    await Promise.all(children.map((child) => once(child, 'exit')));
    rmSync(this.#folder, { recursive: true });
  }

  async #start(name: string): Promise<ChildProcess> {
    const bind = this.#seeds[VOTERS.indexOf(name)] ?? '127.0.0.1:0';
    const state = VOTERS.includes(name) ? { stateDir: join(this.#folder, name) } : {};
    const common = { cluster: 'bench', voters: VOTERS, seeds: this.#seeds, keyFile: this.#keyFile };
    const options = { ...common, name, bind, ...state };
    const profile = `--cpu-prof-name=${this.#items}-${name}.cpuprofile`;
    const execArgv =
      values.profile === undefined
        ? []
        : ['--cpu-prof', `--cpu-prof-dir=${values.profile}`, profile];
    const start: Start = { library: this.#library, options, items: this.#items };
    const child = fork(PROGRAM, [JSON.stringify(start)], { execArgv });
    await once(child, 'message');
    this.children.set(name, child);
    return child;
  }
}

async function fiveNodes(items: number, library = LIBRARY): Promise<Nodes> {
  const nodes = new Nodes(library, items, await freePorts(VOTERS.length));
  await nodes.add(...VOTERS, 'n4', 'n5');
  return nodes;
}

/** The tenures that began since then, and how many items they concern. */
function movesSince(spans: readonly Span[], sinceMs: number): { text: string; lastMs: number } {
  const moves = spans.filter(({ fromMs }) => fromMs >= sinceMs);
  const items = new Set(moves.map(({ item }) => item)).size;
  const lastMs = moves.reduce((last, { fromMs }) => Math.max(last, fromMs), sinceMs);
  return { text: `${formatNumber(items)} items in ${formatNumber(moves.length)} moves`, lastMs };
}

function overlapsIn(spans: readonly Span[]): number {
  const lastEndMs = new Map<string, number>();
  let overlaps = 0;
  for (const { item, fromMs, toMs } of spans.toSorted((a, b) => a.fromMs - b.fromMs)) {
    if (fromMs < (lastEndMs.get(item) ?? 0)) overlaps += 1;
    lastEndMs.set(item, toMs ?? Infinity);
  }
  return overlaps;
}

async function measure(items: number): Promise<Record<string, Cell>> {
  const nodes = await fiveNodes(items);
  const begunMs = monoMs();
  const first = await nodes.untilEven();
  const startMs = movesSince(await nodes.spans(), 0).lastMs - begunMs;
  const idle = await nodes.idleTraffic();

  const victim = nodes.children.get('n1')!;
  const lastFigures = await ask(victim, 'figures');
  const victimSpans = await ask<Span[]>(victim, 'spans');
  nodes.children.delete('n1');
  const killedMs = monoMs();
  victim.kill('SIGKILL');
  const orphans = victimSpans.filter(({ toMs }) => toMs === null);
  for (const span of orphans) span.toMs = killedMs;
  const afterKill = await nodes.untilEven();
  const spans = await nodes.spans();
  const takenMs = new Map<string, number>();
  for (const { item, fromMs } of spans)
    if (fromMs >= killedMs) takenMs.set(item, Math.min(fromMs, takenMs.get(item) ?? Infinity));
  const ownedMs = Math.max(...orphans.map(({ item }) => takenMs.get(item)!)) - killedMs;

  await nodes.add('n6');
  const addedMs = monoMs();
  const afterJoin = await nodes.untilEven();
  await sleep(QUIET_MS);
  const allSpans = await nodes.spans();
  const all = [...(await nodes.figures()), lastFigures];
  await nodes.stop();
  const joinMoves = movesSince(allSpans, addedMs);
  return {
    'Start: even shares after': time(startMs),
    'Start: items per node': first,
    'Idle: traffic of all five per second, without headers': idle,
    'Kill: items of the dead node': { value: orphans.length },
    'Kill: all are owned again after': time(ownedMs),
    'Kill: moved': movesSince(spans, killedMs).text,
    'Kill: items per node': afterKill,
    'Join: even shares after': time(joinMoves.lastMs - addedMs),
    'Join: moved': joinMoves.text,
    'Join: items per node': afterJoin,
    'Items with two owners at once': { value: overlapsIn([...allSpans, ...victimSpans]) },
    'Leases lost by running nodes': { value: sum(all.map(({ lost }) => lost)) },
    'CPU time of all nodes': time(sum(all.map(({ cpuMs }) => cpuMs))),
    'Peak memory of a node': { value: Math.max(...all.map(({ peakMb }) => peakMb)), unit: 'MB' },
  };
}

async function startAndJoin(items: number, library: string): Promise<readonly Figures[]> {
  const nodes = await fiveNodes(items, library);
  await nodes.untilEven();
  await nodes.add('n6');
  await nodes.untilEven();
  const figures = await nodes.figures();
  await nodes.stop();
  return figures;
}

async function besideRelease(items: number): Promise<Table> {
  const sides = [
    await startAndJoin(items, LIBRARY),
    await startAndJoin(items, unpackRelease('0.5')),
  ];
  const most = (all: readonly number[]): number => Math.max(...all);
  const rows = (
    [
      ['CPU time of all nodes', 'cpuMs', sum, 'ms'],
      ['Peak memory of a node', 'peakMb', most, 'MB'],
      ['Longest block of an event loop', 'blockMs', most, 'ms'],
    ] as const
  ).map(([label, field, combine, unit]) => {
    const [now, before] = sides.map((all) => combine(all.map((one) => one[field])));
    const cells = [{ value: now!, unit }, { value: before!, unit }, { value: now! / before! }];
    return { label, cells };
  });
  return {
    title: 'Items beside 0.5',
    method:
      `The same five processes share ${formatNumber(items)} items, and then a sixth joins. A block ` +
      'is the CPU time of a main thread between two ticks of a timer that is due every 20 ms.',
    columns: ['Bellwether', 'Release 0.5', 'Ratio'],
    rows,
  };
}

const sizes = positionals.length === 0 ? [1_000, 10_000] : positionals.map(Number);
if (!sizes.every((size) => Number.isInteger(size) && size >= 10))
  throw new Error('ITEMS must be whole numbers from 10 on');
const columns: Record<string, Cell>[] = [];
for (const size of sizes) columns.push(await measure(size));
const single = await fiveNodes(0);
await single.untilEven();
const singleTraffic = await single.idleTraffic();
await single.stop();

report([
  {
    title: 'Sharing out items',
    method:
      'Five processes on loopback call `distribute`, with a key and the default timings. Three ' +
      'are voters with state directories. A voter is killed, and then a node joins. Each job ' +
      `takes 10 ms to stop. With one election instead, the five send ${singleTraffic} per second.`,
    columns: sizes.map((size) => `${formatNumber(size)} items`),
    rows: Object.keys(columns[0]!).map((label) => ({
      label,
      cells: columns.map((column) => column[label]!),
    })),
  },
  await besideRelease(Math.max(...sizes)),
]);
