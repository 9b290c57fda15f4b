import { constants, getPriority, setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { monoMs } from '../../cli/common/output.ts';
import { bellwetherWithoutVoters } from '../adapters/bellwether.ts';
import { GossipingCluster, SEEDS } from '../adapters/gossiping-cluster.ts';
import { serf } from '../adapters/hashicorp.ts';
import { versionsOf } from '../adapters/index.ts';
import type { MembershipSystem } from '../adapters/system.ts';
import { chosen, countOf } from '../support/arguments.ts';
import { Network } from '../support/network.ts';
import { cpuMs, hostTraffic } from '../support/process-figures.ts';
import { waitFor } from '../support/processes.ts';
import { LAST_TITLE, lastLibrary, libraryIn } from '../support/release.ts';
import { ROOT, report } from '../support/results.ts';
import { mean, sum, summaryOrTimeouts } from '../support/statistics.ts';
import { type Cell, type Row, type Table, withRatio } from '../support/table.ts';

/**
 * All members start at once, as after a power cut, beside Serf and the last release. Needs root.
 *
 * `[--systems bellwether,serf,last,alone] [--runs 3] [--size 140] [--seconds 120] [--no-calm]`
 *
 * `alone` is the floor: nodes that join nobody. `--no-calm` ends a run once all know all, which
 * saves 25 s and misses later false failures. A member takes about 70 MB.
 */
const { values } = parseArgs({
  options: {
    systems: { type: 'string' },
    runs: { type: 'string', default: '3' },
    size: { type: 'string', default: '140' },
    seconds: { type: 'string', default: '120' },
    'no-calm': { type: 'boolean', default: false },
  },
});
const ours = bellwetherWithoutVoters(libraryIn(ROOT));
const former = { ...bellwetherWithoutVoters(lastLibrary()), title: LAST_TITLE };
const alone: MembershipSystem = {
  ...ours,
  title: 'Bellwether, alone',
  member: (place) => ours.member({ ...place, servers: [place.host] }, 1),
};
const systems = chosen('--systems', values.systems, {
  bellwether: ours,
  serf,
  last: former,
  alone,
});
const runs = countOf('--runs', values.runs);
const size = countOf('--size', values.size, SEEDS + 1);
const seconds = countOf('--seconds', values.seconds);
const versions = versionsOf(systems);
const CALM_AFTER_S = 20;
const COUNTED_S = 5;

const FIGURES = {
  mostMs: { label: 'Views are 99 % complete after', unit: 'ms' },
  timeMs: { label: 'All know all after', unit: 'ms' },
  cpuMs: { label: 'CPU of each until then', unit: 'ms' },
  packets: { label: 'Packets from each until then', unit: '' },
  laterRate: { label: `Packets from each, ${CALM_AFTER_S} s later`, unit: '/s' },
  failures: { label: 'False failures: reports', unit: '' },
} as const;
type Name = keyof typeof FIGURES;
type Outcome = Partial<Record<Name, number>>;

const network = new Network(size);
network.fillNeighbourTables();

async function observe(cluster: GossipingCluster): Promise<Outcome> {
  const { members, system } = cluster;
  const ofEach = (read: (pid: number) => number): number =>
    mean(members.map(({ program }) => read(program.pid)));
  const sent = (): number => ofEach((pid) => hostTraffic(pid).packetsSent);
  const [cpuBefore, sentBefore, fromMs] = [ofEach(cpuMs), sent(), monoMs()];
  let mostMs = Infinity;
  function isOver(): boolean {
    if (system === alone) return members.every(({ program }) => /^ready$/m.test(program.tail));
    const share = sum(members.map(({ view }) => view.size)) / (size * (size - 1));
    if (share >= 0.99) mostMs = Math.min(mostMs, monoMs() - fromMs);
    return share === 1;
  }

  cluster.openGate();
  if (!(await waitFor(isOver, seconds * 1_000)))
    return { mostMs, timeMs: Infinity, failures: cluster.reports.length };
  const outcome: Outcome = {
    mostMs,
    timeMs: monoMs() - fromMs,
    cpuMs: ofEach(cpuMs) - cpuBefore,
    packets: sent() - sentBefore,
  };
  if (system !== alone && !values['no-calm']) {
    await sleep(CALM_AFTER_S * 1_000);
    const [before, beforeMs] = [sent(), monoMs()];
    await sleep(COUNTED_S * 1_000);
    outcome.laterRate = (1_000 * (sent() - before)) / (monoMs() - beforeMs);
  }
  return { ...outcome, failures: cluster.reports.length };
}

async function measure(system: MembershipSystem): Promise<Outcome> {
  const cluster = new GossipingCluster(system, size, network);
  await cluster.spawnAtGate();
  // With one member's share of the CPU, this process would read their logs many seconds late.
  // They must not inherit its priority.
  const usual = getPriority();
  setPriority(constants.priority.PRIORITY_HIGHEST);
  const outcome = await observe(cluster);
  await cluster.reset();
  setPriority(usual);
  return outcome;
}

const outcomes = new Map(systems.map((system) => [system, [] as Outcome[]]));
for (let run = 1; run <= runs; run += 1)
  for (const [system, all] of outcomes) {
    all.push(await measure(system));
    const figures = Object.entries(all.at(-1)!).map(([name, it]) => `${name} ${it.toFixed(1)}`);
    console.error(`${system.title}, run ${run}: ${figures.join(', ')}`);
  }

function cellOf(system: MembershipSystem, name: Name): Cell {
  const samples = outcomes.get(system)?.flatMap((outcome) => outcome[name] ?? []) ?? [];
  // The runs that did not time out would flatter the system.
  return samples.length < runs ? null : summaryOrTimeouts(samples, FIGURES[name].unit);
}

function tableOf(title: string, method: string, other: MembershipSystem): Table {
  const rows = (Object.keys(FIGURES) as Name[]).map((name): Row => ({
    label: FIGURES[name].label,
    cells: [cellOf(ours, name), cellOf(other, name)],
    better: 'lower',
  }));
  rows.push({ label: 'All start, joining nobody', cells: [cellOf(alone, 'timeMs'), null] });
  return { title, method, columns: [ours.title, other.title], rows };
}

const method =
  `${size} members start at the same moment, each a process on a host of its own, with the ` +
  'defaults, a key, one seed and no voters. ARP tables are static. ' +
  `The systems take turns, for up to ${seconds} s. No member fails, and each observer that ` +
  'declares one failed makes a report.';
const tables = [tableOf('All start at once', method, serf)];
if (systems.includes(former)) {
  const title = 'All start at once, beside the last release';
  tables.push(withRatio(tableOf(title, 'The [same run](#all-start-at-once).', former)));
}
report(tables, { versions });
process.exit();
