import type { Address } from '../../src/common/address.ts';
import { type Logger, silentLogger } from '../../src/common/logger.ts';
import { createRandom } from '../../src/common/random.ts';
import type { Runtime } from '../../src/common/runtime.ts';
import { LeaderClock } from '../../src/common/leader-clock.ts';
import type { NodeEvents } from '../../src/node/events.ts';
import { ClusterNode, type Store } from '../../src/cluster-node.ts';
import type { PersistentState, ShutdownState } from '../../src/election/settings.ts';
import { type NodeOptions, settingsOf } from '../../src/options/options.ts';
import type { Transport, TransportHandlers } from '../../src/transport/transport.ts';
import { DatagramMessageTransport } from '../../src/transport/message-transport.ts';

const WALL_MS = Date.UTC(2026, 0, 1);
const EVENTS = [
  'joined',
  'updated',
  'suspected',
  'recovered',
  'failed',
  'left',
  'name-conflict',
  'self',
  'leader',
  'elected',
  'lost',
  'quorum',
  'warning',
  'closed',
] as const;

interface Flight {
  readonly atUs: number;
  readonly order: number;
  readonly to: Address;
  readonly from: Address;
  readonly bytes: Uint8Array;
}

interface Process {
  readonly node: ClusterNode;
  readonly address: Address;
  paused: boolean;
  /**
   * For how long the host was suspended. Only the wall clock and the uptime count this time. µs.
   */
  suspendedUs: number;
  /** For how long the virtual machine was frozen. None of its clocks counts this time. µs. */
  frozenUs: number;
  frozeAtUs: number;
  timer: { atUs: number; wake: () => void } | null;
  handlers: TransportHandlers | null;
  readonly inbox: { bytes: Uint8Array; from: Address }[];
  /** Every event as `name: facts`, in order. */
  readonly log: string[];
}

/**
 * Real nodes with the real codec in virtual time. A datagram takes one millisecond, and none is
 * lost unless a test changes `link`.
 */
export class NodeWorld {
  nowUs = 5_000_000;
  /** Whether a datagram arrives. */
  link: (from: string, to: string) => boolean = () => true;
  readonly processes = new Map<string, Process>();
  /** The saved states of the nodes that have a `stateDir`, by name. */
  readonly disks = new Map<string, PersistentState>();
  /** What processes that closed in good order left for the next ones, by name. */
  readonly shutdowns = new Map<string, ShutdownState>();
  /** Nodes that cannot write to their state directories. */
  readonly fullDisks = new Set<string>();
  readonly #flights: Flight[] = [];
  #order = 0;
  #boots = 0;

  /**
   * Starts a process. `open` is still running when this returns. By default, the address of the
   * first node is the seed.
   */
  start(
    name: string,
    options: NodeOptions = {},
    logger: Logger = silentLogger,
    seeds: readonly Address[] = ['10.0.0.1:7946'],
  ): { node: ClusterNode; opened: Promise<void> } {
    this.#boots += 1;
    const boot = this.#boots;
    const address = `10.0.0.${boot}:7946`;
    const settings = settingsOf({ preset: 'loopback', ...options, name }, 'host', address, null);
    const persistent = this.disks.get(name) ?? null;
    const shutdown = this.shutdowns.get(name) ?? null;
    this.shutdowns.delete(name);
    const store: Store = {
      write: (state) => !this.fullDisks.has(name) && (this.disks.set(name, state), true),
      writeShutdown: (state) => (this.shutdowns.set(name, state), true),
    };
    const process: Process = {
      address,
      paused: false,
      suspendedUs: 0,
      frozenUs: 0,
      frozeAtUs: 0,
      timer: null,
      handlers: null,
      inbox: [],
      log: [],
      node: new ClusterNode(
        { ...settings, election: { ...settings.election, persistent, shutdown } },
        new DatagramMessageTransport(
          this.#transport(() => process, address),
          options.cluster ?? 'test',
          logger,
        ),
        this.#runtime(() => process, boot),
        logger,
        options.stateDir === undefined ? null : store,
      ),
    };
    const key = this.processes.has(name) ? `${name}#${boot}` : name;
    this.processes.set(key, process);
    for (const event of EVENTS)
      process.node.on(event, (payload) => process.log.push(tell(event, payload)));
    return { node: process.node, opened: process.node.open(seeds) };
  }

  /** Lets virtual time pass. */
  async run(ms: number): Promise<void> {
    const untilUs = this.nowUs + ms * 1000;
    for (;;) {
      await settleMicrotasks();
      const flight = this.#flights.reduce<Flight | null>(
        (a, b) =>
          a === null || b.atUs < a.atUs || (b.atUs === a.atUs && b.order < a.order) ? b : a,
        null,
      );
      const running = [...this.processes.values()].filter(
        ({ paused, timer }) => !paused && timer !== null,
      );
      const waker = running.reduce<Process | null>(
        (a, b) => (a === null || b.timer!.atUs < a.timer!.atUs ? b : a),
        null,
      );
      const timerUs = waker?.timer?.atUs ?? Infinity;
      const nextUs = Math.min(flight?.atUs ?? Infinity, timerUs);
      if (nextUs > untilUs) break;
      this.nowUs = Math.max(this.nowUs, nextUs);
      if (flight !== null && flight.atUs <= timerUs) {
        this.#flights.splice(this.#flights.indexOf(flight), 1);
        this.#deliver(flight.to, flight.from, flight.bytes);
      } else if (waker !== null) this.#wake(waker);
    }
    this.nowUs = untilUs;
    await settleMicrotasks();
  }

  pause(name: string): void {
    this.processes.get(name)!.paused = true;
  }

  /** Runs expired timers first, and then delivers the datagrams that waited, as Node.js does. */
  resume(name: string): void {
    const process = this.processes.get(name)!;
    process.paused = false;
    if (process.timer !== null && process.timer.atUs <= this.nowUs) this.#wake(process);
    for (const { bytes, from } of process.inbox.splice(0))
      process.handlers?.onDatagram(bytes, from);
  }

  /** Stops a virtual machine together with all its clocks, as a hypervisor can. */
  freeze(name: string): void {
    this.pause(name);
    this.processes.get(name)!.frozeAtUs = this.nowUs;
  }

  /** Lets a frozen machine continue. The datagrams that were sent to it are lost. */
  thaw(name: string): void {
    const process = this.processes.get(name)!;
    const lostUs = this.nowUs - process.frozeAtUs;
    process.frozenUs += lostUs;
    if (process.timer !== null) process.timer.atUs += lostUs;
    process.inbox.length = 0;
    process.paused = false;
  }

  kill(name: string): void {
    const process = this.processes.get(name)!;
    process.handlers = null;
    process.timer = null;
    this.processes.delete(name);
    this.processes.set(`${name} (dead ${this.#order})`, process);
  }

  log(name: string): string[] {
    return this.processes.get(name)!.log;
  }

  /** The node that leads by its own clock. Throws if there are two. */
  leader(election: string): string | null {
    const leading = [...this.processes].filter(
      ([, { node, handlers }]) => handlers !== null && !node.isClosed && node.isHeld(election),
    );
    if (leading.length > 1)
      throw new Error(`two leaders: ${leading.map(([name]) => name).join(', ')}`);
    return leading[0]?.[0] ?? null;
  }

  #wake(process: Process): void {
    const wake = process.timer?.wake;
    process.timer = null;
    wake?.();
  }

  #deliver(to: Address, from: Address, bytes: Uint8Array): void {
    for (const process of this.processes.values()) {
      if (process.address !== to || process.handlers === null) continue;
      if (process.paused) process.inbox.push({ bytes, from });
      else process.handlers.onDatagram(bytes, from);
    }
  }

  #nameAt(address: Address): string {
    return [...this.processes].find(([, process]) => process.address === address)?.[0] ?? address;
  }

  #transport(own: () => Process, address: Address): Transport {
    const send = (bytes: Uint8Array, to: Address): void => {
      if (!this.link(this.#nameAt(address), this.#nameAt(to))) return;
      this.#order += 1;
      this.#flights.push({
        atUs: this.nowUs + 1_000,
        order: this.#order,
        to,
        from: address,
        bytes: bytes.slice(),
      });
    };
    return {
      open: async (handlers) => {
        own().handlers = handlers;
        return { bound: address, receiveBufferBytes: null };
      },
      send,
      probe: send,
      close: async () => void (own().handlers = null),
    };
  }

  #runtime(own: () => Process, boot: number): Runtime {
    const clock = new LeaderClock();
    return {
      elapsedUs: () => this.nowUs - own().frozenUs,
      now: () => {
        const nowUs = this.nowUs - own().frozenUs;
        const wallUs = WALL_MS * 1000 + nowUs + own().suspendedUs;
        return {
          elapsedUs: nowUs,
          leaderUs: clock.read(nowUs, wallUs, nowUs + own().suspendedUs),
          wallMs: Math.floor(wallUs / 1000),
        };
      },
      random: createRandom(boot),
      boot,
      wakeAt: (atUs, wake) =>
        void (own().timer =
          atUs === Infinity ? null : { atUs: Math.max(atUs + own().frozenUs, this.nowUs), wake }),
    };
  }
}

/** Runs all promise callbacks that are ready, and those that they make ready. */
export async function settleMicrotasks(): Promise<void> {
  for (let i = 0; i < 12; i += 1) await Promise.resolve();
}

/**
 * The present state of a promise: `pending`, `resolved`, or `rejected` with the code of the error.
 */
export async function stateOf(promise: Promise<unknown>): Promise<string> {
  const pending = {};
  await settleMicrotasks();
  return Promise.race([promise, Promise.resolve(pending)]).then(
    (v) => (v === pending ? 'pending' : 'resolved'),
    (e: { code?: string }) => `rejected ${e.code}`,
  );
}

function tell(event: (typeof EVENTS)[number], payload: NodeEvents[keyof NodeEvents]): string {
  const facts = payload as unknown as Record<string, string> & {
    member?: { name: string };
    missing?: string[];
  };
  switch (event) {
    case 'elected':
      return `elected ${facts['election']} ${facts['term']}`;
    case 'lost':
      return `lost ${facts['election']} ${facts['term']} ${facts['reason']}`;
    case 'leader':
      return `leader ${facts['election']} ${facts['leader'] ?? `none: ${facts['reason']}`}`;
    case 'self':
      return `self ${facts['state']}`;
    case 'quorum':
      return `quorum ${facts['held']} missing ${facts.missing!.join(',')}`;
    case 'warning':
      return `warning ${facts['code']}`;
    case 'closed':
      return `closed ${facts['reason']}`;
    case 'name-conflict':
      return `name-conflict ${facts['rival']} ${facts['gaveUp']}`;
    default:
      return `${event} ${facts.member!.name}`;
  }
}

export const voters = ['a', 'b', 'c'];

/** Starts three voters that know each other. */
export async function threeVoters(): Promise<
  Record<'a' | 'b' | 'c', ClusterNode> & { readonly world: NodeWorld }
> {
  const world = new NodeWorld();
  const started = voters.map((name) => world.start(name, { voters }));
  await world.run(500);
  await Promise.all(started.map(({ opened }) => opened));
  const [a, b, c] = started.map(({ node }) => node) as [ClusterNode, ClusterNode, ClusterNode];
  return { world, a, b, c };
}
