import type { Address } from '../../src/common/address.ts';
import type { BlockCheck } from '../invariants/blocks.ts';
import { INBOX_MAX, Network, resolve } from '../kernel/network.ts';
import type { Payload, Port } from '../run/transports.ts';
import { Addresses } from './addresses.ts';
import type { Machine, Process } from './machine.ts';
import type { Stage } from './stage.ts';
import type { Transitions } from './transitions.ts';

/** The process that sent a datagram from a connected socket. It learns when the port is closed. */
interface Prober {
  readonly machine: Machine;
  readonly process: Process;
}

interface Datagram {
  readonly to: Address;
  readonly from: Address;
  readonly payload: Payload;
  readonly prober: Prober | null;
}

/** Takes the datagrams of a world over its links, and through the hosts to their processes. */
export class Traffic {
  readonly addresses: Addresses;
  readonly #stage: Stage;
  readonly #transitions: Transitions;
  readonly #blocks: BlockCheck | null;
  readonly #network: Network<Datagram, Machine>;
  /** Datagrams that wait until a jam ends. */
  #jammed: { readonly from: number; readonly to: number; readonly datagram: Datagram }[] = [];

  constructor(stage: Stage, transitions: Transitions, blocks: BlockCheck | null) {
    this.#stage = stage;
    this.#transitions = transitions;
    this.#blocks = blocks;
    this.#network = new Network(stage.scheduler, (datagram, host) => this.#arrive(datagram, host));
    this.addresses = new Addresses(stage.machines, this.#network);
  }

  /** The socket of a process. */
  portOf(machine: Machine, process: Process): Port {
    return {
      address: machine.address,
      cluster: 'simulated',
      nowUs: () => this.#stage.nowUs,
      send: (payload, to) => this.#send(machine, process, payload, to, false),
      probe: (payload, to) => this.#send(machine, process, payload, to, true),
      listen: (receive, refused) => {
        process.receive = receive;
        process.refused = refused ?? null;
      },
    };
  }

  /** Sends jammed datagrams on wherever the jam has ended. */
  release(): void {
    const { network: links, marks, nowUs } = this.#stage;
    const jammed = this.#jammed;
    this.#jammed = jammed.filter(({ from, to }) => links.isCut(from, to));
    for (const { from, to, datagram } of jammed) {
      if (links.isCut(from, to)) continue;
      marks.hit('jam-released');
      this.#network.send(datagram, links.releaseUs(from, to, nowUs) - nowUs);
    }
  }

  #send(
    machine: Machine,
    process: Process,
    payload: Payload,
    address: Address,
    connected: boolean,
  ): void {
    const { network: links, messagePath, observer, nowUs } = this.#stage;
    const to = resolve(process.address, address);
    const target = this.#network.hostAt(to);
    const bytes = messagePath.sizeOf(payload);
    observer.sent(machine.name, bytes, machine.process !== process, nowUs);
    this.#blocks?.sends(machine, process, nowUs);
    if (machine.process !== process || target === undefined) return;
    const fate = links.send(machine.index, target.index, bytes, nowUs);
    if (fate === 'lost') return;
    const datagram = {
      to,
      from: process.address,
      payload: fate === 'arrives' && links.damaged ? messagePath.damage(payload) : payload,
      prober: connected ? { machine, process } : null,
    };
    if (fate === 'jammed')
      return void this.#jammed.push({ from: machine.index, to: target.index, datagram });
    this.#network.send(datagram, links.arrivesUs - nowUs);
    if (links.againUs > 0) this.#network.send(datagram, links.againUs - nowUs);
  }

  #arrive(datagram: Datagram, machine: Machine | undefined): void {
    const { marks, trace, nowUs } = this.#stage;
    const { to, from, payload, prober } = datagram;
    if (machine?.process?.address !== to || machine.state === 'suspended') {
      marks.hit('datagram-to-nobody');
      if (prober !== null && machine?.hasPower === true && machine.state !== 'suspended')
        this.#refuse(machine, to, prober);
      return;
    }
    if (machine.state === 'running' && nowUs < machine.busyUntilUs)
      return this.#later(machine, datagram);
    trace.record(nowUs, 'datagram', machine.index, this.#network.hostAt(from)?.index ?? -1);
    this.#stage.occupy(machine);
    if (machine.state === 'running') this.#transitions.deliver(machine, payload, from);
    else if (!machine.inbox.hold({ payload, from })) marks.hit('inbox-overflow');
  }

  /** Delivers the datagram when the CPU is free. */
  #later(machine: Machine, datagram: Datagram): void {
    const stage = this.#stage;
    if (machine.backlog >= INBOX_MAX) return stage.marks.hit('inbox-overflow');
    machine.backlog += 1;
    stage.after(machine.busyUntilUs - stage.nowUs, () => {
      machine.backlog -= 1;
      this.#arrive(datagram, this.#network.hostAt(datagram.to));
    });
  }

  /** Lets the host report that the port is closed, unless the plan has silent hosts. */
  #refuse(host: Machine, to: Address, { machine, process }: Prober): void {
    if (this.#stage.plan.silentHosts === true) return;
    const fate = this.#stage.network.send(host.index, machine.index, 0, this.#stage.nowUs);
    if (fate === 'jammed') return;
    this.#stage.marks.hit('refusal');
    const tell = (): void => {
      if (machine.process === process && machine.state === 'running')
        this.#transitions.enter(machine, () => process.refused?.(to));
    };
    if (fate === 'arrives')
      this.#stage.after(this.#stage.network.arrivesUs - this.#stage.nowUs, tell);
  }
}
