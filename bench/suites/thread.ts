import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { NodeOptions } from '../../src/index.ts';
import type { Orders } from './thread/service.ts';

/**
 * Measures `maxBlockMs`, with the default timings. Prints the figures of docs/benchmarks.md.
 *
 * `npm run bench:thread -- [cost] [failover] [names=COUNT] [blocks=SECONDS]`; `blocks` needs root.
 */
const SERVICE = fileURLToPath(new URL('thread/service.js', import.meta.url));
const VOTERS = ['n1', 'n2', 'n3'];
const MODES = { without: {}, with: { maxBlockMs: 60_000 } } as const;
const TURNS = 5;
const KILLS = 10;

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

const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1]!;

function print(what: string, [plain, threaded]: readonly number[], digits = 0): void {
  const [a, b] = [plain!, threaded!];
  const relation = `${(b / a).toFixed(2)} ×, ${b >= a ? '+' : ''}${(b - a).toFixed(digits)}`;
  console.log(`${what}: ${a.toFixed(digits)} without, ${b.toFixed(digits)} with (${relation})`);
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
  print(
    'resident memory, MB',
    idle.map(({ rssMb }) => rssMb),
    1,
  );
  print(
    'idle CPU, ms/s',
    idle.map(({ cpuMsPerSecond }) => cpuMsPerSecond),
    2,
  );
  print('locks/s, one caller', await inTurns(pair, (node) => node.ask('locks', 1, 1_000)));
  print('locks/s, 64 callers', await inTurns(pair, (node) => node.ask('locks', 64, 1_000)));
  print('saves/s, one caller', await inTurns(pair, (node) => node.ask('saves', 1_000)));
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
  print('failover after kill -9, median ms', times.map(median));
  print(
    'failover after kill -9, worst ms',
    times.map((all) => Math.max(...all)),
  );
  await Promise.all(leaders.map((node) => node.kill()));
}

/** Three network namespaces on a bridge. Each node leads one name, and bids for all three. */
async function blocks(seconds: number): Promise<void> {
  const space = (name: string): string => `bw-thread-${process.pid}-${name}`;
  const sh = (script: string): void => void execFileSync('sh', ['-ec', script]);
  process.on('exit', () =>
    sh(['hub', ...VOTERS].map((name) => `ip netns delete ${space(name)}`).join('\n')),
  );
  sh(`ip netns add ${space('hub')}; ip -n ${space('hub')} link add hub up type bridge`);
  const hosts = VOTERS.map((name, i) => {
    sh(`ip netns add ${space(name)}
      ip -n ${space('hub')} link add ${name} master hub up type veth peer eth0 netns ${space(name)}
      ip -n ${space(name)} address add 10.77.0.${i + 1}/24 dev eth0
      ip -n ${space(name)} link set eth0 up; ip -n ${space(name)} link set lo up`);
    const options = { name, bind: '0.0.0.0:7946', seeds: ['10.77.0.1'], maxBlockMs: 10_000 };
    return new Service(options, ['ip', 'netns', 'exec', space(name)]);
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
