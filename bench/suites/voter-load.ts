import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { countOf } from '../support/arguments.ts';
import { bundleLikeRelease } from '../support/bundle.ts';
import { report } from '../support/results.ts';
import type { Row, Table } from '../support/table.ts';
import { type Load, rowsOf } from './voter-load/load.ts';
import { NODES_PER_PROCESS, RealCluster, type RealLoad } from './voter-load/real.ts';
import { REPLAYS, simulate } from './voter-load/simulated.ts';
import { type Crowd, titleOf } from './voter-load/workload.ts';

/**
 * CPU, memory and traffic of a voter with up to 1,000 candidates, and the leases that they lose.
 *
 * `[--candidates 30,150] [--seconds 600]` runs real nodes, which needs root.
 * `--simulated [--candidates 30,300,1000] [--seconds 60]` runs them in virtual time.
 */
const { values } = parseArgs({
  options: {
    simulated: { type: 'boolean', default: false },
    candidates: { type: 'string' },
    seconds: { type: 'string' },
  },
});
const { simulated } = values;
const sizes = (values.candidates ?? (simulated ? '30,300,1000' : '30,150'))
  .split(',')
  .map((size) => countOf('--candidates', size));
const seconds = countOf('--seconds', values.seconds ?? (simulated ? '60' : '600'));
const WARM_UP_SECONDS = 20;

const crowds: readonly Crowd[] = [
  { size: 0, areCandidates: false },
  { size: sizes[0]!, areCandidates: false },
  ...sizes.map((size) => ({ size, areCandidates: true })),
];
const last = crowds.at(-1)!;

/** What each node adds to the first column, which has the voters alone. */
function perNode(loads: readonly Load[], label: string, of: keyof Load, unit: string): Row {
  const cellOf = ({ size }: Crowd, i: number): Row['cells'][number] =>
    size === 0 ? null : { value: (loads[i]![of] - loads[0]![of]) / size, unit };
  return { label, cells: crowds.map(cellOf) };
}

async function runTogether(some: readonly Crowd[], library: string): Promise<RealLoad[]> {
  const clusters = some.map((crowd) => new RealCluster(crowd, library));
  for (const cluster of clusters) await cluster.start();
  await sleep(WARM_UP_SECONDS * 1_000);
  const meters = clusters.map((cluster) => cluster.meter());
  await sleep(seconds * 1_000);
  const loads = meters.map((read) => read());
  for (const cluster of clusters) cluster.stop();
  return loads;
}

async function measureReal(): Promise<Table> {
  const ours = bundleLikeRelease();
  const loads = [
    ...(await runTogether(crowds.slice(0, -1), ours)),
    ...(await runTogether([last], ours)),
  ];
  const row = (label: string, of: keyof RealLoad, unit = ''): Row => ({
    label,
    cells: loads.map((load) => ({ value: load[of], unit })),
  });
  const method =
    'Three voters with state directories and a key, each a process on a host of its own, with ' +
    'all default timings. The nodes of a cluster start at once, and share the CPU. Each ' +
    'candidate competes for one common name and leads one of its own. Idle members take part in ' +
    `no election. Up to ${NODES_PER_PROCESS} of these nodes share a process and a host, each ` +
    "with its own socket. The last cluster runs alone. A voter's figures are " +
    `means of the three over ${seconds} s, after ${WARM_UP_SECONDS} s of warm-up. CPU is ` +
    "a share of one core. Traffic is the kernel's count of IP packets, with their headers.";
  const rows = [
    ...rowsOf(loads, 'Resident memory'),
    row('Members suspected', 'suspected'),
    row('Peak memory of a voter', 'peakMemory', 'MB'),
    row('Peak memory of all processes', 'peakMemoryOfAll', 'MB'),
    row('CPU of all processes', 'cpuOfAll', '%'),
    row('Time to start all nodes', 'startMs', 'ms'),
    row('Leases lost during start and warm-up', 'lostBefore'),
    perNode(loads, 'CPU added by each node', 'cpu', '%'),
    perNode(loads, 'Packets added by each node', 'packets', '/s'),
  ];
  const columns = crowds.map(titleOf);
  return { title: 'Load of a voter', method, columns, rows };
}

async function measureSimulated(): Promise<Table> {
  const loads = await simulate(sizes, seconds);
  const method =
    `The same workload for ${seconds} s of virtual time, with the real codec but without a key, ` +
    "disks or sockets. One voter's datagrams are recorded, and replayed to that voter alone. Its " +
    `heap is the mean of ${REPLAYS} replays, and its CPU their median, as a share of the virtual ` +
    'time. That leaves out wake-ups, system calls and encryption, so only its ' +
    'growth compares with the table above.';
  const columns = sizes.map((size) => titleOf({ size, areCandidates: true }));
  return { title: 'Load of a simulated voter', method, columns, rows: rowsOf(loads, 'Heap') };
}

if (simulated) report([await measureSimulated()], { name: 'voter-load-simulated' });
else report([await measureReal()]);
process.exit();
