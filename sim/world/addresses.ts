import type { Address } from '../../src/common/address.ts';
import { type Network, OWN_HOST } from '../kernel/network.ts';
import type { Machine } from './machine.ts';

/** The largest number of seeds that a node is started with. */
const SEEDS = 16;

type Hosts = Pick<Network<never, Machine>, 'hostAt' | 'attach' | 'detach'>;

/** Gives machines their addresses on the network. A node may advertise another address. */
export class Addresses {
  readonly #machines: readonly Machine[];
  readonly #hosts: Hosts;
  #moves = 0;

  constructor(machines: readonly Machine[], hosts: Hosts) {
    this.#machines = machines;
    this.#hosts = hosts;
    for (const machine of machines) hosts.attach(machine.address, machine);
  }

  /** Moves the machine to another port of the same host, as when its process starts again. */
  takeNextPort(machine: Machine): void {
    machine.address = machine.addressFor(machine.boots);
    this.#hosts.attach(machine.address, machine);
  }

  /** Gives the machine's host a new address. The former one reaches no machine any more. */
  move(machine: Machine): void {
    this.#hosts.detach(machine);
    this.#moves += 1;
    machine.address = `10.1.${this.#moves >> 8}.${this.#moves & 255}:7946`;
    this.#hosts.attach(machine.address, machine);
  }

  /** Whether no machine can be reached at its first address any more. */
  get haveAllMoved(): boolean {
    return this.#machines.every((machine) => this.#hosts.hostAt(machine.addressFor(0)) !== machine);
  }

  /**
   * The addresses of all other machines or, in a large cluster, of the first few, as people
   * configure it.
   * @param withItself Whether the list includes the machine's own host.
   */
  seedsFor(machine: Machine, withItself: boolean): Address[] {
    const others = this.#machines
      .slice(0, SEEDS + 1)
      .filter((m) => m !== machine)
      .slice(0, SEEDS)
      .map((m) => m.address);
    return withItself ? [OWN_HOST, ...others] : others;
  }
}
