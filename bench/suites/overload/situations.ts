import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { NodeProcess } from '../../support/node-process.ts';
import { peakMemoryMb } from '../../support/process-figures.ts';
import { temporaryFolder, writeKeyFile } from '../../support/scratch.ts';
import type { Orders as BareOrders } from './bare.ts';
import type { Orders as ClientOrders } from './clients.ts';
import type { Orders } from './member.ts';

const VOTERS = ['n1', 'n2', 'n3'];
const LEASES = 10_000;
const CLIENTS = 1_000;
const SCHEDULES = 1_500;

type Member = NodeProcess<Orders>;

interface Cluster {
  readonly dist: string;
  /** The node under load, its socket, and the node that takes over from it. */
  readonly busy: Member;
  readonly socket: string;
  readonly standby: Member;
}

export type Figures = Readonly<Record<string, readonly [value: number, unit: string]>>;
export type Situation = (cluster: Cluster) => Promise<Figures>;

/** Begins a burst of work. */
type Load = (cluster: Cluster) => Promise<{
  readonly untilServed: () => Promise<void>;
  readonly end?: () => Promise<Figures>;
}>;

const programOf = (name: string): string => fileURLToPath(new URL(`${name}.js`, import.meta.url));

async function msOf(work: Promise<unknown>): Promise<number> {
  const fromMs = performance.now();
  await work;
  return performance.now() - fromMs;
}

async function command(
  { dist, socket }: Cluster,
  verb: string,
  ...words: string[]
): Promise<{ readonly isOk: boolean; readonly output: string }> {
  const args = [join(dist, 'cli/main.js'), verb, '--socket', socket, ...words];
  const child = spawn(process.execPath, args);
  const [out, err] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ]);
  return { isOk: child.exitCode === 0, output: out + err };
}

/** @param flags Of Node.js, for the node under load. */
export async function measure(
  dist: string,
  situation: Situation,
  flags: string[],
): Promise<Figures> {
  const stateDir = temporaryFolder();
  const shared = { voters: VOTERS, bind: '127.0.0.1:0', stateDir, keyFile: writeKeyFile(stateDir) };
  const start = (name: string, seeds: string[], execArgv: string[] = []): Member =>
    new NodeProcess(name, { ...shared, name, seeds }, execArgv, [programOf('member'), dist]);
  const busy = start('n1', [], flags);
  const seeds = [await busy.ask('address')];
  const members = [busy, start('n2', seeds), start('n3', seeds)];
  const socket = join(stateDir, 'admin.sock');
  await Promise.all([busy.ask('serve', socket), ...members.map((one) => one.ask('ready'))]);
  const figures = await situation({ dist, busy, socket, standby: members[1]! });
  const peakMb = peakMemoryMb(busy.child.pid!);
  await Promise.all(members.map((one) => one.stop()));
  return { ...figures, 'peak memory': [peakMb, 'MB'] };
}

export const bids: Load = async ({ busy }) => {
  await busy.ask('lead', 'job', LEASES);
  return { untilServed: () => busy.ask('untilRunning', LEASES) };
};

export const clients: Load = async ({ socket }) => {
  const crowd = new NodeProcess<ClientOrders>('clients', {}, [], [programOf('clients')]);
  await crowd.ask('connect', socket, CLIENTS);
  return {
    untilServed: () => crowd.ask('untilGranted'),
    end: async () => {
      const lost = await crowd.ask('lost');
      await crowd.stop();
      return { 'leases lost': [lost, ''] };
    },
  };
};

export const lockBehind =
  (load: Load | null): Situation =>
  async (cluster) => {
    const burst = await load?.(cluster);
    let isServed = burst === undefined;
    const served = burst && msOf(burst.untilServed().finally(() => (isServed = true)));
    const times: number[] = [];
    let failures = 0;
    do {
      const lock = command(cluster, 'lock', `free-${times.length}`, '--wait-ms', '0', '--', 'true');
      times.push(await msOf(lock));
      if (!(await lock).isOk) failures += 1;
    } while (!isServed);
    return {
      'slowest command': [Math.max(...times), 'ms'],
      'false timeouts': [failures, ''],
      ...(served && { 'whole burst served': [await served, 'ms'] }),
      ...(await burst?.end?.()),
    };
  };

export const cordonBehind =
  (load: Load | null): Situation =>
  async (cluster) => {
    const { busy, standby } = cluster;
    await busy.ask('lead', 'moves', 1);
    await busy.ask('untilRunning', 1);
    await standby.ask('lead', 'moves', 1);
    await sleep(300);
    const burst = await load?.(cluster);
    const cordon = command(cluster, 'cordon');
    const [movedMs, answeredMs] = await Promise.all([
      msOf(standby.ask('untilRunning', 1)),
      msOf(cordon),
    ]);
    const { output } = await cordon;
    if (!/switch/.test(output)) throw new Error(`cordon gave no verdict: ${output}`);
    await burst?.untilServed(); // so that the peak memory is that of the same work
    return {
      'job runs on its successor': [movedMs, 'ms'],
      verdict: [answeredMs, 'ms'],
      ...(await burst?.end?.()),
    };
  };

export const closing: Situation = async ({ busy }) => {
  await busy.ask('schedule', SCHEDULES);
  await sleep(2_000); // each takes its controls, and saves its first record
  await busy.ask('watchLoop');
  const tookMs = await msOf(busy.ask('close'));
  await sleep(50);
  return { 'longest block': [await busy.ask('longestBlockMs'), 'ms'], closed: [tookMs, 'ms'] };
};

export const losing: Situation = async (cluster) => {
  const { busy } = cluster;
  const { untilServed } = await bids(cluster);
  await untilServed();
  await sleep(500);
  await busy.ask('watchLoop');
  await busy.ask('freeze', 2_500);
  const backMs = await msOf(sleep(500).then(untilServed));
  return {
    'longest block': [await busy.ask('longestBlockMs'), 'ms'],
    'the same in a bare program': [await bareBlockMs(), 'ms'],
    'all jobs run again': [backMs, 'ms'],
  };
};

async function bareBlockMs(): Promise<number> {
  const bare = new NodeProcess<BareOrders>('bare', {}, [], [programOf('bare')]);
  await bare.ask('hold', LEASES);
  await sleep(300);
  await bare.ask('watchLoop');
  await bare.ask('lose');
  await sleep(50);
  return bare.ask('longestBlockMs').finally(() => bare.stop());
}
