import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { ClusterNode, NodeOptions } from '../../src/index.ts';
import { type NamesRun, namesTable, runNames } from './locks/many-names.ts';
import {
  COLD_CALLS,
  type Sides,
  TURNS,
  WARM_CALLS,
  handover,
  locks,
  saves,
} from './locks/side-by-side.ts';
import { sleep } from '../support/agents.ts';
import { EtcdCluster } from './locks/etcd-cluster.ts';
import { ProcessCluster } from '../support/node-process.ts';
import { refuse } from '../support/arguments.ts';
import { report, versionOf } from '../support/results.ts';
import { createNode } from '../support/shipped.ts';
import { type Row, type Table, formatNumber } from '../support/table.ts';

/**
 * Measures locks, saves and handovers beside etcd, and what many names cost. Each system has three
 * servers with their state on the same disk, and its clients run in this process. Each row starts
 * new Bellwether clusters. ROW is `lock`, `lock64`, `saves`, `series`, `long-saves`,
 * `long-series`, `resign` or `names`.
 *
 * `npm run bench -- locks [ROW... --seconds 5 --names 1000,10000 --dir DIR --etcd PROGRAM]`.
 * `--profile DIR` writes a CPU profile of each child process into a folder for each row.
 */
const BESIDE: Readonly<Record<string, (sides: Sides) => Promise<readonly Row[]>>> = {
  lock: (sides) => locks(sides, 1),
  lock64: (sides) => locks(sides, 64),
  saves: (sides) => saves(sides, 1_000),
  series: (sides) => saves(sides, 1),
  'long-saves': (sides) => saves(sides, 1_000, 4_096),
  'long-series': (sides) => saves(sides, 1, 4_096),
  resign: handover,
};
const ROWS = [...Object.keys(BESIDE), 'names'];

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '5' },
    names: { type: 'string', default: '1000,10000' },
    dir: { type: 'string', default: tmpdir() },
    etcd: { type: 'string', default: 'etcd' },
    profile: { type: 'string' },
  },
});
const wanted = positionals.length === 0 ? ROWS : positionals;
const ms = Number(values.seconds) * 1_000;
const counts = values.names.split(',').map(Number);
if (!wanted.every((row) => ROWS.includes(row))) refuse(`the rows are ${ROWS.join(', ')}`);
if (!(ms > 0)) refuse('--seconds must be above 0');
if (counts.length !== 2 || !counts.every((count) => Number.isInteger(count) && count > 0))
  refuse('--names must be two numbers, such as 1000,10000');

let etcd: EtcdCluster | undefined;
const folder = mkdtempSync(join(values.dir, 'beside-etcd-'));
process.on('exit', () => {
  etcd?.stop();
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

async function withCluster<T>(
  label: string,
  use: (it: ProcessCluster) => Promise<T>,
  more: NodeOptions = {},
): Promise<T> {
  const profiles = values.profile === undefined ? undefined : resolve(values.profile, label);
  const cluster = new ProcessCluster(mkdtempSync(join(folder, label)), profiles, more);
  try {
    await cluster.start();
    return await use(cluster);
  } finally {
    await cluster.stop();
  }
}

async function clientOf(cluster: ProcessCluster, name: string): Promise<ClusterNode> {
  const node = await createNode(cluster.optionsOf(name));
  while (!node.health().ready) await sleep(20);
  return node;
}

async function besideEtcd(row: string): Promise<readonly Row[]> {
  const servers = (etcd ??= await EtcdCluster.start(values.etcd, folder));
  const pairIn = (cluster: ProcessCluster): Promise<[ClusterNode, ClusterNode]> =>
    Promise.all([clientOf(cluster, 'one'), clientOf(cluster, 'two')]);
  async function measure(...clusters: ProcessCluster[]): Promise<readonly Row[]> {
    const pairs = await Promise.all(clusters.map(pairIn));
    try {
      const voters = clusters.map((cluster) => cluster.voters[0]!.child.pid!);
      return await BESIDE[row]!({ pairs, voters, etcd: servers, ms });
    } finally {
      await Promise.all(pairs.flat().map((node) => node.close()));
    }
  }
  return withCluster(row, (usual) =>
    withCluster(`${row}-no-thread`, (other) => measure(usual, other), { maxBlockMs: false }),
  );
}

async function manyNames(): Promise<Table> {
  etcd?.stop();
  etcd = undefined;
  const run = (count: number): Promise<NamesRun> =>
    withCluster(`names-${count}`, (cluster) => runNames(cluster, count));
  return namesTable([await run(counts[0]!), await run(counts[1]!)]);
}

const rows: Row[] = [];
for (const row of Object.keys(BESIDE))
  if (wanted.includes(row)) rows.push(...(await besideEtcd(row)));
const method =
  'Three voters and three etcd servers run on loopback, with their state on the same disk. ' +
  'Bellwether has a key; etcd has no TLS. The clients of both are in one Node.js process, and ' +
  "etcd3 talks to etcd's leader. The systems take turns, and a rate is the median of " +
  `${TURNS} turns of ${(ms / TURNS / 1_000).toFixed(1)} s, after ${formatNumber(WARM_CALLS)} calls. "Cold" is the rate of the first ` +
  `${COLD_CALLS} calls of its row on new voters; etcd, which is compiled, keeps running. ` +
  'Each system holds 1,000 values, of 200 bytes unless the row says otherwise. `maxBlockMs: false` is set on voters and clients.';
const columns = ['Bellwether', 'Bellwether, `maxBlockMs: false`', 'etcd'];
const tables: Table[] = [];
if (rows.length > 0) tables.push({ title: 'Locks and saves', method, columns, rows });
if (wanted.includes('names')) tables.push(await manyNames());
const { stdout } = spawnSync(values.etcd, ['--version'], { encoding: 'utf8' });
const etcdVersion = /Version: (\S+)/.exec(stdout ?? '')?.[1] ?? 'none';
report(tables, { versions: { etcd: etcdVersion, etcd3: versionOf('bench/node_modules/etcd3') } });
process.exit();
