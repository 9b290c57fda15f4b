import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { monoMs } from '../../cli/common/output.ts';
import { bellwetherAt, bellwetherMembership, bellwetherOneSecond } from '../adapters/bellwether.ts';
import { GossipingCluster, SEEDS } from '../adapters/gossiping-cluster.ts';
import { MEMBERSHIP_SYSTEMS, settingsOf, versionsOf } from '../adapters/index.ts';
import type { MembershipSystem } from '../adapters/system.ts';
import { chosen, countOf } from '../support/arguments.ts';
import { LAST_TITLE, lastLibrary } from '../support/release.ts';
import { report } from '../support/results.ts';
import { summary } from '../support/statistics.ts';
import type { Cell, Row } from '../support/table.ts';
import { PERIOD_MS, SETTLE_MS, SMALL_SIDE, massLossTable } from './detection/mass-loss.ts';

/**
 * Failure detection and false failures beside memberlist, Serf and node-discover. Needs root.
 *
 * `[--systems bellwether,serf,last] [--size 16] [--rounds 7] [--loss 25,40] [--seconds 60]`
 *
 * Then it times a partition and a mass crash: `[--mass-size 30] [--mass-rounds 3]`. 0 rounds skip that.
 */
const { values } = parseArgs({
  options: {
    systems: { type: 'string' },
    size: { type: 'string', default: '16' },
    rounds: { type: 'string', default: '7' },
    loss: { type: 'string', default: '25,40' },
    seconds: { type: 'string', default: '60' },
    'mass-size': { type: 'string', default: '30' },
    'mass-rounds': { type: 'string', default: '3' },
  },
});
const former = { ...bellwetherAt(lastLibrary()), title: LAST_TITLE };
const published = {
  bellwether: bellwetherMembership,
  'one-second': bellwetherOneSecond,
  ...MEMBERSHIP_SYSTEMS,
};
const names = values.systems ?? Object.keys(published).join();
const systems = chosen<MembershipSystem>('--systems', names, { ...published, last: former });
const size = countOf('--size', values.size, SEEDS + 1);
const rounds = countOf('--rounds', values.rounds);
const losses = values.loss.split(',').map((percent) => countOf('--loss', percent));
const seconds = countOf('--seconds', values.seconds);
const massSize = countOf('--mass-size', values['mass-size'], 2 * SMALL_SIDE + 1);
const massRounds = countOf('--mass-rounds', values['mass-rounds'], 0);
const versions = versionsOf(systems);

const FAULTS = ['kill', 'cut'] as const;
type Fault = (typeof FAULTS)[number];

/** @returns The time from the fault until the last member has declared the victim failed. */
async function detect(cluster: GossipingCluster, fault: Fault, index: number): Promise<number> {
  await sleep(1_000 + Math.random() * PERIOD_MS);
  const victim = cluster.members[index]!;
  const { host } = victim.place;
  if (fault === 'kill') victim.program.kill('SIGKILL');
  else await cluster.network.cut(host);
  const faultMs = monoMs();
  await cluster.until(`all know of the ${fault}`, () =>
    cluster.members.every(({ view }) => !view.has(host.name)),
  );
  const { atMs } = cluster.reports.findLast(({ member }) => member === host.name)!;
  await cluster.restart(index);
  await cluster.whole();
  return atMs - faultMs;
}

async function detectionTimes(cluster: GossipingCluster): Promise<Record<Fault, number[]>> {
  await cluster.start();
  await sleep(SETTLE_MS);
  const times: Record<Fault, number[]> = { kill: [], cut: [] };
  let victims = 0;
  for (let round = 0; round < rounds; round += 1)
    for (const fault of FAULTS) {
      times[fault].push(await detect(cluster, fault, SEEDS + (victims % (size - SEEDS))));
      victims += 1;
    }
  await cluster.reset();
  return times;
}

/** @returns The member of each report. No member has failed. */
async function falselyFailed(cluster: GossipingCluster, percent: number): Promise<string[]> {
  await cluster.whole();
  const before = cluster.reports.length;
  await cluster.network.lose(percent);
  await sleep(seconds * 1_000);
  const members = cluster.reports.slice(before).map(({ member }) => member);
  await cluster.network.lose(0);
  return members;
}

interface Measured {
  readonly times: Readonly<Record<Fault, readonly number[]>>;
  /** For each share of loss. */
  readonly failed: readonly (readonly string[])[];
}

async function measure(cluster: GossipingCluster, times: Measured['times']): Promise<Measured> {
  const failed: string[][] = [];
  for (const percent of losses) failed.push(await falselyFailed(cluster, percent));
  return { times, failed };
}

const clusters = systems.map((system) => new GossipingCluster(system, size));
// Side by side, the systems would saturate two cores, and Bellwether slows down under overload.
const allTimes: Measured['times'][] = [];
for (const cluster of clusters) allTimes.push(await detectionTimes(cluster));
for (const cluster of clusters) await cluster.start();
await sleep(SETTLE_MS);
const measured = await Promise.all(clusters.map((cluster, i) => measure(cluster, allTimes[i]!)));
for (const cluster of clusters) cluster.stop();
const massTables = massRounds === 0 ? [] : [await massLossTable(systems, massSize, massRounds)];

const row = (label: string, cellOf: (it: Measured) => Cell, chart = false): Row => ({
  label,
  cells: measured.map(cellOf),
  better: 'lower',
  chart,
});
const rows = [
  row('All know of a `kill -9`', ({ times }) => summary(times.kill, 'ms'), true),
  row('All know of a cut', ({ times }) => summary(times.cut, 'ms'), true),
  ...losses.flatMap((percent, i) => [
    row(`False failures at ${percent} % loss: members`, ({ failed }) => ({
      value: new Set(failed[i]).size,
    })),
    row(`False failures at ${percent} % loss: reports`, ({ failed }) => ({
      value: failed[i]!.length,
    })),
  ]),
];
const method =
  `Each of ${size} members is a process on a host of its own, and all systems encrypt their ` +
  `traffic. A member is killed ${rounds} times, and cut off as often. The time runs until the ` +
  'last of the others has declared it failed. For this, the systems run one at a time. Then they ' +
  'run side by side, and the switch drops a share of all IP packets ' +
  `for ${seconds} s, while all members run. *Members* counts the distinct members that anybody ` +
  'declared failed in that time. *Reports* counts each declaration of each observer, so one ' +
  `false failure that spreads to everybody makes ${size - 1} reports.\n\n${settingsOf(systems)}`;
const columns = systems.map(({ title }) => title);
report([{ title: 'Failure detection', method, columns, rows }, ...massTables], { versions });
process.exit();
