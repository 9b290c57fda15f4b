import { ClusterNode } from '../../src/api/cluster-node.ts';
import type { Address } from '../../src/common/address.ts';
import { type Logger, silentLogger } from '../../src/common/logger.ts';
import { createRandom } from '../../src/common/random.ts';
import type { Runtime } from '../../src/common/runtime.ts';
import { internalsOf } from '../../src/api/internals.ts';
import type { NodeBackend } from '../../src/node/backend.ts';
import { LocalNode } from '../../src/node/local-node.ts';
import type { Store } from '../../src/node/store.ts';
import { LocalReplica } from '../../src/node/replicas/replica.ts';
import type { NodeSettings } from '../../src/node/options/options.ts';
import type { MessageTransport } from '../../src/transport/message-transport.ts';
import { introspection } from '../../src/platform/process/introspection.ts';
import { Inbox } from '../kernel/network.ts';
import type { Sleeper } from '../kernel/scheduler.ts';
import type { Payload, Port } from '../run/transports.ts';
import { type MachineClock, ProcessClock } from '../world/clock.ts';
import { VirtualThread } from './virtual-thread.ts';

/** What one start of a node consists of. */
export interface MachineSetup {
  /** What `Machines.link` calls this machine. */
  readonly label: string;
  readonly address: Address;
  readonly cluster: string;
  readonly clock: MachineClock;
  readonly boot: number;
  /** The seed of the node's random numbers. */
  readonly seed: number;
  readonly settings: NodeSettings;
  /** Default: none. */
  readonly logger?: Logger;
  readonly store?: Store | null;
  wireOf(port: Port): MessageTransport;
}

/** The time and the network that all machines share. */
export interface Surroundings {
  nowUs(): number;
  send(payload: Payload, from: Machine, to: Address): void;
  /** The machine's `wakeAtUs` may have become earlier. */
  rescheduled(machine: Machine): void;
}

/** One node's process in virtual time, with its socket, its timer and its host's clocks. */
export class Machine implements Sleeper {
  readonly label: string;
  readonly address: Address;
  /** What the application has. */
  readonly node: ClusterNode;
  /** What runs the protocols, with `maxBlockMs` on the other side of `thread`. */
  readonly local: LocalNode;
  /** Null without `maxBlockMs`. */
  readonly thread: VirtualThread | null;
  isConnected = true;
  /** Takes the datagrams that arrive; null while the socket is closed. */
  receive: ((payload: Payload, from: Address) => void) | null = null;
  readonly #backend: NodeBackend;
  readonly #surroundings: Surroundings;
  readonly #clock: MachineClock;
  /** The time that passed for this host alone, less the time that passed for the others alone. */
  #shiftUs = 0;
  #wallShiftMs = 0;
  #timer: { readonly localUs: number; readonly wake: () => void } | null = null;
  /** Since when the process stands still, and what has arrived meanwhile. */
  #pause: { readonly sinceUs: number; readonly inbox: Inbox<[Payload, Address]> } | null = null;
  /** When the application's event loop turns again; Infinity: it is not blocked. */
  #blockedUntilUs = Infinity;

  constructor(setup: MachineSetup, surroundings: Surroundings) {
    this.label = setup.label;
    this.address = setup.address;
    this.#clock = setup.clock;
    this.#surroundings = surroundings;
    const { settings, logger = silentLogger, store = null } = setup;
    const wire = setup.wireOf(this.#portOf(setup));
    const runtime = this.#runtimeOf(setup);
    this.local = new LocalNode({ settings, wire, runtime, logger, store, Replica: LocalReplica });
    const { maxBlockMs } = settings;
    const onTimerSet = (): void => surroundings.rescheduled(this);
    this.thread =
      maxBlockMs === undefined ? null : new VirtualThread(this.local, maxBlockMs, onTimerSet);
    this.node = this.thread?.node ?? new ClusterNode(this.local, introspection);
    this.#backend = internalsOf(this.node).backend;
  }

  /** Opens the socket and begins to join, all before it returns. */
  begin(seeds: readonly Address[]): void {
    const { wire, handlers } = this.local.driver;
    void wire.open(handlers);
    this.local.begin(this.address, seeds);
  }

  /** Asks the node's own side. After a call of `node.health()`, a thread publishes it at each step. */
  get isReady(): boolean {
    return this.local.health().ready;
  }

  get isClosing(): boolean {
    return this.#backend.closing.signal.aborted;
  }

  get hasEnded(): boolean {
    return this.#backend.isClosed;
  }

  /** When a timer of the process is due, or its block ends, in the time of all machines. */
  get wakeAtUs(): number {
    if (this.hasEnded) return Infinity;
    const localUs = Math.min(this.#timer?.localUs ?? Infinity, this.thread?.wakeAtUs ?? Infinity);
    return Math.min(this.#blockedUntilUs, this.#dueUs(localUs));
  }

  /** Runs what is due. */
  wake(): void {
    const nowUs = this.#surroundings.nowUs();
    if (this.#blockedUntilUs <= nowUs) this.unblock();
    const timer = this.#timer;
    if (timer !== null && this.#dueUs(timer.localUs) <= nowUs) {
      this.#timer = null;
      timer.wake();
    }
    if (this.thread !== null && this.#dueUs(this.thread.wakeAtUs) <= nowUs) this.thread.wake();
  }

  #dueUs(localUs: number): number {
    if (localUs === Infinity || this.#pause !== null) return Infinity;
    return this.#clock.when(localUs) - this.#shiftUs;
  }

  /** Blocks the application's event loop. Without a thread, that stops the node, too. */
  block(forUs: number): void {
    const untilUs = this.#surroundings.nowUs() + forUs;
    const isBlocked = this.#blockedUntilUs !== Infinity;
    this.#blockedUntilUs = isBlocked ? Math.max(this.#blockedUntilUs, untilUs) : untilUs;
    this.#surroundings.rescheduled(this);
    if (this.thread === null) this.pause();
    else this.thread.isBlocked = true;
  }

  unblock(): void {
    if (this.#blockedUntilUs === Infinity) return;
    this.#blockedUntilUs = Infinity;
    if (this.thread === null) return this.resume();
    this.thread.isBlocked = false;
    this.#surroundings.rescheduled(this);
    this.thread.schedule();
  }

  deliver(payload: Payload, from: Address): void {
    if (!this.isConnected) return;
    if (this.#pause === null) this.receive?.(payload, from);
    else this.#pause.inbox.hold([payload, from]);
  }

  get isPaused(): boolean {
    return this.#pause !== null;
  }

  /** Stops the process, as SIGSTOP does. */
  pause(): void {
    this.#pause ??= { sinceUs: this.#surroundings.nowUs(), inbox: new Inbox(Infinity) };
  }

  /** Runs an expired timer first, and then delivers the datagrams that waited, as Node.js does. */
  resume(): void {
    const inbox = this.#pause?.inbox.take() ?? [];
    this.#pause = null;
    this.#surroundings.rescheduled(this);
    this.wake();
    for (const [payload, from] of inbox) this.deliver(payload, from);
  }

  /**
   * Ends a pause as if a hypervisor had frozen the whole machine: none of its clocks has counted
   * the time, and the datagrams that were sent to it are lost.
   */
  thaw(): void {
    if (this.#pause === null) return;
    this.#shiftUs -= this.#surroundings.nowUs() - this.#pause.sinceUs;
    this.#pause = null;
    this.#surroundings.rescheduled(this);
  }

  /** Makes the clocks show that the host was suspended. No time passes for other machines. */
  suspend(forUs: number): void {
    this.#clock.suspend(this.#hostUs);
    this.#shiftUs += forUs;
    this.#clock.resume(this.#hostUs);
    this.#surroundings.rescheduled(this);
  }

  /**
   * Moves the wall clock of this process. A real node takes a step forward for a suspend, and gives
   * up its leases. This one does not notice.
   */
  moveWallClock(byMs: number): void {
    this.#wallShiftMs += byMs;
  }

  get #hostUs(): number {
    return this.#surroundings.nowUs() + this.#shiftUs;
  }

  #portOf({ address, cluster }: MachineSetup): Port {
    const send = (payload: Payload, to: Address): void => {
      if (this.isConnected) this.#surroundings.send(payload, this, to);
    };
    return {
      address,
      cluster,
      nowUs: () => this.#surroundings.nowUs(),
      send,
      probe: send,
      listen: (receive) => void (this.receive = receive),
    };
  }

  #runtimeOf({ boot, seed }: MachineSetup): Runtime {
    const clock = new ProcessClock(this.#clock);
    return {
      elapsedUs: () => clock.elapsedUs(this.#hostUs),
      now: () => {
        const now = clock.read(this.#hostUs);
        return this.#wallShiftMs === 0 ? now : { ...now, wallMs: now.wallMs + this.#wallShiftMs };
      },
      random: createRandom(seed),
      boot,
      wakeAt: (localUs, wake) => {
        this.#timer = localUs === Infinity ? null : { localUs, wake };
        this.#surroundings.rescheduled(this);
      },
    };
  }
}
