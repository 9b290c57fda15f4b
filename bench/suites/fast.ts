import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { bellwetherFast } from '../adapters/bellwether.ts';
import { etcdFastest } from '../adapters/etcd.ts';
import { settingsOf, versionsOf } from '../adapters/index.ts';
import { keepalivedFastest } from '../adapters/keepalived.ts';
import { zookeeperFastest } from '../adapters/zookeeper.ts';
import { chosen, countOf, refuse } from '../support/arguments.ts';
import { Program } from '../support/processes.ts';
import { report } from '../support/results.ts';
import { summary } from '../support/statistics.ts';
import type { Cell, Row } from '../support/table.ts';
import { Contest, type Outcome, WATCH_MS } from './failover/contest.ts';

/**
 * The preset `fast` beside etcd, ZooKeeper and keepalived at their fastest. Needs root.
 *
 * `[--systems bellwether,etcd] [--rounds 15] [--warm-up 600] [--idle-seconds 30] [--minutes 20]`.
 * The systems run side by side: first the faults, then the idle time, then the minutes of load.
 */
const { values } = parseArgs({
  options: {
    systems: { type: 'string' },
    rounds: { type: 'string', default: '15' },
    'warm-up': { type: 'string', default: '600' },
    'idle-seconds': { type: 'string', default: '30' },
    minutes: { type: 'string', default: '20' },
  },
});
const systems = chosen('--systems', values.systems, {
  bellwether: bellwetherFast,
  etcd: etcdFastest,
  zookeeper: zookeeperFastest,
  keepalived: keepalivedFastest,
});
const rounds = countOf('--rounds', values.rounds);
const warmUpSeconds = countOf('--warm-up', values['warm-up'], 0);
const idleSeconds = countOf('--idle-seconds', values['idle-seconds']);
const minutes = Number(values.minutes);
if (!(minutes > 0)) refuse(`--minutes must be above 0, not "${values.minutes}"`);
const versions = versionsOf(systems);

/** The longest cycle of any system: etcd's renewals, and its search for expired leases. */
const PHASES_MS = 1_000;

async function faults(contest: Contest): Promise<Record<'kill' | 'cut', Outcome[]>> {
  const outcomes = { kill: [] as Outcome[], cut: [] as Outcome[] };
  for (let round = 0; round < rounds; round += 1)
    for (const fault of ['kill', 'cut'] as const) {
      const delayMs = ((round + Math.random()) / rounds) * PHASES_MS;
      outcomes[fault].push(await contest.measure(fault, delayMs));
    }
  return outcomes;
}

const contests = systems.map((system) => new Contest(system, 'apart'));

/** Says when each system is through, because a run is long and a tuned system may never settle. */
const inAll = <T>(phase: string, work: (contest: Contest) => Promise<T>): Promise<T[]> =>
  Promise.all(
    contests.map(async (contest) => {
      const result = await work(contest);
      console.error(`${Math.round(process.uptime())} s: ${contest.system.title} has ${phase}`);
      return result;
    }),
  );

await inAll('started', (contest) => contest.start());
const outcomes = await inAll('had its faults', faults);
const idle = await inAll('idled', (contest) =>
  contest.idle(warmUpSeconds * 1_000, idleSeconds * 1_000),
);
const cores = availableParallelism();
const busy = Array.from(
  { length: cores },
  () => new Program(['sh', '-c', 'while :; do :; done'], null),
);
const losses = await inAll('had its load', (contest) => contest.losses(minutes * 60_000));
for (const program of busy) program.kill('SIGKILL');

const row = <T>(label: string, all: readonly T[], cellOf: (one: T) => Cell): Row => ({
  label,
  cells: all.map(cellOf),
  better: 'lower',
});
const failover = (some: readonly Outcome[]): Cell =>
  summary(
    some.map(({ failoverMs }) => failoverMs),
    'ms',
  );
const overlaps = outcomes.map(({ cut }) => cut.map(({ overlapMs }) => overlapMs!));
/** There is no figure if all candidates have lost their sessions and ended. */
const percent = (value: number | null): Cell =>
  value === null || Number.isNaN(value) ? null : { value, unit: '%' };

report(
  [
    {
      title: 'The fastest settings',
      method:
        'As [failover](#failover), but each system is tuned for speed, and all run side by side. ' +
        `The leader gets each fault ${rounds} times. CPU is the mean share of one core over ` +
        `${idleSeconds} s, after ${warmUpSeconds} s without a fault. ` +
        `For the last row, ${cores} processes keep all cores busy, and ` +
        "Bellwether's leader also replaces a heap of two million live objects as fast as it can. " +
        "The other systems' candidates are processes without an application, so its garbage " +
        `collection does not reach them.\n\n${settingsOf(systems)}`,
      columns: systems.map(({ title }) => title),
      rows: [
        { ...row('Failover after `kill -9`', outcomes, ({ kill }) => failover(kill)), chart: true },
        { ...row('Failover after a cut', outcomes, ({ cut }) => failover(cut)), chart: true },
        row(`Cuts with two leaders at once, of ${rounds}`, overlaps, (all) => ({
          value: all.filter((ms) => ms > 0).length,
        })),
        row(
          `Longest time with two leaders, watched for ${WATCH_MS / 1_000} s`,
          overlaps,
          (all) => ({
            value: Math.max(...all),
            unit: 'ms',
          }),
        ),
        row('Idle CPU of a voter or server', idle, ({ server }) => percent(server)),
        row('Idle CPU of a candidate', idle, ({ candidate }) => percent(candidate)),
        row(`Leases lost in ${minutes} min of load`, losses, (value) => ({ value })),
      ],
    },
  ],
  { versions },
);
process.exit();
