import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { GossipingCluster, SEEDS } from '../adapters/gossiping-cluster.ts';
import { chosen, countOf } from '../support/arguments.ts';
import { Program } from '../support/processes.ts';
import { report } from '../support/results.ts';
import { sum } from '../support/statistics.ts';
import type { Row } from '../support/table.ts';
import { bellwetherNotices, tapped } from './notices/systems.ts';

/**
 * Leases under a flood of notices, on starved processes and behind a narrow link. Needs root.
 *
 * `[--layouts cpu,cpu-all,link,link-all,listener] [--size 30] [--seconds 15] [--kbit 256]`
 */
const { values } = parseArgs({
  options: {
    layouts: { type: 'string', default: 'cpu,cpu-all,link,link-all,listener' },
    size: { type: 'string', default: '30' },
    seconds: { type: 'string', default: '15' },
    kbit: { type: 'string', default: '256' },
  },
});
const size = countOf('--size', values.size, SEEDS + 1);
const floodMs = 1_000 * countOf('--seconds', values.seconds);
const kbit = countOf('--kbit', values.kbit);
const BUSY_LOOPS = 4;
const TEXT_BYTES = [20, 900];
/** The last notices time out, and a lease that they have cost ends. */
const AFTERMATH_MS = 7_000;

interface Layout {
  readonly label: string;
  readonly doAllFlood?: true;
  readonly listenerMs?: number;
  /** @returns A function that lifts the constraint. */
  readonly constrain?: () => () => void;
}

const layouts = chosen<Layout>('--layouts', values.layouts, {
  cpu: { label: 'Starved, one floods', constrain: starve },
  'cpu-all': { label: 'Starved, all flood', constrain: starve, doAllFlood: true },
  link: { label: 'Narrow link, its member floods', constrain: narrow },
  'link-all': { label: 'Narrow link, all flood', constrain: narrow, doAllFlood: true },
  listener: { label: 'Listeners block for 100 ms, one floods', listenerMs: 100 },
});

let [electedCount, lostCount] = [0, 0];
const heardCounts: number[] = [];
const system = tapped(bellwetherNotices, (line) => {
  if (line === 'leader') electedCount += 1;
  if (line === 'lost') lostCount += 1;
  if (line.startsWith('count ')) heardCounts.push(Number(line.split(' ')[1]));
});
const cluster = new GossipingCluster(system, size);
await cluster.start();
const { members } = cluster;
const last = members.at(-1)!;
for (const { program } of members) program.type('lead');

function starve(): () => void {
  const pin = (cpus: string): void => {
    for (const { program } of members) execFileSync('taskset', ['-acp', cpus, `${program.pid}`]);
  };
  const loop = ['taskset', '-c', '0', 'sh', '-c', 'while :; do :; done'];
  pin('0');
  const loops = Array.from({ length: BUSY_LOOPS }, () => new Program(loop, null));
  return () => {
    for (const program of loops) program.kill('SIGKILL');
    pin('0-1023');
  };
}

function narrow(): () => void {
  const { namespace, name } = last.place.host;
  const ends = [
    [namespace, 'eth0'],
    [cluster.network.lan.switchNamespace, name],
  ] as const;
  const tc = (verb: string, ...args: string[]): void => {
    for (const [where, device] of ends)
      execFileSync('tc', ['-n', where, 'qdisc', verb, 'dev', device, 'root', ...args]);
  };
  tc('add', 'tbf', 'rate', `${kbit}kbit`, 'burst', '3000', 'latency', '5s');
  return () => tc('del');
}

async function heardSoFar(): Promise<number> {
  for (const { program } of members) program.type('count');
  await cluster.until('all have counted', () => heardCounts.length === size);
  return sum(heardCounts.splice(0));
}

/** @param textBytes Null: no flood. */
async function trial(layout: Layout, textBytes: number | null): Promise<string> {
  await cluster.until('all lead', () => cluster.isWhole && electedCount - lostCount === size);
  const heardBefore = await heardSoFar();
  const lostBefore = lostCount;
  const lift = layout.constrain?.();
  if (textBytes !== null)
    for (const { program } of layout.doAllFlood ? members : [last])
      program.type(`flood ${floodMs} ${textBytes} ${layout.listenerMs ?? 0}`);
  await sleep(floodMs + AFTERMATH_MS);
  lift?.();
  const heard = (await heardSoFar()) - heardBefore;
  return `${lostCount - lostBefore} (${heard.toLocaleString('en-US')})`;
}

const rows: Row[] = [];
for (const layout of layouts) {
  const cells: string[] = [];
  for (const textBytes of [null, ...TEXT_BYTES]) cells.push(await trial(layout, textBytes));
  console.error(`${layout.label}: ${cells.join(', ')}`);
  rows.push({ label: layout.label, cells });
}
const method =
  `Lost leases, and in brackets the notices that arrived. Each of ${size} members is a process on ` +
  `a host of its own, and holds a lease of 2 s. A flood keeps 1,000 notices under way for ` +
  `${floodMs / 1_000} s. *Starved:* all share one core with ${BUSY_LOOPS} busy loops. *Narrow link:* ` +
  `one member has ${kbit} kbit/s each way, with a queue of 5 s.`;
const columns = ['No flood', ...TEXT_BYTES.map((bytes) => `Texts of ${bytes} bytes`)];
report([{ title: 'A flood of notices', method, columns, rows }]);
process.exit();
