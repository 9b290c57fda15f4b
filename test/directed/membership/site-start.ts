import { us } from '../../../src/common/clocks.ts';
import { Kind } from '../../../src/membership/wire/messages.ts';
import type { Directed } from '../directed.ts';
import { Cluster, type Packet, type Process, lan } from './world.ts';

const SIZE = 60;

const sum = (all: readonly Process[], counter: string): number =>
  all.reduce((total, { core }) => total + (core.counters[counter] ?? 0), 0);
const gossipOf = ({ packets }: Cluster): number =>
  packets.filter(({ message }) => message.kind === Kind.gossip).length;
const heldFailed = (all: readonly Process[]): boolean =>
  all.some(({ events }) => events.some(({ text }) => text.startsWith('failed')));

/** Starts a crowd through a seed that reads each datagram 0.8 s late, until all know all. */
function crowd(latenessMs: number): { cluster: Cluster; all: readonly Process[] } {
  const cluster = new Cluster({ config: lan });
  const seed = cluster.start('n1', []);
  const queue: Packet[] = [];
  const deliver = ({ from, to, message }: Packet): void => cluster.inject(from, to, message);
  cluster.record = true;
  cluster.drop = (packet) => packet.to === seed.address && queue.push(packet) > 0;
  const all = [seed];
  const isWhole = (): boolean => all.every(({ core }) => core.others === SIZE - 1);
  for (let step = 0; !isWhole(); step += 1) {
    if (step === 1_000) throw new Error('the cluster did not form');
    if (all.length < SIZE) all.push(cluster.start(`n${all.length + 1}`, [seed.address]));
    all.at(-1)!.latenessUs = us(latenessMs);
    cluster.run(20);
    while ((queue[0]?.atUs ?? Infinity) + us(800) < cluster.nowUs) deliver(queue.shift()!);
  }
  cluster.drop = () => false;
  queue.forEach(deliver);
  return { cluster, all };
}

const SERVICE = '10.96.0.10:7946';

/**
 * Starts members whose only seed is a virtual address.
 *
 * @param turns For each member, the members to which its new flows go. The last one repeats.
 * @param flowMs The balancer forgets a flow that has been silent for so long.
 */
function behindBalancer(turns: readonly (readonly number[])[], flowMs: number): Cluster {
  const cluster = new Cluster({ config: lan });
  const flows = turns.map(() => ({ turn: -1, usedUs: -Infinity }));
  const addressOf = (index: number): string => `10.0.0.${index + 1}:7946`;
  cluster.drop = ({ atUs, from, to, message }) => {
    if (to !== SERVICE) return false;
    const index = turns.findIndex((_, i) => addressOf(i) === from);
    const [flow, targets] = [flows[index]!, turns[index]!];
    if (atUs - flow.usedUs > us(flowMs)) flow.turn += 1;
    flow.usedUs = atUs;
    cluster.inject(from, addressOf(targets[flow.turn] ?? targets.at(-1)!), message);
    return true;
  };
  for (const i of turns.keys()) cluster.start(`n${i}`, [SERVICE], { address: addressOf(i) });
  return cluster;
}

/** Scripts about the first minute of a large cluster, and about the cost of its gossip. */
export const SITE_START_SCRIPTS: readonly Directed[] = [
  {
    id: 'crowd-polls-seed',
    says: 'members that are short of CPU poll a slow seed, and others gossip (member.J8)',
    run: () => {
      const [shared, own] = [crowd(20), crowd(0)];
      if (sum(own.all, 'sync.poll') > 0) return 'members with CPUs of their own have polled';
      if (heldFailed(shared.all)) return 'a running member was declared failed';
      const [less, more] = [gossipOf(shared.cluster), gossipOf(own.cluster)];
      return 3 * less < more ? null : `${less} datagrams of gossip, and ${more} without polling`;
    },
  },
  {
    id: 'polling-ends',
    says: 'tags spread during the polling, and a dead seed is soon found after it (member.J8)',
    run: () => {
      const { cluster, all } = crowd(20);
      const last = all.at(-1)!;
      last.core.setTags({ door: 'open' }, cluster.nowUs);
      cluster.run(1_500);
      if (all.some(({ core }) => core.members.get(last.name)!.tags['door'] !== 'open'))
        return 'a tag has not reached everybody';
      cluster.run(10_000);
      cluster.kill(all[0]!);
      cluster.run(4_000);
      return last.state('n1') === 'failed' ? null : 'the dead seed still counts as running';
    },
  },
  {
    id: 'young-and-busy',
    says: 'busy members find a partition as soon in their first minute as later (member.G3)',
    run: () => {
      const cluster = new Cluster({ config: lan });
      const all = cluster.grow(30);
      for (let i = 0; i < 15; i += 1) {
        for (const process of all) process.latenessUs = us(i % 2 === 0 ? 160 : 0);
        cluster.run(200);
      }
      const few = new Set(all.slice(26).map(({ address }) => address));
      cluster.drop = ({ from, to }) => few.has(from) !== few.has(to);
      for (let i = 0; i < 24; i += 1) {
        for (const process of all) process.latenessUs = us(i % 3 === 0 ? 160 : 0);
        cluster.run(400);
      }
      const wrong = all.filter(({ core, address }) => core.others !== (few.has(address) ? 3 : 25));
      return wrong.length === 0 ? null : `${wrong.length} lists are still wrong`;
    },
  },
  {
    id: 'tags-beside-pauses',
    says: 'changing tags do not hold back a refutation (member.G4)',
    run: () => {
      const cluster = new Cluster({ config: lan });
      const all = cluster.grow(40);
      for (let step = 0; step < 800; step += 1) {
        const [writer, sleeper] = [all[step % 40]!, all[Math.floor(step / 80)]!];
        if (step % 80 === 30) cluster.pause(sleeper);
        if (step % 80 === 68) cluster.resume(sleeper);
        if (writer.inbox === null)
          writer.core.setTags({ readings: String(step).padEnd(300) }, cluster.nowUs);
        cluster.run(50);
      }
      return heldFailed(all) ? 'a pause of 1.9 s has ended in a verdict' : null;
    },
  },
  {
    id: 'distance-is-no-crowd',
    says: 'only the delay beyond that of the network counts, and only at first (session.S16)',
    run: () => {
      const cluster = new Cluster({ config: lan });
      Object.assign(cluster.net, { delayUs: us(90), jitterUs: 0 });
      const { core } = cluster.grow(18)[9]!;
      const firstUs = core.crowdDelayUs(us(200));
      cluster.run(60_000);
      const laterUs = core.crowdDelayUs(us(200));
      return firstUs === us(20) && laterUs === 0 ? null : `${firstUs} and ${laterUs} microseconds`;
    },
  },
  {
    id: 'distant-seed',
    says: 'one repeated request to a distant seed starts no polling (member.J8)',
    run: () => {
      const cluster = new Cluster({ config: lan });
      const [seed] = cluster.grow(18);
      Object.assign(cluster.net, { delayUs: us(160), jitterUs: 0 });
      const node = cluster.start('far', [seed!.address]);
      node.latenessUs = us(20);
      cluster.run(5_000);
      if (node.core.others !== 18) return 'it has not joined';
      return sum([node], 'sync.poll') === 0 ? null : 'it has polled';
    },
  },
  {
    id: 'balanced-seed',
    says: 'members unite although a balancer has sent them to themselves or in pairs (member.J9)',
    run: () => {
      const splits = [
        { turns: [[0, 1], [2], [1]], flowMs: 30_000, withinMs: 45_000 },
        { turns: [[1], [1], [3, 0], [3]], flowMs: 30_000, withinMs: 45_000 },
        { turns: [[0, 1], [1]], flowMs: 120_000, withinMs: 300_000 },
      ];
      for (const { turns, flowMs, withinMs } of splits) {
        const cluster = behindBalancer(turns, flowMs);
        cluster.run(20_000);
        if (cluster.agree()) return 'the balancer has not split them';
        if (!cluster.runUntil(() => cluster.agree(), withinMs - 20_000))
          return `${turns.length} members are still apart after ${withinMs} ms`;
      }
      return null;
    },
  },
  {
    id: 'replaced-behind-balancer',
    says: 'a seed is asked soon when the member behind it is gone (member.J9)',
    run: () => {
      const cluster = behindBalancer([[0], [0]], 30_000);
      cluster.run(130_000);
      cluster.kill(cluster.processes[0]!);
      const successor = cluster.start('successor', []);
      cluster.drop = (packet) => {
        if (packet.to !== SERVICE) return false;
        cluster.inject(packet.from, successor.address, packet.message);
        return true;
      };
      return cluster.runUntil(() => cluster.agree(), 20_000) ? null : 'the successor stays alone';
    },
  },
  {
    id: 'cost-of-a-join',
    says: 'one join costs each of 40 members at most 12 datagrams (member.G4)',
    run: () => {
      const cluster = new Cluster({ config: lan });
      const all = cluster.grow(40);
      cluster.run(5_000);
      cluster.record = true;
      cluster.start('new', [all[0]!.address]);
      cluster.run(500);
      if (!cluster.agree()) return 'some members do not know of the join';
      cluster.run(2_000);
      const each = gossipOf(cluster) / cluster.living.length;
      return each <= 12 ? null : `${each} datagrams from each`;
    },
  },
];
