import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Admin from '../../../src/admin/index.ts';
import type * as Library from '../../../src/index.ts';
import { internalsOf } from '../../../src/internals.ts';
import { obey } from '../../support/obey.ts';
import { processorMs } from '../../support/process-figures.ts';

// A node of the library in that file, in a process of its own.
const [options, library] = process.argv.slice(2) as [string, string];
const { createNode } = (await import(library)) as typeof Library;
const node = await createNode(JSON.parse(options) as Library.NodeOptions);

const NOTES = 3_000;
const NIGHT_MS = 12 * 3_600_000;
const LOOK_MS = 2;
let runs = 0;
let longestMs = 0;
let looking: NodeJS.Timeout | undefined;

async function perSecond(forMs: number, step: () => Promise<unknown>): Promise<number> {
  const fromMs = performance.now();
  let done = 0;
  for (; performance.now() - fromMs < forMs; done += 1) await step();
  return (done * 1_000) / (performance.now() - fromMs);
}

function heapBytes(): number {
  globalThis.gc!();
  return process.memoryUsage().heapUsed;
}

const orders = {
  address: (): string => node.self.address,
  async ready(members: number): Promise<void> {
    while (!node.health().ready || node.members.length < members) await sleep(50);
  },
  lead: (): void => void node.lead('poller', () => {}),
  locks: (forMs: number): Promise<number> => perSecond(forMs, () => node.withLock('x', () => {})),
  async saves(forMs: number): Promise<number> {
    const lease = await node.campaign('record');
    return perSecond(forMs, () => lease.save('position')).finally(lease.release);
  },
  schedule(count: number, cron: string): void {
    for (let i = 0; i < count; i += 1)
      void node.schedule(`${node.name}-${i}`, cron, () => (runs += 1));
  },
  runs: (): number => runs,
  /** Notes a night of runs, half of them failed. @returns The most heap that it took. */
  async fill(): Promise<number> {
    const before = heapBytes();
    let most = 0;
    for (let i = 1; i <= NOTES; i += 1) {
      const atMs = Date.now() - NIGHT_MS * (1 - i / NOTES);
      const run = { name: `tenant-${i % 200}`, term: 2 ** 43 + i, attempt: 1, spanMs: 40 };
      const detail = i % 2 === 0 ? '' : `connect ECONNREFUSED 10.0.0.9:5432 for order ${i}`;
      const outcome = detail === '' ? 'done' : 'failed';
      internalsOf(node).port.note({ kind: 'run', ...run, atMs, dueMs: atMs, outcome, detail });
      if (i % 100 === 0) await sleep(1);
      if (i % 100 === 0 && i > NOTES - 300) most = Math.max(most, heapBytes() - before);
    }
    return most;
  },
  async serve(socket: string): Promise<void> {
    const { serveAdmin } = (await import(join(dirname(library), 'admin.js'))) as typeof Admin;
    await serveAdmin(node, { socket });
  },
  /** Counts CPU time, because a process among so many also waits for a core. */
  watchLoop(): void {
    let lastMs = processorMs(process.pid).busy;
    longestMs = 0;
    looking = setInterval(() => {
      const { busy } = processorMs(process.pid);
      [longestMs, lastMs] = [Math.max(longestMs, busy - lastMs), busy];
    }, LOOK_MS);
  },
  longestBlockMs(): number {
    clearInterval(looking);
    return longestMs;
  },
};

export type Orders = typeof orders;
obey(orders);
