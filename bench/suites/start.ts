import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { monoMs } from '../../cli/common/output.ts';
import { bellwetherWithoutVoters } from '../adapters/bellwether.ts';
import { GossipingCluster, SEEDS } from '../adapters/gossiping-cluster.ts';
import { serf } from '../adapters/hashicorp.ts';
import { settingsOf, versionsOf } from '../adapters/index.ts';
import type { MembershipSystem } from '../adapters/system.ts';
import { chosen, countOf } from '../support/arguments.ts';
import { cpuMs, hostTraffic } from '../support/process-figures.ts';
import { Program, waitFor } from '../support/processes.ts';
import { LAST_RELEASE, unpackRelease } from '../support/release.ts';
import { report } from '../support/results.ts';
import { mean } from '../support/statistics.ts';
import type { Cell, Row, Table } from '../support/table.ts';

/**
 * All members start at once, as after a power cut, beside Serf and the last release. Needs root.
 *
 * `[--systems bellwether,serf,last] [--size 140] [--seconds 120]`. A member takes about 70 MB.
 */
const { values } = parseArgs({
  options: {
    systems: { type: 'string' },
    size: { type: 'string', default: '140' },
    seconds: { type: 'string', default: '120' },
  },
});
const ours = bellwetherWithoutVoters();
const former = {
  ...bellwetherWithoutVoters(pathToFileURL(unpackRelease(LAST_RELEASE.version)).href),
  title: `Release ${LAST_RELEASE.version}`,
};
const systems = chosen('--systems', values.systems, { bellwether: ours, serf, last: former });
const size = countOf('--size', values.size, SEEDS + 1);
const seconds = countOf('--seconds', values.seconds);
const versions = versionsOf(systems);
const CALM_AFTER_S = 20;
const COUNTED_S = 10;

// With this variable, each Node.js process parses certificates for longer than it takes to start.
delete process.env['NODE_EXTRA_CA_CERTS'];

const LABELS = [
  'All know all after',
  'CPU of each until then',
  'Packets from each until then',
  `Packets from each, ${CALM_AFTER_S} s later`,
  'False failures: reports',
];

async function measure(system: MembershipSystem): Promise<readonly Cell[]> {
  const cluster = new GossipingCluster(system, size);
  const ofEach = (read: (pid: number) => number): number =>
    mean(cluster.members.map(({ program }) => read(program.pid)));
  const sent = (): number => ofEach((pid) => hostTraffic(pid).packetsSent);
  const fromMs = await cluster.startTogether();
  const isSettled = await waitFor(() => cluster.isWhole, seconds * 1_000);
  const untilSettled: Cell[] = [
    { value: monoMs() - fromMs, unit: 'ms' },
    { value: ofEach(cpuMs), unit: 'ms' },
    { value: sent() },
  ];
  await sleep(CALM_AFTER_S * 1_000);
  const [before, beforeMs] = [sent(), monoMs()];
  await sleep(COUNTED_S * 1_000);
  const cells: Cell[] = [
    ...(isSettled ? untilSettled : [`not in ${seconds} s`, null, null]),
    { value: (1_000 * (sent() - before)) / (monoMs() - beforeMs), unit: '/s' },
    { value: cluster.reports.length },
  ];
  cluster.stop();
  await Promise.all(cluster.members.map(({ program }) => program.ended));
  return cells;
}

/** How long as many processes take that only start. */
async function floorMs(): Promise<number> {
  const fromMs = monoMs();
  const command = [process.execPath, '--eval', "require('node:dgram'); require('node:crypto')"];
  await Promise.all(Array.from({ length: size }, () => new Program(command, null).ended));
  return monoMs() - fromMs;
}

const bareS = ((await floorMs()) / 1_000).toFixed(1);
const measured = new Map<MembershipSystem, readonly Cell[]>();
for (const system of systems) measured.set(system, await measure(system));

function tableOf(title: string, method: string, without: MembershipSystem): Table {
  const shown = systems.filter((system) => system !== without);
  const rows = LABELS.map((label, i): Row => ({
    label,
    cells: shown.map((system) => measured.get(system)![i] ?? null),
    better: 'lower',
  }));
  return { title, method, columns: shown.map((system) => system.title), rows };
}

const method =
  `${size} members start at the same moment, each a process on a host of its own, with a key and ` +
  'one seed. They share the CPU, and each system has one run by itself. The time includes the ' +
  `start of the processes: ${size} empty Node.js programs take ${bareS} s here. No member fails, ` +
  'and each observer that declares one failed makes a report.\n\n' +
  settingsOf([ours, serf]);
const tables = [tableOf('All start at once', method, former)];
if (systems.includes(former))
  tables.push(
    tableOf(
      'All start at once, beside the last release',
      'The [same run](#all-start-at-once).',
      serf,
    ),
  );
report(tables, { versions });
process.exit();
