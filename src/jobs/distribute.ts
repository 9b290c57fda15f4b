import { messageOf } from '../common/guard.ts';
import type { Lease } from '../leadership/lease.ts';
import { abortsWith, pause, untilAborted } from '../leadership/waiting.ts';
import type { DistributionHost } from './host.ts';
import { ItemBids } from './item-bids.ts';
import { readItems } from './items.ts';
import { planMoves } from './share-plan.ts';
import { Share } from './share.ts';

/** The items of `distribute`. A function is called each second, and must not be `async`. */
export type Items = Iterable<string> | (() => Iterable<string>);

export interface DistributeOptions {
  /** Ends the distribution on this node. Its items move as their jobs end. */
  readonly signal?: AbortSignal;
}

/** What a node knows about one of its distributions. */
export interface DistributionStatus {
  readonly name: string;
  /** How many items this node's list has. */
  readonly listed: number;
  /** How many items this node holds. */
  readonly held: number;
  /** How many items each live member says that it holds. */
  readonly shares: Readonly<Record<string, number>>;
}

/** How often a function of items is called. */
const LIST_MS = 1_000;
/** A share is published at most this often, because each change is gossiped to all members. */
const PUBLISH_MS = 200;
/** Items move when the shares have not changed for this time. */
const STEADY_MS = 1_000;

/** One call of `ClusterNode.distribute`. */
export class Distribution {
  readonly #host: DistributionHost;
  readonly #name: string;
  readonly #room: () => number;
  readonly #bids: ItemBids;
  readonly #share: Share;
  /** Null if the list is fixed. */
  readonly #listItems: (() => unknown) | null;
  readonly #firstList: ReadonlySet<string>;
  /** What was wrong with the list last time; null: nothing. */
  #listProblem: string | null = null;
  /** Until this node has bid for all its items, it would refuse those that it is offered. */
  #hasBid = false;
  /** The shares as this node last saw them. */
  #seen = new Map<string, number>();
  #logged = 0;
  #isMoving = false;
  #isOver = false;
  readonly #timers = new Map<'publish' | 'balance', () => void>();

  /**
   * @param room How many more items this node can have.
   * @throws BellwetherError `ERR_OPTIONS`
   */
  constructor(
    host: DistributionHost,
    name: string,
    items: Items,
    job: (item: string, lease: Lease) => unknown,
    room: () => number,
  ) {
    this.#host = host;
    this.#room = room;
    this.#name = name;
    this.#share = new Share(host, () => this.#publishSoon());
    this.#bids = new ItemBids(host, name, {
      job: (item, lease) => {
        this.#share.add(lease);
        return job(item, lease);
      },
      onComplete: () => {
        if (!this.#hasBid) this.#publishSoon();
        this.#hasBid = true;
      },
    });
    this.#listItems = typeof items === 'function' ? items : null;
    this.#firstList = this.#readFirst(items);
  }

  get status(): DistributionStatus {
    const shares = Object.fromEntries(this.#host.shares(this.#name));
    return { name: this.#name, listed: this.#bids.listed, held: this.#share.held, shares };
  }

  /** How many elections this distribution will still take up. */
  get queued(): number {
    return this.#bids.queued;
  }

  has(election: string): boolean {
    return this.#bids.has(election);
  }

  /**
   * @returns Resolves when `signal` aborts or the node closes, and all jobs have ended.
   * @throws BellwetherError `ERR_OPTIONS` if the node's tags have no room for its share.
   */
  async run(signal: AbortSignal | undefined): Promise<void> {
    const host = this.#host;
    if (signal?.aborted === true || host.closing.aborted) return;
    host.publishShare(this.#name, 'bidding');
    const over = abortsWith(signal, host.closing);
    const stopHearingMembers = host.onMember(() => this.#onShares());
    const stopHearingLeaders = host.onLeader((event) => {
      this.#bids.onLeader(event);
      this.#share.onLeader(event);
    });
    this.#bids.setList(this.#firstList);
    const bidding = this.#bids.run();
    void this.#followList(over.signal);

    await untilAborted(over.signal);
    this.#isOver = true;
    over.end();
    stopHearingMembers();
    stopHearingLeaders();
    for (const cancel of this.#timers.values()) cancel();
    host.publishShare(this.#name, null);
    this.#share.end();
    this.#bids.end();
    await bidding;
    this.#logShare();
  }

  /** A list of the wrong kind is a mistake in the program. A function that throws may work later. */
  #readFirst(items: Items): ReadonlySet<string> {
    let list: unknown = items;
    try {
      if (typeof items === 'function') list = items();
    } catch (error) {
      this.#onListProblem(error);
      return new Set();
    }
    return readItems(list, this.#room());
  }

  async #followList(over: AbortSignal): Promise<void> {
    const listItems = this.#listItems;
    while (listItems !== null) {
      await pause(this.#host, LIST_MS, over);
      if (over.aborted) return;
      try {
        const room = this.#room() + this.#bids.size + this.#bids.queued;
        this.#bids.setList(readItems(listItems(), room));
        this.#listProblem = null;
      } catch (error) {
        this.#onListProblem(error);
      }
    }
  }

  /** The function is called each second, so only the first of its failures in a row is reported. */
  #onListProblem(error: unknown): void {
    if (this.#listProblem !== null) return;
    this.#listProblem = messageOf(error);
    this.#host.warn('items-failed', { distribution: this.#name, message: this.#listProblem });
  }

  #publishSoon(): void {
    if (this.#timers.has('publish')) return;
    this.#after('publish', PUBLISH_MS, () => {
      if (!this.#hasBid) return;
      // The number of items held, and not a count by this node's list: where lists differ, such
      // counts would move items back and forth.
      this.#host.publishShare(this.#name, this.#share.count);
      this.#onShares();
    });
  }

  #onShares(): void {
    const shares = this.#host.shares(this.#name);
    const seen = this.#seen;
    if (shares.size === seen.size && [...shares].every(([one, count]) => seen.get(one) === count))
      return;
    this.#seen = new Map(shares);
    this.#balanceLater();
  }

  #balanceLater(): void {
    this.#after('balance', STEADY_MS, () => {
      if (this.#isMoving) return;
      if (this.#timers.has('publish')) return this.#balanceLater();
      this.#logShare();
      void this.#balance();
    });
  }

  /** Every node makes the same plan, and does its own part of it. */
  async #balance(): Promise<void> {
    const moves = planMoves(this.#seen).filter(({ from }) => from === this.#host.name);
    if (moves.length === 0) return;
    this.#isMoving = true;
    await this.#share.give(
      moves.map(({ to }) => to),
      (member) => !this.#isOver && this.#seen.has(member),
    );
    this.#isMoving = false;
    this.#balanceLater();
  }

  #logShare(): void {
    const before = this.#logged;
    const { held } = this.#share;
    if (held === before) return;
    this.#logged = held;
    const { listed } = this.#bids;
    const ofAll = this.#isOver ? '' : ` of ${listed}`;
    this.#host.logShare(
      { distribution: this.#name, held, before, listed },
      `${this.#host.name} holds ${held}${ofAll} items of '${this.#name}'; it held ${before}`,
    );
  }

  /** Sets one of the timers anew. At rest, none is set. */
  #after(timer: 'publish' | 'balance', afterMs: number, callback: () => void): void {
    if (this.#isOver) return;
    this.#timers.get(timer)?.();
    const cancel = this.#host.setTimer(afterMs, () => {
      this.#timers.delete(timer);
      callback();
    });
    this.#timers.set(timer, cancel);
  }
}
