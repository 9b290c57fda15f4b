import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { createNode } from '../../src/index.ts';
import { freePorts } from '../../cli/demo/demo-processes.ts';
import { monoMs } from '../../cli/common/output.ts';
import { sleep } from '../support/agents.ts';
import { report } from '../support/results.ts';
import { temporaryFolder, writeKeyFile } from '../support/scratch.ts';
import { summary } from '../support/statistics.ts';

/**
 * Failover with and without `releaseOnExit`.
 *
 * Measures how long an election has no leader after `kill -9` of the leader, with and without
 * `releaseOnExit`. Two clusters of three voters run at the same time, on loopback, with the default
 * timings. `npm run bench -- kill [KILLS]`.
 */
const NAMES = ['n1', 'n2', 'n3'];
/** How long it takes, after all voters answer, until every node has a session with each of them. */
const SETTLE_MS = 1_500;

interface Start {
  readonly name: string;
  readonly ports: readonly number[];
  readonly keyFile: string;
  readonly releaseOnExit: boolean;
}

async function lead({ name, ports, ...options }: Start): Promise<void> {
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

async function measure(releaseOnExit: boolean, kills: number): Promise<readonly number[]> {
  const ports = await freePorts(NAMES.length);
  const keyFile = writeKeyFile(temporaryFolder());
  const children = new Map<string, ChildProcess>();
  const ready = new Set<string>();
  let leader = { name: '', leadsMs: 0 };
  const start = (name: string): void => {
    const args = [JSON.stringify({ name, ports, keyFile, releaseOnExit } satisfies Start)];
    const child = fork(fileURLToPath(import.meta.url), args);
    child.on('message', (news: typeof leader | { ready: string }) => {
      if ('ready' in news) ready.add(news.ready);
      else leader = news;
    });
    children.set(name, child);
  };
  for (const name of NAMES) start(name);
  const times: number[] = [];
  for (let i = 0; i < kills; i += 1) {
    while (leader.name === '' || ready.size < NAMES.length) await sleep(10);
    await sleep(SETTLE_MS + Math.random() * 500); // at any time between two renewals
    const { name } = leader;
    const victim = children.get(name)!;
    const killedMs = monoMs();
    victim.kill('SIGKILL');
    await once(victim, 'exit');
    ready.delete(name);
    while (leader.leadsMs < killedMs) await sleep(10);
    times.push(leader.leadsMs - killedMs);
    start(name);
  }
  for (const child of children.values()) child.kill('SIGKILL');
  return times;
}

const argument = process.argv[2] ?? '10';
if (argument.startsWith('{')) {
  await lead(JSON.parse(argument) as Start);
} else {
  const modes = [false, true];
  const all = await Promise.all(modes.map((mode) => measure(mode, Number(argument))));
  report([
    {
      title: 'Failover with releaseOnExit',
      method:
        'With `releaseOnExit`, a companion process releases the lease of a process that dies, so ' +
        'the next leader waits only for `crashDrainMs`, 0.2 s. It does not help if the host is ' +
        'cut off. Three voters run on loopback with a key and a lease of 2 s. The leader is ' +
        `killed ${argument} times.`,
      columns: ['Without', 'With `releaseOnExit`'],
      rows: [{ label: 'Failover after `kill -9`', cells: all.map((ms) => summary(ms, 'ms')) }],
    },
  ]);
  process.exit();
}
