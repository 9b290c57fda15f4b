import { setTimeout as sleep } from 'node:timers/promises';
import { type NodeOptions, createNode } from '../../../src/index.ts';
import { cpuMs } from '../../support/process-figures.ts';

// One node in a process of its own. Its parent calls the functions of `orders`.
const node = await createNode(JSON.parse(process.argv[2]!) as NodeOptions);
const counts = { lost: 0, suspected: 0, failed: 0, blocks: 0, blockedMs: 0, jobs: 0 };
for (const event of ['lost', 'suspected', 'failed'] as const)
  node.on(event, () => (counts[event] += 1));

const monoMs = (): number => Number(process.hrtime.bigint()) / 1e6;

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  counts.blocks += 1;
  counts.blockedMs += ms;
}

async function perSecond(
  workers: number,
  ms: number,
  step: (worker: number) => Promise<unknown>,
): Promise<number> {
  const fromMs = monoMs();
  let done = 0;
  const work = async (_: unknown, worker: number): Promise<void> => {
    for (; monoMs() - fromMs < ms; done += 1) await step(worker);
  };
  await Promise.all(Array.from({ length: workers }, work));
  return (done * 1_000) / (monoMs() - fromMs);
}

const orders = {
  async ready(): Promise<string> {
    while (!node.health().ready) await sleep(50);
    return node.self.address;
  },
  /** Resolves with the time at which the job begins. */
  lead: (name: string): Promise<number> =>
    new Promise((resolve) => void node.lead(name, () => ((counts.jobs += 1), resolve(monoMs())))),
  async idle(ms: number): Promise<{ cpuMsPerSecond: number; rssMb: number }> {
    const before = cpuMs(process.pid);
    await sleep(ms);
    return {
      cpuMsPerSecond: ((cpuMs(process.pid) - before) * 1_000) / ms,
      rssMb: process.memoryUsage.rss() / 1e6,
    };
  },
  locks: (workers: number, ms: number): Promise<number> =>
    perSecond(workers, ms, (worker) => node.withLock(`${node.name}-${worker}`, () => {})),
  async saves(ms: number): Promise<number> {
    const lease = await node.campaign(`${node.name}-record`);
    return perSecond(1, ms, () => lease.save('position')).finally(lease.release);
  },
  /** Takes that many names, blocks for 5 s, and counts the leases that are still held. */
  async names(count: number): Promise<{ takenMs: number; held: number; rssMb: number }> {
    const fromMs = monoMs();
    const leases = await Promise.all(
      Array.from({ length: count }, (_, i) => node.campaign(`${node.name}/${i}`)),
    );
    const takenMs = monoMs() - fromMs;
    block(5_000);
    const held = leases.filter((lease) => lease.held).length;
    return { takenMs, held, rssMb: process.memoryUsage.rss() / 1e6 };
  },
  /** Blocks for up to 5 s at a time, with up to a second in between. */
  async blockAtRandom(ms: number): Promise<typeof counts> {
    for (const endMs = monoMs() + ms; monoMs() < endMs; await sleep(Math.random() * 1_000))
      block(Math.random() * 5_000);
    return counts;
  },
};
export type Orders = typeof orders;

process.on('message', ([id, name, args]: [number, keyof Orders, unknown[]]) => {
  void (Reflect.apply(orders[name], orders, args) as Promise<unknown>).then((value) =>
    process.send!([id, value]),
  );
});
process.on('disconnect', () => process.exit());
process.send!([0, null]);
