import type { Address } from '../../src/common/address.ts';
import { us } from '../../src/common/clocks.ts';
import type { ShutdownState } from '../../src/election/persistence.ts';
import { DegradedLinks } from '../kernel/degraded-links.ts';
import { Network } from '../kernel/network.ts';
import { Scheduler } from '../kernel/scheduler.ts';
import type { Payload } from '../run/transports.ts';
import type { Disk } from '../world/disk.ts';
import { Alarms } from './alarms.ts';
import type { Degraded } from './degrade.ts';
import { Machine, type MachineSetup } from './machine.ts';

/** How long a datagram takes. */
const DELAY_US = 1_000;
const READY_MAX_US = 60_000_000;

/** Saved before a test replaces it with a fake. */
const { setImmediate } = globalThis;

/** Short enough for the 200 characters in which an error is logged. */
export const OUTRUNS =
  '; a test cluster outruns real I/O, so fake that, or let real time pass with advanceTimers: (ms) => new Promise((go) => setTimeout(go, ms))';

interface Datagram {
  readonly from: Address;
  readonly to: Address;
  readonly payload: Payload;
}

type StateDisk = Pick<Disk, 'read' | 'write' | 'isSound'>;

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
  /** Whether a datagram gets from one machine to another, by their labels. */
  link: (from: string, to: string) => boolean = () => true;
  /** Called when time begins to pass, and when it stops. */
  onTime: (isPassing: boolean) => void = () => {};
  /** What nodes left when they closed in good order, by name. It holds for the next start only. */
  readonly shutdowns = new Map<string, ShutdownState>();
  readonly #advanceTimers: (ms: number) => unknown;
  readonly #machines = new Map<string, Machine>();
  readonly #alarms = new Alarms<Machine>(() => this.nowUs);
  readonly #scheduler = new Scheduler(() => [this.#alarms]);
  readonly #network = new Network<Datagram, Machine>(this.#scheduler, ({ payload, from }, host) => {
    if (host?.hasEnded === false) host.deliver(payload, from);
  });
  readonly #waiters = new Set<Waiter>();
  readonly #degraded = new DegradedLinks(1);
  /** Numbers the links by the labels of their ends, which stay when a node restarts. */
  readonly #numbers = new Map<string, number>();
  #sent = 0;
  #isTicking = false;
  /** The time up to which the test's fake timers have run. */
  #timersMs = 0;

  constructor(advanceTimers: (ms: number) => unknown = () => {}) {
    this.#advanceTimers = advanceTimers;
  }

  get nowUs(): number {
    return this.#scheduler.nowUs;
  }

  get all(): readonly Machine[] {
    return [...this.#machines.values()];
  }

  get running(): readonly Machine[] {
    return this.all.filter(({ node }) => !node.isClosed);
  }

  /**
   * Builds a machine, which takes the place of one with the same label.
   *
   * @param disk Has the node's state directory; null if it has none.
   */
  add(setup: MachineSetup, disk: StateDisk | null = null): Machine {
    const machine = new Machine(this.#withState(setup, disk), {
      nowUs: () => this.nowUs,
      send: (payload, from, to) => this.#send(payload, from, to),
      rescheduled: (which) => this.#alarms.changed(which),
    });
    const former = this.#machines.get(setup.label);
    if (former !== undefined) this.#network.detach(former);
    this.#machines.set(setup.label, machine);
    this.#alarms.add(machine, former);
    this.#network.attach(machine.address, machine);
    return machine;
  }

  #withState(setup: MachineSetup, disk: StateDisk | null): MachineSetup {
    const { name, election } = setup.settings;
    const shutdown = this.shutdowns.get(name) ?? null;
    this.shutdowns.delete(name);
    if (disk === null) return setup;
    return {
      ...setup,
      settings: { ...setup.settings, election: { ...election, persistent: disk.read(), shutdown } },
      store: {
        write: disk.write,
        writeShutdown: async (state) => {
          if (disk.isSound) this.shutdowns.set(name, state);
        },
        close: async () => {},
      },
    };
  }

  /** Takes a machine away without telling its node. */
  remove(machine: Machine): void {
    machine.isConnected = false;
    this.#machines.delete(machine.label);
    this.#alarms.remove(machine);
    this.#network.detach(machine);
  }

  degrade({ links, ...degradation }: Degraded): void {
    for (const [from, to] of links) this.#degraded.add(this.#linkOf(from, to), degradation);
  }

  heal(): void {
    this.#degraded.clear();
    for (const machine of this.all) machine.isConnected ||= !machine.hasEnded;
  }

  /** Lets time pass in which no code runs, as while the event loop is blocked. */
  skip(ms: number): void {
    this.#scheduler.skipTo(this.nowUs + us(ms));
  }

  /**
   * Lets time pass until all nodes are ready. It is synchronous, because no code of the test can be
   * waiting yet.
   */
  settle(extraUs = 0): void {
    const isLate = (machine: Machine): boolean => !machine.node.isClosed && !machine.isReady;
    // One late machine is reason enough to go on, so the others are asked only when it is ready.
    for (let late = this.all.find(isLate); late !== undefined; late = this.all.find(isLate))
      while (isLate(late)) {
        if (this.nowUs > READY_MAX_US + extraUs)
          throw new Error('BUG: the nodes of a test cluster are not ready');
        this.#scheduler.skipTo(this.#scheduler.nextUs);
        this.#scheduler.runDue();
      }
    this.#timersMs = Math.floor(this.nowUs / 1_000);
  }

  /**
   * Lets time pass until `look` finds something.
   *
   * @returns Null if it found nothing in `withinMs`.
   */
  find<T>(look: () => T | null | undefined, withinMs: number): Promise<T | null> {
    return new Promise((resolve, reject) => {
      this.#waiters.add({
        untilUs: this.nowUs + us(withinMs),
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
      `the promise is still pending after ${withinMs / 1_000} s of the cluster's time${OUTRUNS}`,
    );
  }

  /** The only loop that advances time, for all waiting callers together. */
  async #tick(): Promise<void> {
    this.#isTicking = true;
    this.onTime(true);
    try {
      for (;;) {
        // Lets the test's own code run: promises, and events from outside.
        await new Promise((resolve) => setImmediate(resolve));
        const waiting = this.#waiters.size;
        for (const waiter of this.#waiters)
          if (waiter.check(waiter.untilUs <= this.nowUs)) this.#waiters.delete(waiter);
        if (this.#waiters.size === 0) return;
        // The caller whose wait has ended goes on at this moment, not at the next event.
        if (this.#waiters.size < waiting) continue;
        let { nextUs } = this.#scheduler;
        for (const { untilUs } of this.#waiters) nextUs = Math.min(nextUs, untilUs);
        await this.#moveTimers(nextUs);
        this.#scheduler.skipTo(nextUs);
        this.#scheduler.runDue();
      }
    } catch (error) {
      for (const waiter of this.#waiters) waiter.fail(error);
      this.#waiters.clear();
    } finally {
      this.#isTicking = false;
      this.onTime(false);
    }
  }

  async #moveTimers(toUs: number): Promise<void> {
    const ms = Math.floor(toUs / 1_000) - this.#timersMs;
    if (ms <= 0) return;
    this.#timersMs += ms;
    await this.#advanceTimers(ms);
  }

  #send(payload: Payload, from: Machine, to: Address): void {
    const host = this.#network.hostAt(to);
    if (!this.link(from.label, host?.hasEnded === false ? host.label : to)) return;
    const datagram = { from: from.address, to, payload };
    if (this.#degraded.isEmpty || host === undefined) return this.#network.send(datagram, DELAY_US);
    const link = this.#linkOf(from.label, host.label);
    this.#sent += 1;
    if (!this.#degraded.loses(link, this.#sent))
      this.#network.send(datagram, DELAY_US + this.#degraded.delayUs(link));
  }

  #linkOf(from: string, to: string): number {
    const key = JSON.stringify([from, to]);
    return this.#numbers.getOrInsert(key, this.#numbers.size);
  }
}
