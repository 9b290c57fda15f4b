import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as Library from '../../src/index.ts';
import { freePorts } from '../../cli/demo/demo-processes.ts';
import { monoMs } from '../../cli/common/output.ts';
import { sleep } from '../support/agents.ts';
import { childrenOf, privateMb } from '../support/process-figures.ts';
import { unpackRelease } from '../support/release.ts';
import { ROOT, report } from '../support/results.ts';
import { temporaryFolder, writeKeyFile } from '../support/scratch.ts';
import { median, sum, summary } from '../support/statistics.ts';
import type { Row } from '../support/table.ts';

/**
 * Failover with and without `releaseOnExit`, and beside release 0.5.
 *
 * Measures how long an election has no leader after `kill -9` of the leader, with and without
 * `releaseOnExit`. Two clusters of three voters run at the same time, on loopback, with the default
 * timings. Then each release is killed with its companion and started again at once.
 * `npm run bench -- kill [KILLS]`.
 */
const NAMES = ['n1', 'n2', 'n3'];
/** How long it takes, after all voters answer, until every node has a session with each of them. */
const SETTLE_MS = 1_500;

interface Start {
  /** The file to import. */
  readonly library: string;
  readonly name: string;
  readonly ports: readonly number[];
  readonly keyFile: string;
  readonly releaseOnExit: boolean;
  readonly stateDir?: string;
}

interface Setup extends Pick<Start, 'library' | 'releaseOnExit'> {
  /** Kills the companion too, and starts the node again at once, as systemd can. */
  readonly isSupervised?: boolean;
}

interface Measured {
  readonly failoversMs: readonly number[];
  readonly companionsMb: readonly number[];
}

async function lead({ library, name, ports, ...options }: Start): Promise<void> {
  const { createNode } = (await import(pathToFileURL(library).href)) as typeof Library;
  const at = ports.map((port) => `127.0.0.1:${port}`);
  const bind = at[NAMES.indexOf(name)]!;
  const cluster = `kill-${ports[0]}`;
  const node = await createNode({ name, cluster, bind, seeds: at, voters: NAMES, ...options });
  process.on('disconnect', () => process.exit());
  const timer = setInterval(() => {
    if (!node.health().ready) return;
    clearInterval(timer);
    process.send!({ ready: name });
  }, 50);
  await node.lead('job', () => void process.send!({ name, leadsMs: monoMs() }));
}

async function measure(
  { isSupervised = false, ...setup }: Setup,
  kills: number,
): Promise<Measured> {
  const ports = await freePorts(NAMES.length);
  const keyFile = writeKeyFile(temporaryFolder());
  const state = isSupervised ? { stateDir: temporaryFolder() } : {};
  const children = new Map<string, ChildProcess>();
  const ready = new Set<string>();
  let leader = { name: '', leadsMs: 0 };
  const start = (name: string): void => {
    const args = [JSON.stringify({ name, ports, keyFile, ...setup, ...state } satisfies Start)];
    const child = fork(fileURLToPath(import.meta.url), args);
    child.on('message', (news: typeof leader | { ready: string }) => {
      if ('ready' in news) ready.add(news.ready);
      else leader = news;
    });
    children.set(name, child);
  };
  for (const name of NAMES) start(name);
  const failoversMs: number[] = [];
  const companionsMb: number[] = [];
  for (let i = 0; i < kills; i += 1) {
    while (leader.name === '' || ready.size < NAMES.length) await sleep(10);
    await sleep(SETTLE_MS + Math.random() * 500); // at any time between two renewals
    const { name } = leader;
    const victim = children.get(name)!;
    const companions = childrenOf(victim.pid!);
    companionsMb.push(sum(companions.map(privateMb)));
    if (isSupervised) for (const pid of companions) process.kill(pid, 'SIGKILL');
    const killedMs = monoMs();
    victim.kill('SIGKILL');
    await once(victim, 'exit');
    ready.delete(name);
    if (isSupervised) start(name);
    while (leader.leadsMs < killedMs) await sleep(10);
    failoversMs.push(leader.leadsMs - killedMs);
    if (!isSupervised) start(name);
  }
  for (const child of children.values()) child.kill('SIGKILL');
  return { failoversMs, companionsMb };
}

function beside(
  label: string,
  unit: string,
  now: readonly number[],
  before: readonly number[],
): Row {
  const ratio = { value: median(now) / median(before) };
  return { label, cells: [summary(now, unit), summary(before, unit), ratio] };
}

const argument = process.argv[2] ?? '10';
if (argument.startsWith('{')) {
  await lead(JSON.parse(argument) as Start);
} else {
  const kills = Number(argument);
  const ours = { library: join(ROOT, 'dist/index.js'), releaseOnExit: true };
  const released = { ...ours, library: unpackRelease('0.5') };
  const all = await Promise.all([
    measure({ ...ours, releaseOnExit: false }, kills),
    measure(ours, kills),
  ]);
  // The start of a process counts in these times, so each cluster has the machine to itself.
  const now = await measure({ ...ours, isSupervised: true }, kills);
  const before = await measure({ ...released, isSupervised: true }, kills);
  report([
    {
      title: 'Failover with releaseOnExit',
      method:
        'With `releaseOnExit`, a companion process releases the lease of a process that dies, so ' +
        'the next leader waits only for `crashDrainMs`, 0.2 s. It does not help if the host is ' +
        'cut off. Three voters run on loopback with a key and a lease of 2 s. The leader is ' +
        `killed ${argument} times.`,
      columns: ['Without', 'With `releaseOnExit`'],
      rows: [
        {
          label: 'Failover after `kill -9`',
          cells: all.map(({ failoversMs }) => summary(failoversMs, 'ms')),
        },
      ],
    },
    {
      title: 'A restart with releaseOnExit',
      method:
        'The same voters have state directories. The leader is killed together with its ' +
        `companion and started again at once, ${argument} times. The new process releases the ` +
        'lease of the old one. Memory is what the companion has written and shares with no ' +
        'other process.',
      columns: ['Bellwether', 'Release 0.5', 'Ratio'],
      rows: [
        beside('Failover after `kill -9` and a restart', 'ms', now.failoversMs, before.failoversMs),
        beside('Private memory of the companion', 'MB', now.companionsMb, before.companionsMb),
      ],
    },
  ]);
  process.exit();
}
