import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { Lease, NodeOptions, VotersChange } from '../../src/index.ts';
import { sleep } from './agents.ts';
import { obey } from './obey.ts';
import { cpuMs, memoryMb, peakMemoryMb } from './process-figures.ts';
import { createNode } from './shipped.ts';

// The program of a `NodeProcess`: one node, which does what its parent orders.
const RESOLUTION_MS = 5;

/** The time, CPU time and memory that the process had used when `createNode` resolved. */
export type StartCost = Readonly<Record<'elapsedMs' | 'cpuMs' | 'memoryMb', number>>;

const node = await createNode(JSON.parse(process.argv[2]!) as NodeOptions);
const startCost: StartCost = {
  elapsedMs: performance.now(),
  cpuMs: cpuMs(process.pid),
  memoryMb: memoryMb(process.pid),
};
const delay = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
let leases: Lease[] = [];
let lost = 0;
node.on('lost', () => (lost += 1));

const valueOf = ({ name }: Lease, bytes: number): string => name.padEnd(bytes, '.');

const orders = {
  address: (): string => node.self.address,
  startCost: (): StartCost => startCost,
  close: (): Promise<void> => node.close(),
  async ready(): Promise<void> {
    while (!node.health().ready) await sleep(20);
  },
  /** Resolves when this node leads all of the names. */
  async take(prefix: string, count: number): Promise<void> {
    const names = Array.from({ length: count }, (_, i) => prefix + i);
    leases = await Promise.all(names.map((name) => node.campaign(name)));
  },
  async save(bytes: number): Promise<void> {
    await Promise.all(leases.map((lease) => lease.save(valueOf(lease, bytes))));
  },
  /** How many of the names that this node still leads lack the value that `save` gave them. */
  async countWrong(bytes: number): Promise<number> {
    const held = leases.filter((lease) => lease.held);
    const values = await Promise.all(held.map((lease) => lease.saved()));
    return held.filter((lease, i) => values[i] !== valueOf(lease, bytes)).length;
  },
  async changeVoters(change: VotersChange): Promise<void> {
    await node.changeVoters(change);
  },
  /** The delays are those since the last call, which also starts their measurement. */
  figures() {
    const beyondMs = (ns: number): number => Math.max(0, ns / 1e6 - RESOLUTION_MS);
    const delays = { p99Ms: beyondMs(delay.percentile(99)), worstMs: beyondMs(delay.max) };
    delay.reset();
    delay.enable();
    return { ...delays, lost, peakMb: peakMemoryMb(process.pid) };
  },
};

export type Orders = typeof orders;
obey(orders);
