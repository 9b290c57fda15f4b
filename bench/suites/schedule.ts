import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePorts } from '../../cli/demo/demo-processes.ts';
import { program } from '../support/program.ts';
import type { InstanceLine, InstanceOptions } from './schedule/cron-instance.ts';
import { sleep } from '../support/agents.ts';
import { debianVersion } from '../adapters/system.ts';
import { report, versionOf } from '../support/results.ts';
import { atExit, temporaryFolder, writeKeyFile } from '../support/scratch.ts';
import type { Row } from '../support/table.ts';

/**
 * A cron job under kills, beside node-cron with a lock in Redis.
 *
 * Kills the instance that runs a cron job, around each of its due times, and counts the runs that
 * are missed, doubled and late. Bellwether runs with both guarantees, each with and without
 * `releaseOnExit`. All systems run at the same time, with three instances each.
 * `npm run bench -- schedule [KILLS]`.
 */
const INSTANCE = program(import.meta.resolve('./schedule/cron-instance.ts'));
const NAMES = ['n1', 'n2', 'n3'];
/** Longer than a failover, the repeated run, and the wait of a restarted voter. */
const PERIOD_MS = 6_000;
const JOB_MS = 500;
/** Kills are spread evenly from this long before the due time until this long after the run. */
const AROUND_MS = 250;
const LATE_MS = 1_000;
/** Five processes that start at once would take both cores from the failovers and companions. */
const RESTART_MS = 1_000;

interface Setup extends Pick<InstanceOptions, 'system' | 'releaseOnExit'> {
  readonly title: string;
}

const OURS: readonly Setup[] = [
  { title: 'Bellwether, `at-least-once`', system: 'at-least-once', releaseOnExit: false },
  { title: 'Bellwether, `at-most-once`', system: 'at-most-once', releaseOnExit: false },
  {
    title: 'Bellwether, `at-least-once` with `releaseOnExit`',
    system: 'at-least-once',
    releaseOnExit: true,
  },
  {
    title: 'Bellwether, `at-most-once` with `releaseOnExit`',
    system: 'at-most-once',
    releaseOnExit: true,
  },
];
const REDIS: Setup = {
  title: 'node-cron with a lock in Redis',
  system: 'redis',
  releaseOnExit: false,
};

const sleepUntil = (atMs: number): Promise<void> => sleep(Math.max(0, atMs - Date.now()));

/** Three instances of one system. A killed one is started again. */
class Service {
  readonly lines: InstanceLine[] = [];
  readonly setup: Setup;
  readonly #ports: InstanceOptions['ports'];
  readonly #folder = temporaryFolder();
  #starts = 0;
  readonly #children = new Map<string, ChildProcess>();

  constructor(setup: Setup, ports: InstanceOptions['ports']) {
    this.setup = setup;
    this.#ports = ports;
    for (const name of NAMES) this.#start(name);
  }

  /** Whether all instances have started. With one still down, the next kill would end the quorum. */
  get isWhole(): boolean {
    return this.lines.filter(({ is }) => is === 'ready').length === this.#starts;
  }

  /** Kills the instance that has begun a run or become the leader last. */
  async killRunner(): Promise<void> {
    const { name } = this.lines.findLast(({ is }) => is === 'begun' || is === 'leads')!;
    const victim = this.#children.get(name)!;
    victim.kill('SIGKILL');
    await once(victim, 'exit');
    await sleep(RESTART_MS);
    this.#start(name);
  }

  stop(): void {
    for (const child of this.#children.values()) child.kill('SIGKILL');
  }

  #start(name: string): void {
    this.#starts += 1;
    const options: InstanceOptions = {
      system: this.setup.system,
      releaseOnExit: this.setup.releaseOnExit,
      name,
      cron: `*/${PERIOD_MS / 1_000} * * * * *`,
      jobMs: JOB_MS,
      ports: this.#ports,
      stateDir: join(this.#folder, name),
      keyFile,
    };
    const child = spawn(process.execPath, [INSTANCE, JSON.stringify(options)], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    createInterface({ input: child.stdout }).on('line', (text) =>
      this.lines.push(JSON.parse(text) as InstanceLine),
    );
    this.#children.set(name, child);
  }
}

function cellsOf({ lines }: Service, dueTimes: readonly number[]): readonly number[] {
  const runs = dueTimes.map((dueMs) => {
    const of = (is: InstanceLine['is']): InstanceLine[] =>
      lines.filter((line) => line.is === is && line.dueMs === dueMs);
    const [begun, done] = [of('begun'), of('done')];
    // The lateness of the attempt that got the work done.
    const lateMs = done[0] === undefined ? 0 : done[0].atMs - JOB_MS - dueMs;
    return { begun: begun.length, done: done.length, lateMs };
  });
  const count = (fits: (run: (typeof runs)[number]) => boolean): number => runs.filter(fits).length;
  return [
    count(({ done }) => done === 0),
    count(({ done }) => done > 1),
    count(({ begun, done }) => begun > 1 && done === 1),
    count(({ lateMs }) => lateMs > LATE_MS),
    Math.max(...runs.map(({ lateMs }) => lateMs)),
  ];
}

const kills = Number(process.argv[2] ?? 100);
if (!Number.isInteger(kills) || kills < 1)
  throw new Error('KILLS must be a whole number from 1 on');
const folder = temporaryFolder();
const keyFile = writeKeyFile(folder);
const [redisPort, ...ports] = await freePorts(1 + OURS.length * NAMES.length);
const redisFlags = ['--bind', '127.0.0.1', '--port', String(redisPort), '--dir', folder];
const redis = spawn('redis-server', redisFlags, { stdio: 'ignore' });
await once(redis, 'spawn').catch((cause: unknown) => {
  throw new Error('redis-server does not start; on Debian: apt-get install redis-server', {
    cause,
  });
});
const portsFrom = (first: number): InstanceOptions['ports'] =>
  Object.fromEntries(NAMES.map((name, i) => [name, ports[first + i]!]));
const services = [
  ...OURS.map((setup, i) => new Service(setup, portsFrom(i * NAMES.length))),
  new Service(REDIS, { redis: redisPort! }),
];
atExit(() => {
  for (const service of services) service.stop();
  redis.kill('SIGKILL');
});

const isUp = ({ isWhole, lines }: Service): boolean =>
  isWhole && lines.some(({ is }) => is === 'done');
for (let waitedMs = 0; !services.every(isUp); waitedMs += 100) {
  if (waitedMs > 60_000) throw new Error('the instances have not run their job within a minute');
  await sleep(100);
}
const firstMs = (Math.floor(Date.now() / PERIOD_MS) + 1) * PERIOD_MS;
/** All of them count, also those without a kill. */
const dueTimes: number[] = [];
for (let killed = 0; killed < kills;) {
  if (dueTimes.length > 10 * kills) throw new Error('killed instances do not come back');
  const dueMs = firstMs + dueTimes.length * PERIOD_MS;
  dueTimes.push(dueMs);
  await sleepUntil(dueMs - AROUND_MS + ((killed + 0.5) / kills) * (JOB_MS + 2 * AROUND_MS));
  if (!services.every(({ isWhole }) => isWhole)) continue;
  await Promise.all(services.map((service) => service.killRunner()));
  killed += 1;
}
await sleepUntil(dueTimes.at(-1)! + PERIOD_MS);

const columns = services.map((service) => cellsOf(service, dueTimes));
const labels = [
  'Runs missed',
  'Runs completed twice',
  'Runs cut short and repeated',
  'Runs over 1 s late',
  'Latest run',
];
const rows = labels.map((label, i): Row => {
  const unit = label === 'Latest run' ? 'ms' : '';
  const cells = columns.map((column) => ({ value: column[i]!, unit }));
  // To repeat a run is the purpose of at-least-once, so fewer repeats are not better.
  return label.endsWith('repeated') ? { label, cells } : { label, cells, better: 'lower' };
});
const method =
  `Three instances run a job of ${JOB_MS / 1_000} s that is due every ${PERIOD_MS / 1_000} s. ` +
  `The instance that leads, or that ran the job last, is killed ${kills} times, and started ` +
  `again ${RESTART_MS / 1_000} s later. The kills are spread evenly from ${AROUND_MS} ms before the due time until as long ` +
  `after the run. The test covers ${dueTimes.length} due times, with at most one kill ` +
  "each. A run is missed if no attempt completed it. Bellwether's instances are " +
  'voters with a key, state directories and a lease of 2 s. node-cron takes a key for each due ' +
  'time with `SET NX`, in one Redis server that is never killed. That lock is at-most-once, and ' +
  'has no leader whose lease must run out.';
const titles = services.map(({ setup }) => setup.title);
report([{ title: 'A cron job under kills', method, columns: titles, rows }], {
  versions: {
    'node-cron': versionOf('bench/node_modules/node-cron'),
    Redis: debianVersion('redis-server'),
  },
});
process.exit();
