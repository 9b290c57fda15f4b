import type { NodeNotification } from '../backend.ts';
import type { NodeEvents } from '../events/types.ts';
import type { NodeChannel, ThreadMessage } from './messages.ts';
import type { SharedMemory } from './shared-memory.ts';

/** This many messages may wait for a blocked application, and `PER_NAME` more for each election. */
export const WAITING_MAX = 10_000;
const PER_NAME = 12;

/**
 * Whether a message may wait a moment for the next, because no work begins or ends with it. Each
 * lock has several such, and waking the application for them would cost more than the lock.
 */
function mayWait(message: ThreadMessage): boolean {
  switch (message[0]) {
    case 'name':
    case 'cluster':
      return true;
    case 'lost':
      return message[3] === 'released';
    case 'notification':
      return message[1].type === 'ended';
    case 'event':
      return message[1] === 'leader' && (message[2] as NodeEvents['leader']).leader === null;
    default:
      return false;
  }
}

/**
 * The node's messages on their way to the application. While too many wait, events and log lines are
 * dropped and counted, and only the latest leader of each name is kept. Messages about tenures and
 * requests are never dropped: each follows from a call of the application, which bounds them.
 */
export class Outbox {
  readonly #channel: NodeChannel;
  readonly #memory: SharedMemory;
  readonly #leaders = new Map<string, NodeNotification>();
  #posted = 0;
  #dropped = 0;
  #limit = WAITING_MAX;

  constructor(channel: NodeChannel, memory: SharedMemory) {
    this.#channel = channel;
    this.#memory = memory;
  }

  /** One failover changes all names at once, and an application that is not blocked must see that. */
  makeRoomFor(names: number): void {
    this.#limit = Math.max(this.#limit, WAITING_MAX + PER_NAME * names);
  }

  post(message: ThreadMessage): void {
    this.#posted += 1;
    this.#channel.post(message, mayWait(message));
  }

  postOrDrop(message: ThreadMessage): void {
    if (this.isFull) this.#dropped += 1;
    else this.post(message);
  }

  postNotification(notification: NodeNotification): void {
    if (notification.type === 'leader' && this.isFull)
      this.#leaders.set(notification.name, notification);
    else this.post(['notification', notification]);
  }

  /**
   * Posts what was held back, once the application has read half of the queue.
   *
   * @returns How many messages were dropped; 0 while the outbox stays full.
   */
  resume(): number {
    if (!this.#isHolding || this.#waiting > this.#limit / 2) return 0;
    for (const notification of this.#leaders.values()) this.post(['notification', notification]);
    this.#leaders.clear();
    const dropped = this.#dropped;
    this.#dropped = 0;
    return dropped;
  }

  get #waiting(): number {
    return this.#posted - this.#memory.delivered;
  }

  get #isHolding(): boolean {
    return this.#dropped > 0 || this.#leaders.size > 0;
  }

  /** It stays full until `resume`, so that there is one gap and the warning marks it. */
  get isFull(): boolean {
    return this.#isHolding || this.#waiting >= this.#limit;
  }
}
