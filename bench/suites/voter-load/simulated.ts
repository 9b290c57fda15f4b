import { type Port, socketOf } from '../../../sim/run/transports.ts';
import type { Machine } from '../../../sim/testing/machine.ts';
import { Machines } from '../../../sim/testing/machines.ts';
import { MachineClock } from '../../../sim/world/clock.ts';
import { ClusterNode } from '../../../src/cluster-node.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import type { Runtime } from '../../../src/common/runtime.ts';
import { settingsOf } from '../../../src/options/options.ts';
import { DatagramMessageTransport } from '../../../src/transport/message-transport.ts';
import { sum } from '../../support/statistics.ts';
import type { Load } from './load.ts';
import { type Crowd, TIMES, VOTERS, compete, leasesOf } from './workload.ts';

const IP_UDP_BYTES = 28;
const JOIN_EVERY_MS = 7;
const SETTLE_MS = 15_000;

const addressOf = (index: number): string => `10.0.${index >> 8}.${index & 0xff}:7946`;

/** Three voters and a crowd in virtual time, with the real codec. */
class SimulatedCluster {
  readonly machines = new Machines();
  readonly counts = { elected: 0, lost: 0 };
  /** The real time that the voters' code has taken. */
  votersMs = 0;
  #size = 0;

  add(name: string): Machine {
    const index = (this.#size += 1);
    const address = addressOf(index);
    const settings = settingsOf({ name, voters: VOTERS, ...TIMES }, 'host', address, null);
    const isVoter = VOTERS.includes(name);
    const machine = this.machines.add({
      label: name,
      address,
      cluster: 'bench',
      clock: new MachineClock(0, 0, false),
      boot: index,
      seed: index,
      build: (port, runtime) => {
        const socket = socketOf(isVoter ? this.#timedPort(port) : port);
        const wire = new DatagramMessageTransport(socket, port.cluster, silentLogger);
        const clocks = isVoter ? this.#timedRuntime(runtime) : runtime;
        return new ClusterNode(settings, wire, clocks, silentLogger, null);
      },
    });
    void machine.node.open(VOTERS.map((_, i) => addressOf(i + 1)));
    return machine;
  }

  async run(ms: number): Promise<void> {
    await this.machines.find(() => null, ms);
  }

  /** The sum of one counter over the voters. */
  total(counter: string): number {
    const voters = this.machines.all.slice(0, VOTERS.length);
    return sum(voters.map(({ node }) => node.metrics()[counter]!));
  }

  #timedPort(port: Port): Port {
    return { ...port, listen: (receive) => port.listen(receive && this.#timed(receive)) };
  }

  #timedRuntime(runtime: Runtime): Runtime {
    return { ...runtime, wakeAt: (atUs, wake) => runtime.wakeAt(atUs, this.#timed(wake)) };
  }

  #timed<A extends unknown[]>(step: (...args: A) => void): (...args: A) => void {
    return (...args) => {
      const fromMs = performance.now();
      step(...args);
      this.votersMs += performance.now() - fromMs;
    };
  }
}

function heapMb(): number {
  globalThis.gc!();
  return process.memoryUsage().heapUsed / 2 ** 20;
}

export async function simulate(crowd: Crowd, seconds: number): Promise<Load> {
  const emptyMb = heapMb();
  const cluster = new SimulatedCluster();
  const { counts, machines } = cluster;
  for (const name of VOTERS) cluster.add(name);
  for (let i = 0; i < crowd.size; i += 1) {
    await cluster.run(JOIN_EVERY_MS);
    cluster.add(`m${i}`);
  }
  await cluster.run(JOIN_EVERY_MS);
  for (const { node } of machines.all.slice(VOTERS.length))
    if (crowd.areCandidates) compete(node, (event) => (counts[event] += 1));
  await cluster.run(SETTLE_MS);
  if (counts.elected - counts.lost !== leasesOf(crowd)) throw new Error('not all nodes lead');

  const read = (): Record<'ms' | 'sent' | 'received' | 'bytes' | 'lost', number> => ({
    ms: cluster.votersMs,
    sent: cluster.total('wire.sent'),
    received: cluster.total('wire.received'),
    bytes: cluster.total('wire.sentBytes'),
    lost: counts.lost,
  });
  const before = read();
  await cluster.run(seconds * 1_000);
  const after = read();
  const rate = (of: keyof typeof after): number =>
    (after[of] - before[of]) / seconds / VOTERS.length;
  const load = {
    cpu: rate('ms') / 10,
    packets: rate('sent') + rate('received'),
    bytesSent: rate('bytes') + rate('sent') * IP_UDP_BYTES,
    held: counts.elected - counts.lost,
    lost: after.lost - before.lost,
  };
  // What is left without the crowd belongs to the voters, which have not noticed its end yet.
  machines.all.slice(VOTERS.length).forEach((machine) => machines.remove(machine));
  await cluster.run(1_000);
  const memory = (heapMb() - emptyMb) / machines.all.length;
  return { ...load, memory };
}
