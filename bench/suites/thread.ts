import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { NodeOptions } from '../../src/index.ts';
import type { Orders } from './thread/service.ts';
import { Network } from '../support/network.ts';
import { report } from '../support/results.ts';
import { temporaryFolder, writeKeyFile } from '../support/scratch.ts';
import { median, summary } from '../support/statistics.ts';
import type { Row } from '../support/table.ts';

/**
 * The cost of `maxBlockMs`.
 *
 * It runs with the default timings.
 *
 * `npm run bench -- thread [cost] [failover] [names=COUNT] [blocks=SECONDS]`; `blocks` needs root.
 */
const SERVICE = fileURLToPath(new URL('thread/service.js', import.meta.url));
const VOTERS = ['n1', 'n2', 'n3'];
const MODES = { without: { maxBlockMs: false }, with: { maxBlockMs: 60_000 } } as const;
const TURNS = 5;
const KILLS = 10;

const keyFile = writeKeyFile(temporaryFolder());
const rows: Row[] = [];

class Service {
  static readonly all: Service[] = [];
  readonly child: ChildProcess;
  readonly #waiting = new Map<number, (value: unknown) => void>();
  readonly #started = new Promise((resolve) => this.#waiting.set(0, resolve));

  constructor(options: NodeOptions, prefix: readonly string[] = []) {
    const all = {
      cluster: `thread-${process.pid}`,
      bind: '127.0.0.1:0',
      voters: VOTERS,
      keyFile,
      ...options,
    };
    const [command, ...args] = [...prefix, process.execPath, SERVICE, JSON.stringify(all)];
    this.child = spawn(command, args, { stdio: ['ignore', 'inherit', 'ignore', 'ipc'] });
    this.child.on('message', ([id, value]: [number, unknown]) => this.#waiting.get(id)!(value));
    this.child.on('exit', (code) => {
      if (code !== null) throw new Error(`${options.name} has ended with code ${code}`);
    });
    Service.all.push(this);
  }

  async ask<Name extends keyof Orders>(
    name: Name,
    ...args: Parameters<Orders[Name]>
  ): Promise<Awaited<ReturnType<Orders[Name]>>> {
    await this.#started;
    const id = this.#waiting.size;
    this.child.send([id, name, args]);
    return (await new Promise<unknown>((resolve) => this.#waiting.set(id, resolve))) as Awaited<
      ReturnType<Orders[Name]>
    >;
  }

  async kill(): Promise<void> {
    if (this.child.kill('SIGKILL')) await once(this.child, 'exit');
  }
}

function addRow(label: string, values: readonly number[], unit: string): void {
  rows.push({ label, cells: values.map((value) => ({ value, unit })) });
}

/** Starts three voters on loopback. @returns A function that adds a node in each mode. */
async function cluster(): Promise<(name: string) => Promise<Service[]>> {
  const first = new Service({
    name: VOTERS[0]!,
    bind: `127.0.0.1:${20_000 + (process.pid % 10_000)}`,
  });
  const seeds = [`127.0.0.1:${20_000 + (process.pid % 10_000)}`];
  const others = VOTERS.slice(1).map((name) => new Service({ name, seeds }));
  await Promise.all([first, ...others].map((voter) => voter.ask('ready')));
  return async (name) => {
    const pair = Object.entries(MODES).map(
      ([mode, options]) => new Service({ name: `${name}-${mode}`, seeds, ...options }),
    );
    await Promise.all(pair.map((node) => node.ask('ready')));
    return pair;
  };
}

/** The two nodes take turns, so that a change in the machine's load hits both. */
async function inTurns(
  pair: readonly Service[],
  measure: (node: Service) => Promise<number>,
): Promise<number[]> {
  const rates = pair.map((): number[] => []);
  for (let turn = 0; turn <= TURNS; turn += 1)
    for (const [i, node] of pair.entries()) rates[i]!.push(await measure(node));
  return rates.map((all) => median(all.slice(1))); // the first turn warms up
}

async function cost(pair: readonly Service[]): Promise<void> {
  await Promise.all(pair.map((node, i) => node.ask('lead', `idle-${i}`)));
  await sleep(12_000); // V8 collects the garbage of the start after about 8 s
  const idle = await Promise.all(pair.map((node) => node.ask('idle', 20_000)));
  addRow(
    'Resident memory',
    idle.map(({ rssMb }) => rssMb),
    'MB',
  );
  addRow(
    'Idle CPU, all threads',
    idle.map(({ cpuMsPerSecond }) => cpuMsPerSecond / 10),
    '%',
  );
  for (const callers of [1, 64]) {
    const rates = await inTurns(pair, (node) => node.ask('locks', callers, 1_000));
    addRow(`\`withLock\`, ${callers} at a time`, rates, '/s');
  }
  addRow('`save`, 1 at a time', await inTurns(pair, (node) => node.ask('saves', 1_000)), '/s');
  await Promise.all(pair.map((node) => node.kill()));
}

/** Kills the leaders of both modes at the same moment. The next leader has the same mode. */
async function failover(add: (name: string) => Promise<Service[]>): Promise<void> {
  let leaders = await add('first');
  await Promise.all(leaders.map((node, i) => node.ask('lead', `job-${i}`)));
  const times: number[][] = [[], []];
  for (let kill = 0; kill < KILLS; kill += 1) {
    const next = await add(`next${kill}`);
    const begins = Promise.all(next.map((node, i) => node.ask('lead', `job-${i}`)));
    await sleep(700 + Math.random() * 500); // at any time between two renewals
    const killedMs = Number(process.hrtime.bigint()) / 1e6;
    await Promise.all(leaders.map((node) => node.kill()));
    for (const [i, atMs] of (await begins).entries()) times[i]!.push(atMs - killedMs);
    leaders = next;
  }
  rows.push({ label: 'Failover after `kill -9`', cells: times.map((ms) => summary(ms, 'ms')) });
  await Promise.all(leaders.map((node) => node.kill()));
}

/** Three network namespaces on a bridge. Each node leads one name, and bids for all three. */
async function blocks(seconds: number): Promise<void> {
  const network = new Network(VOTERS.length);
  const seeds = [network.hosts[0]!.address];
  const hosts = network.hosts.map(({ name, namespace }) => {
    const options = { name, bind: '0.0.0.0:7946', seeds, maxBlockMs: 10_000 };
    return new Service(options, ['ip', 'netns', 'exec', namespace]);
  });
  await Promise.all(hosts.map((host) => host.ask('ready')));
  await Promise.all(hosts.map((host, i) => host.ask('lead', `job-${i}`)));
  for (const [i, host] of hosts.entries())
    for (const step of [1, 2]) void host.ask('lead', `job-${(i + step) % hosts.length}`);
  const counts = await Promise.all(hosts.map((host) => host.ask('blockAtRandom', seconds * 1_000)));
  console.table(counts.map((one) => ({ ...one, blockedMs: Math.round(one.blockedMs) })));
}

const wanted = new Map(
  process.argv.slice(2).map((word) => word.split('=') as [string, string | undefined]),
);
if (wanted.size === 0) for (const part of ['cost', 'failover']) wanted.set(part, undefined);
if (wanted.has('blocks')) await blocks(Number(wanted.get('blocks') ?? 300));
if (['cost', 'failover', 'names'].some((part) => wanted.has(part))) {
  const add = await cluster();
  if (wanted.has('cost')) await cost(await add('cost'));
  if (wanted.has('failover')) await failover(add);
  if (wanted.has('names')) {
    const [, threaded] = await add('names');
    console.table([await threaded!.ask('names', Number(wanted.get('names') ?? 65_536))]);
  }
}
await Promise.all(Service.all.map((service) => service.kill()));
const method =
  'With `maxBlockMs`, the node runs in a worker thread. One node with the option runs beside one ' +
  'without, on loopback, with a key and three voters that have no state directories. Each leads ' +
  `one name. A rate is the median of ${TURNS} turns. Each leader is killed ${KILLS} times.`;
const columns = ['Without', 'With `maxBlockMs`'];
if (rows.length > 0) report([{ title: 'The cost of maxBlockMs', method, columns, rows }]);
