import type { Directed } from '../directed.ts';
import { Cluster, type Process, lan } from './world.ts';

const SERVERS = 3;

const countOf = (among: readonly Process[], counter: string): number =>
  among.reduce((sum, { core }) => sum + (core.counters[counter] ?? 0), 0);

/** Three servers and 24 clients, which reach only the servers and the others of their group. */
function isolatedClients(groupSize: number): Cluster {
  const cluster = new Cluster({ config: lan });
  const clients = cluster.grow(SERVERS + 24).slice(SERVERS);
  const groups = new Map(clients.map(({ address }, i) => [address, Math.floor(i / groupSize)]));
  cluster.drop = ({ from, to }) =>
    groups.has(from) && groups.has(to) && groups.get(from) !== groups.get(to);
  cluster.run(30_000);
  return cluster;
}

/** How often the living suspect each other within so many milliseconds. */
function falseSuspicions(cluster: Cluster, ms: number): number {
  const fromUs = cluster.nowUs;
  cluster.run(ms);
  const texts = new Set(cluster.living.map(({ name }) => `suspect ${name}`));
  return cluster.living
    .flatMap(({ events }) => events)
    .filter(({ atUs, text }) => atUs >= fromUs && texts.has(text)).length;
}

/** Thirty members, in the order in which they watch each other. */
function ring(): { cluster: Cluster; all: readonly Process[] } {
  const cluster = new Cluster({ config: lan });
  const all = [...cluster.grow(30)];
  cluster.record = true;
  cluster.run(10_000);
  const successorOf = ({ address }: Process): Process => {
    const sent = cluster.packets.filter(
      ({ from, message }) => from === address && 'target' in message,
    );
    const pingsTo = (other: Process): number =>
      sent.filter(({ to }) => to === other.address).length;
    return all.reduce((most, other) => (pingsTo(other) > pingsTo(most) ? other : most));
  };
  const order = [all[0]!];
  while (order.length < all.length) order.push(successorOf(order.at(-1)!));
  return { cluster, all: order };
}

/** Scripts about whom a node asks to relay a probe, and what it concludes from their answers. */
export const RELAY_SCRIPTS: readonly Directed[] = [
  {
    id: 'isolated-clients',
    says: 'clients that reach only the servers suspect nobody, also when one dies (member.D13)',
    run: () => {
      const cluster = isolatedClients(1);
      const [server, client] = [cluster.living[0]!, cluster.living[10]!];
      if (falseSuspicions(cluster, 10_000) > 0) return 'running clients are suspected';
      cluster.kill(server);
      if (falseSuspicions(cluster, 20_000) > 0) return "a server's death makes clients suspect";
      cluster.kill(client);
      return cluster.runUntil(() => cluster.agree(), 30_000) ? null : 'a death stays unknown';
    },
  },
  {
    id: 'isolated-groups',
    says: 'a client keeps the relay that works, although it hears its neighbours too (member.D13)',
    run: () =>
      falseSuspicions(isolatedClients(4), 10_000) > 0 ? 'running clients are suspected' : null,
  },
  {
    id: 'neighbours-lost-together',
    says: 'a node that finds its successor silent probes the next ones at once (member.D14)',
    run: () => {
      const { cluster, all } = ring();
      const [watcher, lost] = [all[0]!, all.slice(1, 5)];
      const silent = new Set(lost.map(({ address }) => address));
      cluster.drop = ({ from, to }) => silent.has(from) || silent.has(to);
      const isKnown = (): boolean => lost.every(({ name }) => watcher.state(name) === 'failed');
      return cluster.runUntil(isKnown, 3_500) ? null : 'the loss is not known after 3.5 s';
    },
  },
  {
    id: 'cut-off-watcher',
    says: 'a node that is cut off does not walk round the ring (member.D14)',
    run: () => {
      const { cluster, all } = ring();
      const { address } = all[0]!;
      cluster.drop = ({ from, to }) => from === address || to === address;
      const before = countOf([all[0]!], 'probe.ring');
      cluster.run(5_500);
      const count = countOf([all[0]!], 'probe.ring') - before;
      return count <= 2 ? null : `it has probed ${count} successors`;
    },
  },
];
