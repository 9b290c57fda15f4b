import { writeSync } from 'node:fs';
import type * as Library from '../../../src/index.ts';
import { sleep } from '../../support/agents.ts';

// One instance of a service with a cron job. It writes a line when a run begins, and when it is done.

export interface InstanceOptions {
  readonly system: Library.Guarantee | 'redis';
  readonly releaseOnExit: boolean;
  readonly name: string;
  readonly cron: string;
  readonly jobMs: number;
  /** The UDP ports of all instances by name, or the port of Redis. */
  readonly ports: Readonly<Record<string, number>>;
  readonly stateDir: string;
  readonly keyFile: string;
}

export interface InstanceLine {
  readonly is: 'ready' | 'leads' | 'begun' | 'done';
  readonly name: string;
  readonly dueMs: number;
  readonly atMs: number;
}

const { system, releaseOnExit, name, cron, jobMs, ports, stateDir, keyFile } = JSON.parse(
  process.argv[2]!,
) as InstanceOptions;

/** Writes at once, so that a kill loses no line. */
function say(is: InstanceLine['is'], dueMs = 0): void {
  writeSync(1, `${JSON.stringify({ is, name, dueMs, atMs: Date.now() } satisfies InstanceLine)}\n`);
}

async function job(due: Date): Promise<void> {
  say('begun', due.getTime());
  await sleep(jobMs);
  say('done', due.getTime());
}

process.stdin.on('end', () => process.exit()).resume();
if (system === 'redis') {
  const [{ schedule }, { Redis }] = await Promise.all([import('node-cron'), import('ioredis')]);
  const redis = new Redis({ host: '127.0.0.1', port: ports['redis']! });
  // One key for each due time, which is not released. A lock that is released after the run would
  // let an instance whose clock is behind run it again.
  schedule(cron, async ({ date }) => {
    const due = new Date(Math.floor(date.getTime() / 1_000) * 1_000);
    const isMine = await redis.set(`job:${due.getTime()}`, name, 'PX', 60_000, 'NX');
    if (isMine !== null) await job(due);
  });
  await redis.ping();
} else {
  const { createNode } = await import('../../support/shipped.ts');
  const node = await createNode({
    name,
    cluster: `${system}-${releaseOnExit}`,
    bind: `127.0.0.1:${ports[name]}`,
    voters: Object.keys(ports),
    seeds: Object.values(ports).map((port) => `127.0.0.1:${port}`),
    stateDir,
    keyFile,
    releaseOnExit,
  });
  node.on('elected', () => say('leads'));
  void node.schedule('job', cron, ({ due }) => job(due), { guarantee: system });
  while (!node.health().ready) await sleep(20);
}
say('ready');
