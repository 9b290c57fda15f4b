import { ClusterNode } from '../../src/api/cluster-node.ts';
import type { Runtime } from '../../src/common/runtime.ts';
import type { LocalNode } from '../../src/node/local-node.ts';
import type { ApplicationChannel, ThreadMessage, Order } from '../../src/node/thread/messages.ts';
import { Outbox } from '../../src/node/thread/outbox.ts';
import { BackendServer } from '../../src/node/thread/backend-server.ts';
import { type RemoteBackend, createRemoteBackend } from '../../src/node/thread/remote-backend.ts';
import { SharedMemory } from '../../src/node/thread/shared-memory.ts';
import { introspection } from '../../src/platform/process/introspection.ts';

/**
 * What `maxBlockMs` builds, without a thread: the same two ends, with queues of cloned messages
 * between them. The messages move in microtasks, so a call that needs no other node still needs no
 * virtual time.
 */
export class VirtualThread {
  /** What the application gets. */
  readonly node: ClusterNode;
  readonly #local: LocalNode;
  readonly #backend: RemoteBackend;
  readonly #server: BackendServer;
  #orders: Order[] = [];
  #messages: ThreadMessage[] = [];
  #timer: { readonly localUs: number; readonly wake: () => void } | null = null;
  #isScheduled = false;
  /** The application gets no messages and no timers. */
  isBlocked = false;
  /** The node gets no orders, as when its thread is behind. */
  isStalled = false;

  /** @param onTimerSet Called when the application has set its timer. */
  constructor(local: LocalNode, maxBlockMs: number, onTimerSet: () => void) {
    this.#local = local;
    const memory = new SharedMemory(new ArrayBuffer(SharedMemory.BYTES));
    const post = (message: ThreadMessage): void => {
      this.#messages.push(structuredClone(message));
      this.schedule();
    };
    this.#server = new BackendServer(local, maxBlockMs, new Outbox({ post }, memory), memory);
    const channel: ApplicationChannel = {
      isParallel: false,
      isBehind: () => false,
      send: (order) => {
        this.#orders.push(structuredClone(order));
        this.schedule();
      },
      ask: (question) => {
        this.obey();
        return structuredClone(this.#server.answer(question));
      },
      take: () => this.#messages.splice(0),
      close: () => {},
    };
    const runtime: Runtime = {
      ...local.runtime,
      wakeAt: (localUs, wake) => {
        this.#timer = localUs === Infinity ? null : { localUs, wake };
        onTimerSet();
      },
    };
    const { settings, logger } = local;
    this.#backend = createRemoteBackend({ settings, maxBlockMs, runtime, logger, channel, memory });
    this.node = new ClusterNode(this.#backend, introspection);
  }

  /** When the application's timer is due, on the clock of its process. */
  get wakeAtUs(): number {
    return this.isBlocked ? Infinity : (this.#timer?.localUs ?? Infinity);
  }

  wake(): void {
    const timer = this.#timer;
    this.#timer = null;
    timer?.wake();
  }

  /** Moves the messages that wait. Call this after a block or a stall has ended. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    void Promise.resolve().then(() => {
      this.#isScheduled = false;
      if (!this.isStalled) this.obey();
      if (!this.isBlocked && this.#messages.length > 0)
        this.#backend.receive(this.#messages.splice(0));
    });
  }

  /** Ends the node's side without a word, and tells the application's side what a worker would. */
  die(reason: string): void {
    this.#backend.fail(reason);
    this.#local.halt();
  }

  /** Lets the node take the orders that wait, also while it is stalled. */
  obey(): void {
    const orders = this.#orders;
    this.#orders = [];
    for (const order of orders) this.#server.obey(order);
  }
}
