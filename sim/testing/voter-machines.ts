import { ClusterNode } from '../../src/cluster-node.ts';
import type { Address } from '../../src/common/address.ts';
import { type Logger, loggerOfConsole, silentLogger } from '../../src/common/logger.ts';
import { logEvents } from '../../src/node/event-text.ts';
import { type NodeOptions, settingsOf } from '../../src/options/options.ts';
import type { MessageTransport } from '../../src/transport/message-transport.ts';
import { Domain, keyed } from '../kernel/keyed-random.ts';
import { byReference } from '../run/transports.ts';
import { EPOCH_MS, MachineClock } from '../world/clock.ts';
import type { Machine } from './machine.ts';
import { Machines } from './machines.ts';

/** Fixed, so that the same node leads first in every run of a test. */
const SEED = 1;

/** The machines of `createTestCluster`: one for each voter, all with the same options. */
export class VoterMachines extends Machines {
  readonly #options: NodeOptions & { readonly voters: readonly string[] };
  readonly #logger: Logger;
  readonly #clocks = new Map<string, MachineClock>();
  #starts = 0;

  constructor(
    options: NodeOptions & { readonly voters: readonly string[] },
    advanceTimers: (ms: number) => unknown,
  ) {
    super(advanceTimers);
    const toConsole = loggerOfConsole(console);
    const errorsOnly: Logger = {
      ...silentLogger,
      error: (facts, text) => toConsole.error(facts, text),
    };
    const { logger = errorsOnly } = options;
    this.#options = options;
    this.#logger = logger === console ? toConsole : logger;
  }

  machine(name: string): Machine {
    const machine = this.running.find(({ label }) => label === name);
    if (machine !== undefined) return machine;
    const names = this.running.map(({ node }) => node.name).join(', ');
    throw new Error(`no node '${name}' is running; these are: ${names || 'none'}`);
  }

  /**
   * Starts a node, which then looks for the others.
   *
   * @throws Error if a node of that name is running.
   */
  start(name: string): Machine {
    const { voters } = this.#options;
    if (!voters.includes(name))
      throw new Error(`there is no node '${name}'; the voters are ${voters.join(', ')}`);
    if (this.running.some(({ label }) => label === name))
      throw new Error(`the node '${name}' is running already`);
    this.#starts += 1;
    const addressOf = (voter: string): Address => `10.0.0.${voters.indexOf(voter) + 1}:7946`;
    const address = addressOf(name);
    const settings = settingsOf({ ...this.#options, name }, name, address, address);
    let wire!: MessageTransport;
    const machine = this.add({
      label: name,
      address,
      cluster: '',
      clock: this.#clockOf(name),
      boot: keyed(SEED, Domain.boot, this.#starts),
      seed: keyed(SEED, Domain.dice, this.#starts),
      build: (port, runtime) => {
        wire = byReference.wire(port);
        return new ClusterNode(settings, wire, runtime, this.#logger);
      },
    });
    logEvents(machine.node, this.#logger);
    void wire.open(machine.node.driver.handlers);
    machine.node.driver.begin(address, voters.map(addressOf));
    return machine;
  }

  /** Ends the node at once, without a message to the others. */
  kill(name: string): void {
    const machine = this.machine(name);
    machine.isConnected = false;
    machine.node.halt();
    machine.node.driver.events.emit('closed', { reason: 'killed' });
  }

  /** A host's clocks outlive its processes. */
  #clockOf(name: string): MachineClock {
    const clock = this.#clocks.get(name) ?? new MachineClock(0, Date.now() - EPOCH_MS, false);
    this.#clocks.set(name, clock);
    return clock;
  }
}
