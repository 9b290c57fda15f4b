import type { Logger } from '../../common/logger.ts';
import { EVENT_NAMES, type NodeEvents } from '../events/types.ts';
import type { LocalNode } from '../local-node.ts';
import { LeasePublisher } from './lease-publisher.ts';
import {
  SETS_HEALTH,
  type Order,
  type CallResult,
  type Question,
  call,
  packError,
} from './messages.ts';
import type { Outbox } from './outbox.ts';
import type { SharedMemory } from './shared-memory.ts';
import { ViewPublisher } from './view-publisher.ts';

/** The application's side acts on these events, and they are rare. */
const NEVER_DROPPED: readonly (keyof NodeEvents)[] = ['started', 'voters', 'closed'];

/** A logger for the node's side, which passes each line to the application's logger. */
export function forwardingLogger(outbox: Outbox): Logger {
  const at =
    (level: keyof Logger) =>
    ({ err, ...facts }: { readonly err?: unknown }, text: string): void => {
      // Cloned here, where a field that cannot be cloned costs one line and not a whole batch.
      const line = ['log', level, structuredClone(facts), text] as const;
      outbox.postOrDrop(err === undefined ? line : [...line, packError(err)]);
    };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

/** Serves a node to a `RemoteBackend`. It takes the place of the application in the node's thread. */
export class BackendServer {
  readonly #node: LocalNode;
  readonly #outbox: Outbox;
  readonly #aborts = new Map<number, AbortController>();
  readonly #views: ViewPublisher;

  constructor(node: LocalNode, maxBlockMs: number, outbox: Outbox, memory: SharedMemory) {
    this.#node = node;
    this.#outbox = outbox;
    const { driver, events } = node;
    const leases = new LeasePublisher(driver, memory);
    const views = (this.#views = new ViewPublisher(node, outbox, memory));
    const leaseEnds = new Map<string, number>();
    driver.beforeLoss = (change) => {
      leases.onLoss(change);
      if (change.type === 'lost' && driver.dispatch.announced.get(change.name) === change.term)
        leaseEnds.set(change.name, change.leaseEndUs);
    };
    node.attach((notification) => {
      if ('term' in notification) views.touch(notification.name);
      views.post(notification.type === 'halted');
      switch (notification.type) {
        case 'elected':
          return outbox.post([
            'elected',
            notification.name,
            notification.term,
            leases.open(notification.name),
          ]);
        case 'lost':
          outbox.post([
            'lost',
            notification.name,
            notification.term,
            notification.loss.reason,
            leaseEnds.get(notification.name)!,
          ]);
          return void leaseEnds.delete(notification.name);
        case 'halted':
          leases.loseAll();
          return outbox.post(['halted', driver.isOpen ? node.inspection : undefined]);
        default:
          // Nobody acts on the leaders of partitions, and they would pile up during a block.
          if (notification.type !== 'partition' || notification.change.type !== 'leader')
            outbox.postNotification(notification);
      }
    });
    for (const event of EVENT_NAMES) {
      if (event === 'lost') continue; // the application's side makes it from the message
      const post = NEVER_DROPPED.includes(event) ? 'post' : 'postOrDrop';
      events.on(event, (payload) => {
        views.beforeEvent(event === 'leader' || event === 'elected');
        outbox[post](['event', event, payload]);
      });
    }
    driver.afterRun(() => {
      const count = outbox.resume();
      views.post();
      if (count > 0) events.warn('events-dropped', { count });
    });
    node.watchApplication(maxBlockMs, () => memory.beatUs);
  }

  obey(order: Order): void {
    switch (order[0]) {
      case 'command':
        call(this.#node, order[1], order[2]);
        if (order[1] === 'releaseInPartition')
          this.#outbox.post(['released', order[2][0] as string]);
        if ((SETS_HEALTH as readonly string[]).includes(order[1])) this.#views.onHealthOrder();
        return this.#outbox.makeRoomFor(this.#node.namesInUse);
      case 'request':
        return void this.#serve(order);
      case 'abort':
        return this.#aborts.get(order[1])?.abort();
    }
  }

  answer([, method, args]: Question): CallResult {
    try {
      if (method === 'health') this.#views.writeHealth();
      return ['value', call(this.#node, method, args)];
    } catch (error) {
      return ['error', packError(error)];
    }
  }

  async #serve([, method, args, id, signalAt]: Order & { readonly 0: 'request' }): Promise<void> {
    const abort = signalAt < 0 ? undefined : new AbortController();
    if (abort !== undefined) {
      this.#aborts.set(id, abort);
      args[signalAt] = abort.signal;
    }
    let result: CallResult;
    try {
      result = ['value', await call(this.#node, method, args)];
    } catch (error) {
      result = ['error', packError(error, abort?.signal)];
    }
    this.#aborts.delete(id);
    this.#views.post();
    this.#outbox.post(['settled', id, result]);
  }
}
