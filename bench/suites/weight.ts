import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { bellwetherAt } from '../adapters/bellwether.ts';
import { GossipingCluster, SEEDS } from '../adapters/gossiping-cluster.ts';
import { chosen, countOf } from '../support/arguments.ts';
import { install, installedMb, pack } from '../support/installation.ts';
import { cpuMs } from '../support/process-figures.ts';
import { LAST_RELEASE, buildRelease, libraryIn } from '../support/release.ts';
import { ROOT, report } from '../support/results.ts';
import { MEDIAN_SAMPLES_MIN, mean, median } from '../support/statistics.ts';
import type { Row } from '../support/table.ts';
import { Contest } from './failover/contest.ts';

/**
 * Size, start, memory, first handover and idle CPU beside the last release. Needs root.
 *
 * `[--parts start,handover,idle] [--rounds 15] [--seconds 60] [--release VERSION]`
 */
const { values } = parseArgs({
  options: {
    parts: { type: 'string' },
    rounds: { type: 'string', default: '15' },
    seconds: { type: 'string', default: '60' },
    release: { type: 'string', default: LAST_RELEASE.version },
  },
});
const parts = chosen('--parts', values.parts, { start, handover, idle });
const rounds = countOf('--rounds', values.rounds, MEDIAN_SAMPLES_MIN);
const seconds = countOf('--seconds', values.seconds);

const MEMBERS = 8;

const checkouts = [ROOT, buildRelease(values.release)];
const projects = checkouts.map((checkout) => install(pack(checkout)));
const systems = projects.map((project) =>
  bellwetherAt(libraryIn(join(project, 'node_modules/bellwether'))),
);

const row = (label: string, unit: string, [now, before]: readonly number[]): Row => ({
  label,
  cells: [{ value: now!, unit }, { value: before!, unit }, { value: now! / before! }],
});

interface Start {
  readonly importMs: number;
  readonly startMs: number;
  readonly residentMb: number;
}

/** Without its argument, this is bare Node.js. */
const SERVICE = `
  const sinceMs = (from) => Object.values(process.cpuUsage(from)).reduce((a, b) => a + b) / 1e3;
  const from = process.cpuUsage();
  const library = process.argv[1] && (await import(process.argv[1]));
  const importMs = sinceMs(from);
  const keys = [Uint8Array.from({ length: 32 }, (_, i) => i)];
  await library?.createNode({ name: 'only', bind: '127.0.0.1:0', keys });
  const startMs = sinceMs(from);
  await new Promise((done) => setTimeout(done, 100));
  const residentMb = process.memoryUsage.rss() / 1e6;
  console.log(JSON.stringify({ importMs, startMs, residentMb }));
  process.exit();`;

async function start(): Promise<Row[]> {
  const run = (cwd: string, ...library: string[]): Start => {
    const args = ['--input-type=module', '--eval', SERVICE, ...library];
    // With NODE_OPTIONS or NODE_EXTRA_CA_CERTS, Node.js would not be bare.
    const output = execFileSync(process.execPath, args, { cwd, env: {}, encoding: 'utf8' });
    return JSON.parse(output) as Start;
  };
  const runs = Array.from({ length: rounds }, () => [
    run(ROOT),
    ...projects.map((project) => run(project, 'bellwether')),
  ]);
  const aboveBare = (figure: keyof Start): number[] => {
    const [bare, ...builds] = [0, 1, 2].map((side) =>
      median(runs.map((all) => all[side]![figure])),
    );
    return builds.map((value) => value - bare!);
  };
  return [
    row('Installed size', 'MB', projects.map(installedMb)),
    row('CPU time of the import', 'ms', aboveBare('importMs')),
    row('CPU time of the import and `createNode`', 'ms', aboveBare('startMs')),
    row('Resident memory above bare Node.js', 'MB', aboveBare('residentMb')),
  ];
}

async function handover(): Promise<Row[]> {
  const contests = systems.map((system) => new Contest(system, 'apart'));
  await Promise.all(contests.map((contest) => contest.start()));
  const times = contests.map((): number[] => []);
  for (let round = 0; round < rounds; round += 1)
    for (const [side, contest] of contests.entries())
      times[side]!.push((await contest.measure('term', Math.random() * 500)).failoverMs);
  for (const contest of contests) contest.stop();
  return [row('First handover of a process', 'ms', times.map(median))];
}

async function idle(): Promise<Row[]> {
  const clusters = systems.map((system) => new GossipingCluster(system, MEMBERS));
  await Promise.all(clusters.map((cluster) => cluster.start()));
  await sleep(seconds * 500);
  const usedMs = (): number[] =>
    clusters.map(({ members }) => mean(members.slice(SEEDS).map((it) => cpuMs(it.program.pid))));
  const [fromMs, before] = [performance.now(), usedMs()];
  await sleep(seconds * 1_000);
  const shares = usedMs().map((ms, i) => (100 * (ms - before[i]!)) / (performance.now() - fromMs));
  for (const cluster of clusters) cluster.stop();
  return [row('Idle CPU of a member', '%', shares)];
}

const rows: Row[] = [];
for (const part of parts) rows.push(...(await part()));
report([
  {
    title: 'Weight',
    method:
      'Both releases are packed, installed into empty projects, and measured in turns or side by ' +
      `side. Times and memory are medians of ${rounds} new processes, and every node has a key. ` +
      'The handover is the [failover](#failover) after SIGTERM, from a leader that has never ' +
      `handed over to a candidate that has never led. Idle CPU is the mean over ${seconds} s of those of ${MEMBERS} members ` +
      'that do not vote, with the default `bind`.',
    columns: ['Bellwether', `Release ${values.release}`, 'Ratio'],
    rows,
  },
]);
process.exit();
