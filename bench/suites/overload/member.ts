import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Admin from '../../../src/admin/index.ts';
import type * as Library from '../../../src/index.ts';
import { obey } from '../../support/obey.ts';
import { WATCH } from './loop-watch.ts';

// A node of the build in that folder, in a process of its own.
const [options, dist] = process.argv.slice(2) as [string, string];
const { createNode } = (await import(join(dist, 'index.js'))) as typeof Library;
const node = await createNode(JSON.parse(options) as Library.NodeOptions);

let running = 0;

async function job({ signal }: Library.Lease): Promise<void> {
  running += 1;
  await new Promise((end) => signal.addEventListener('abort', end));
  running -= 1;
}

async function until(isDone: () => boolean, everyMs: number): Promise<void> {
  while (!isDone()) await sleep(everyMs);
}

const orders = {
  ...WATCH,
  address: (): string => node.self.address,
  ready: (): Promise<void> => node.withLock(node.name, () => {}),
  async serve(socket: string): Promise<void> {
    const { serveAdmin } = (await import(join(dist, 'admin.js'))) as typeof Admin;
    await serveAdmin(node, { socket });
  },
  lead(prefix: string, count: number): void {
    for (let i = 0; i < count; i += 1) void node.lead(`${prefix}-${i}`, job);
  },
  untilRunning: (count: number): Promise<void> => until(() => running >= count, 10),
  async schedule(count: number): Promise<void> {
    for (let i = 0; i < count; i += 1) void node.schedule(`tenant-${i}`, '0 3 * * *', () => {});
    await until(() => node.isHeld(`tenant-${count - 1}`), 50);
  },
  close: (): Promise<void> => node.close(),
};

export type Orders = typeof orders;
obey(orders);
