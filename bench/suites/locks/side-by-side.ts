import { once } from 'node:events';
import type { ClusterNode } from '../../../src/index.ts';
import { sleep } from '../../support/agents.ts';
import type { EtcdCluster } from './etcd-cluster.ts';
import { writtenBytes } from '../../support/process-figures.ts';
import { median } from '../../support/statistics.ts';
import { type Row, formatNumber } from '../../support/table.ts';

/** V8 has optimised the code of a client and of the voters after this many calls. */
export const WARM_CALLS = 3_000;
export const COLD_CALLS = 200;
/** The systems take turns, so that a change in the machine's load hits all. */
export const TURNS = 5;
const SAVED_VALUES = 1_000;
const SHORT_BYTES = 200;
/** Saves for the row of bytes written. */
const WRITTEN_SAVES = 1_000;
const HANDOVERS = 60;
/** Time for a new candidate to reach all servers. */
const SETTLE_MS = 25;
const ETCD_LEASE_SECONDS = 600;

type Pair = readonly [ClusterNode, ClusterNode];

/** The systems, and their clients in this process. */
export interface Sides {
  /** Two clients for each of our clusters. */
  readonly pairs: readonly Pair[];
  /** The process id of one voter of each. */
  readonly voters: readonly number[];
  readonly etcd: EtcdCluster;
  /** How long each system is measured for one rate. */
  readonly ms: number;
}

type Step = (worker: number) => Promise<unknown>;

async function perSecond(workers: number, step: Step, ms: number): Promise<number> {
  const fromMs = performance.now();
  let done = 0;
  const work = async (_: unknown, worker: number): Promise<void> => {
    for (; performance.now() - fromMs < ms; done += 1) await step(worker);
  };
  await Promise.all(Array.from({ length: workers }, work));
  return (done * 1_000) / (performance.now() - fromMs);
}

/** @returns Calls per second. */
async function repeat(workers: number, step: Step, calls: number): Promise<number> {
  const fromMs = performance.now();
  const each = Math.ceil(calls / workers);
  const work = async (_: unknown, worker: number): Promise<void> => {
    for (let done = 0; done < each; done += 1) await step(worker);
  };
  await Promise.all(Array.from({ length: workers }, work));
  return (each * workers * 1_000) / (performance.now() - fromMs);
}

/** Single calls also get a row for cold code, because a service that locks seldom stays there. */
async function compare(
  what: string,
  { workers, ms }: { readonly workers: number; readonly ms: number },
  ...steps: Step[]
): Promise<readonly Row[]> {
  const cold: number[] = [];
  for (const step of steps) cold.push(await repeat(workers, step, COLD_CALLS));
  const rates = steps.map((): number[] => []);
  for (const step of steps) await repeat(workers, step, WARM_CALLS);
  for (let turn = 0; turn < TURNS; turn += 1)
    for (const [i, step] of steps.entries())
      rates[i]!.push(await perSecond(workers, step, ms / TURNS));
  const row = (label: string, values: readonly number[]): Row => ({
    label,
    cells: values.map((value) => ({ value, unit: '/s' })),
    better: 'higher',
  });
  const warm = { ...row(what, rates.map(median)), chart: true };
  return workers === 1 ? [row(`${what}, cold`, cold), warm] : [warm];
}

async function written(
  label: string,
  steps: readonly Step[],
  pids: readonly number[],
): Promise<Row> {
  const cells = [];
  for (const [i, step] of steps.entries()) {
    const before = writtenBytes(pids[i]!);
    await repeat(1, step, WRITTEN_SAVES);
    cells.push({ value: (writtenBytes(pids[i]!) - before) / WRITTEN_SAVES / 1_000, unit: 'kB' });
  }
  return { label, cells, better: 'lower' };
}

/** All of etcd's locks share one lease, as those of its own mutex do. */
export async function locks({ pairs, etcd, ms }: Sides, workers: number): Promise<readonly Row[]> {
  const client = etcd.client();
  const { ID: lease } = await client.leaseClient.leaseGrant({ TTL: ETCD_LEASE_SECONDS });
  return compare(
    `Lock and release, ${workers} at a time`,
    { workers, ms },
    ...pairs.map(
      ([node]): Step =>
        async (i) =>
          (await node.campaign(`lock${i}`)).release(),
    ),
    async (i) => {
      const key = `lock${i}`;
      const take = client.put(key).value('').lease(lease);
      const { succeeded } = await client.if(key, 'Create', '==', 0).then(take).commit();
      if (!succeeded) throw new Error(`etcd refused ${key}`);
      await client.delete().key(key);
    },
  );
}

/** Each system holds 1,000 values before the first save counts. */
export async function saves(
  { pairs, voters, etcd, ms }: Sides,
  workers: number,
  bytes = SHORT_BYTES,
): Promise<readonly Row[]> {
  let count = 0;
  // A voter does not fetch a long value that it has, so each one must be new.
  const nextValue = (): string => `${(count += 1)}`.padEnd(bytes, 'x');
  const client = etcd.client();
  const names = Array.from({ length: SAVED_VALUES }, (_, i) => `item${i}`);
  const leases = await Promise.all(
    pairs.map(([node]) => Promise.all(names.map((name) => node.campaign(name)))),
  );
  const ours = leases.map(
    (ofNode): Step =>
      (i) =>
        ofNode[i]!.save(nextValue()),
  );
  const theirs: Step = (i) => client.put(names[i]!).value(nextValue()).exec();
  try {
    for (const step of [...ours, theirs]) await Promise.all(names.map((_, i) => step(i)));
    const saved = bytes === SHORT_BYTES ? 'saves' : `saves of ${formatNumber(bytes)} bytes`;
    const what = `Durable ${saved}, ${formatNumber(workers)} at a time`;
    const rows = await compare(what, { workers, ms }, ...ours, theirs);
    if (workers > 1) return rows;
    const label = `Written to one server's disk for a save of ${formatNumber(bytes)} bytes`;
    return [...rows, await written(label, [...ours, theirs], [...voters, etcd.firstPid])];
  } finally {
    await Promise.all(leases.flat().map((lease) => lease.release()));
  }
}

/** Two candidates pass one name back and forth. */
export async function handover({ pairs, etcd }: Sides): Promise<readonly Row[]> {
  const clients = [etcd.client(), etcd.client()] as const;
  const { ID: session } = await clients[0].leaseClient.leaseGrant({ TTL: ETCD_LEASE_SECONDS });
  const keyOf = (turn: number): string => `baton/${turn}`;
  const ours = pairs.map((): number[] => []);
  const theirs: number[] = [];
  const leases = await Promise.all(pairs.map(([node]) => node.campaign('baton')));
  await clients[0].put(keyOf(0)).value('').lease(session);
  for (let turn = 1; turn <= HANDOVERS; turn += 1) {
    for (const [i, pair] of pairs.entries()) {
      const next = pair[turn % 2]!.campaign('baton');
      await sleep(SETTLE_MS);
      const fromMs = performance.now();
      const released = leases[i]!.release();
      leases[i] = await next;
      ours[i]!.push(performance.now() - fromMs);
      await released;
    }

    // etcd's election: a candidate watches the key before its own, then looks for older ones.
    const [leader, candidate] = [clients[(turn - 1) % 2]!, clients[turn % 2]!];
    await candidate.put(keyOf(turn)).value('').lease(session);
    const watcher = await candidate
      .watch()
      .key(keyOf(turn - 1))
      .create();
    const isGone = once(watcher, 'delete');
    await sleep(SETTLE_MS);
    const fromMs = performance.now();
    const resigned = leader
      .delete()
      .key(keyOf(turn - 1))
      .exec();
    await isGone;
    await candidate.getAll().prefix('baton/').keys();
    theirs.push(performance.now() - fromMs);
    await Promise.all([resigned, watcher.cancel()]);
  }
  await Promise.all(leases.map((lease) => lease.release()));
  const cells = [...ours, theirs].map((times) => ({ value: median(times), unit: 'ms' }));
  return [{ label: 'From resigning until the next node leads', cells, better: 'lower' }];
}
