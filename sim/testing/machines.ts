import { ClusterNode } from '../../src/cluster-node.ts';
import type { Address } from '../../src/common/address.ts';
import { us } from '../../src/common/clocks.ts';
import { type Logger, silentLogger } from '../../src/common/logger.ts';
import { createRandom } from '../../src/common/random.ts';
import type { Runtime } from '../../src/common/runtime.ts';
import { logEvents } from '../../src/node/event-text.ts';
import { type NodeOptions, settingsOf } from '../../src/options/options.ts';
import { loggerOfConsole } from '../../src/common/logger.ts';
import { Domain, keyed } from '../kernel/keyed-random.ts';
import { type Payload, type Port, byReference } from '../run/transports.ts';
import { EPOCH_MS, MachineClock, ProcessClock } from '../world/clock.ts';

/** How long a datagram takes. */
const DELAY_US = 1_000;
/** Fixed, so that the same node leads first in every run of a test. */
const SEED = 1;
const READY_MAX_US = 60_000_000;

/** Saved before a test replaces it with a fake. */
const { setImmediate } = globalThis;

interface Machine {
  readonly node: ClusterNode;
  readonly address: Address;
  isConnected: boolean;
  receive: ((payload: Payload, from: Address) => void) | null;
  timer: { readonly atUs: number; readonly wake: () => void } | null;
}

interface Datagram {
  readonly atUs: number;
  readonly from: Address;
  readonly to: Address;
  readonly payload: Payload;
}

/** A caller that waits for something in the cluster's time. */
interface Waiter {
  readonly untilUs: number;
  /** @returns Whether the wait is over. */
  check(isTooLate: boolean): boolean;
  fail(error: unknown): void;
}

/**
 * The machines of a test, the network between them, and their virtual time, which passes only while
 * a caller waits.
 */
export class Machines {
  readonly #options: NodeOptions & { readonly voters: readonly string[] };
  readonly #logger: Logger;
  readonly #advanceTimers: (ms: number) => unknown;
  readonly #clocks = new Map<string, MachineClock>();
  readonly #machines = new Map<string, Machine>();
  /** In order of arrival, because all datagrams take equally long. */
  readonly #datagrams: Datagram[] = [];
  readonly #waiters = new Set<Waiter>();
  #isTicking = false;
  #starts = 0;
  #nowUs = 0;
  /** The time up to which the test's fake timers have run. */
  #timersMs = 0;

  constructor(
    options: NodeOptions & { readonly voters: readonly string[] },
    advanceTimers: (ms: number) => unknown,
  ) {
    const toConsole = loggerOfConsole(console);
    const errorsOnly: Logger = {
      ...silentLogger,
      error: (facts, text) => toConsole.error(facts, text),
    };
    const { logger = errorsOnly } = options;
    this.#options = options;
    this.#logger = logger === console ? toConsole : logger;
    this.#advanceTimers = advanceTimers;
  }

  get running(): readonly Machine[] {
    return [...this.#machines.values()].filter(({ node }) => !node.isClosed);
  }

  machine(name: string): Machine {
    const machine = this.#machines.get(name);
    if (machine !== undefined && !machine.node.isClosed) return machine;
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
    if (this.#machines.get(name)?.node.isClosed === false)
      throw new Error(`the node '${name}' is running already`);
    this.#starts += 1;
    const addressOf = (voter: string): Address => `10.0.0.${voters.indexOf(voter) + 1}:7946`;
    const address = addressOf(name);
    const wire = byReference.wire(this.#portOf(address, () => machine));
    const runtime = this.#runtimeOf(name, () => machine);
    const settings = settingsOf({ ...this.#options, name }, name, address, address);
    const machine: Machine = {
      node: new ClusterNode(settings, wire, runtime, this.#logger),
      address,
      isConnected: true,
      receive: null,
      timer: null,
    };
    this.#machines.set(name, machine);
    logEvents(machine.node, this.#logger);
    void wire.open(machine.node.driver.handlers);
    machine.node.driver.begin(address, voters.map(addressOf));
    return machine;
  }

  /**
   * Lets time pass until all nodes are ready. It is synchronous, because no code of the test can be
   * waiting yet.
   */
  settle(): void {
    while (!this.running.every(({ node }) => node.health().ready)) {
      if (this.#nowUs > READY_MAX_US)
        throw new Error('BUG: the nodes of a test cluster are not ready');
      this.#nowUs = this.#nextUs;
      this.#step();
    }
    this.#timersMs = Math.floor(this.#nowUs / 1_000);
  }

  /** Ends the node at once, without a message to the others. */
  kill(name: string): void {
    const machine = this.machine(name);
    machine.receive = null;
    machine.isConnected = false;
    machine.node.halt();
    machine.node.driver.events.emit('closed', { reason: 'killed' });
  }

  /**
   * Lets time pass until `look` finds something.
   *
   * @returns Null if it found nothing in `withinMs`.
   */
  find<T>(look: () => T | null | undefined, withinMs: number): Promise<T | null> {
    return new Promise((resolve, reject) => {
      this.#waiters.add({
        untilUs: this.#nowUs + us(withinMs),
        check: (isTooLate) => {
          const found = look() ?? null;
          if (found !== null || isTooLate) resolve(found);
          return found !== null || isTooLate;
        },
        fail: reject,
      });
      if (!this.#isTicking) void this.#tick();
    });
  }

  /** Lets time pass until `promise` settles. */
  async until<T>(promise: PromiseLike<T>, withinMs: number): Promise<T> {
    let isSettled = false;
    const settled = (): void => void (isSettled = true);
    promise.then(settled, settled);
    if ((await this.find(() => isSettled || null, withinMs)) !== null) return promise;
    throw new Error(
      `the promise is still pending after ${withinMs / 1_000} s of the cluster's time`,
    );
  }

  /** The only loop that advances time, for all waiting callers together. */
  async #tick(): Promise<void> {
    this.#isTicking = true;
    try {
      for (;;) {
        // Lets the test's own code run: promises, and events from outside.
        await new Promise((resolve) => setImmediate(resolve));
        for (const waiter of this.#waiters)
          if (waiter.check(waiter.untilUs <= this.#nowUs)) this.#waiters.delete(waiter);
        if (this.#waiters.size === 0) return;
        const untilUs = Math.min(...[...this.#waiters].map((waiter) => waiter.untilUs));
        const nextUs = Math.min(this.#nextUs, untilUs);
        await this.#moveTimers(nextUs);
        this.#nowUs = Math.max(this.#nowUs, nextUs);
        if (this.#nextUs <= this.#nowUs) this.#step();
      }
    } catch (error) {
      for (const waiter of this.#waiters) waiter.fail(error);
      this.#waiters.clear();
    } finally {
      this.#isTicking = false;
    }
  }

  async #moveTimers(toUs: number): Promise<void> {
    const ms = Math.floor(toUs / 1_000) - this.#timersMs;
    if (ms <= 0) return;
    this.#timersMs += ms;
    await this.#advanceTimers(ms);
  }

  get #nextUs(): number {
    const timers = this.running.map(({ timer }) => timer?.atUs ?? Infinity);
    return Math.max(this.#nowUs, Math.min(this.#datagrams[0]?.atUs ?? Infinity, ...timers));
  }

  /** Delivers and runs everything that is due now. */
  #step(): void {
    while (this.#datagrams.length > 0 && this.#datagrams[0]!.atUs <= this.#nowUs) {
      const { to, from, payload } = this.#datagrams.shift()!;
      const machine = this.running.find(({ address }) => address === to);
      if (machine?.isConnected === true) machine.receive?.(payload, from);
    }
    for (const machine of this.running) {
      const { timer } = machine;
      if (timer === null || timer.atUs > this.#nowUs) continue;
      machine.timer = null;
      timer.wake();
    }
  }

  #portOf(address: Address, own: () => Machine): Port {
    const send = (payload: Payload, to: Address): void => {
      if (own().isConnected)
        this.#datagrams.push({ atUs: this.#nowUs + DELAY_US, from: address, to, payload });
    };
    return {
      address,
      cluster: '',
      nowUs: () => this.#nowUs,
      send,
      probe: send,
      listen: (receive) => void (own().receive = receive),
    };
  }

  #runtimeOf(name: string, own: () => Machine): Runtime {
    let machineClock = this.#clocks.get(name);
    if (machineClock === undefined)
      this.#clocks.set(name, (machineClock = new MachineClock(0, Date.now() - EPOCH_MS, false)));
    const clock = new ProcessClock(machineClock);
    return {
      elapsedUs: () => clock.elapsedUs(this.#nowUs),
      now: () => clock.read(this.#nowUs),
      random: createRandom(keyed(SEED, Domain.dice, this.#starts)),
      boot: keyed(SEED, Domain.boot, this.#starts),
      wakeAt: (localUs, wake) =>
        void (own().timer =
          localUs === Infinity ? null : { atUs: machineClock.when(localUs), wake }),
    };
  }
}
