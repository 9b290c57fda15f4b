import { shortError } from '../../../common/text/short-text.ts';
import { ms } from '../../../common/clocks.ts';
import { isHashedItem } from '../../../common/names/hashed-items.ts';
import { type Row, itemText, rowOf } from '../../../exchange/job-list/rows.ts';
import type { Campaigns } from '../../leadership/campaigns.ts';
import { type LeadOptions, lead } from '../../leadership/lead.ts';
import type { Lease } from '../../leadership/lease.ts';
import { PlacedJob } from '../../leadership/placed-job.ts';
import { SharedHealth } from '../../leadership/health/shared-health.ts';
import { type Stop, abortsWith, pause, untilAborted } from '../../../node/waiting.ts';
import { Balancer } from './balancer.ts';
import { CrashGuard } from './crashes/crash-guard.ts';
import type { NodeBackend } from '../../../node/backend.ts';
import { checkCandidacy } from '../../../node/options/election-options.ts';
import { ItemBids } from './item-bids.ts';
import { FAILURES_MAX, ItemFailures, type Visit } from './item-failures.ts';
import { electionOf, readItems } from '../items.ts';
import type { JobProblem } from '../../../exchange/job-list/jobs-tag.ts';
import { planMoves } from './share-plan.ts';
import { shareText } from './share-tags.ts';
import { Share } from './share.ts';

/** The items of `distribute`. A function is called each second, and must not be `async`. */
export type Items = Iterable<string> | (() => Iterable<string>);

export interface DistributeOptions extends Pick<LeadOptions, 'isHealthy'> {
  /**
   * What happens when the job of an item throws. Default: `retry`, and `resign` after three failures
   * in a row.
   *
   * - `retry`: this node runs the job again, after growing delays of up to a minute.
   * - `resign`: the item moves. This node bids for it again after the same delay.
   * - `throw`: all items of this node move, and `distribute` rejects with the job's error.
   */
  readonly onError?: 'retry' | 'resign' | 'throw' | undefined;
  /**
   * −1,000 to 1,000. The nodes of the highest priority share the items, and the others stand by.
   * Without it, the shares are even, and the node's priority only decides who takes over first.
   */
  readonly priority?: number | undefined;
  /** Ends the distribution on this node. Its items move as their jobs end. */
  readonly signal?: AbortSignal | undefined;
}

/** What a node knows about one of its distributions. */
export interface DistributionStatus {
  readonly name: string;
  /** How many items this node's list has. */
  readonly listed: number;
  /** How many items this node holds. */
  readonly held: number;
  /** How many items keep failing on this node, and work on no other. */
  readonly failing: number;
  /** How many items each member holds that is alive and takes items. */
  readonly shares: Readonly<Record<string, number>>;
}

/** How often a function of items is called. */
const LIST_MS = 1_000;
/** Items may be without a healthy node for this long, as they are while a service starts. */
const UNSERVED_MS = 10_000;

/** @internal One call of `ClusterNode.distribute`. */
export class Distribution {
  readonly #backend: NodeBackend;
  readonly #campaigns: Campaigns;
  readonly #name: string;
  readonly #job: (item: string, lease: Lease) => unknown;
  readonly #options: DistributeOptions;
  readonly #room: () => number;
  readonly #bids: ItemBids;
  readonly #share: Share;
  readonly #balancer: Balancer;
  readonly #failures: ItemFailures;
  readonly #crashes: CrashGuard;
  readonly #health: SharedHealth | null;
  /** Null if the list is fixed. */
  readonly #listItems: (() => unknown) | null;
  readonly #firstList: ReadonlySet<string>;
  /**
   * Whether this node has bid for all its items. Until then it would refuse those it is offered.
   */
  #hasBid = false;
  #published: string | null = null;
  #logged = 0;
  #isOver = false;
  /** Aborts with `[error]` when a job has thrown under `onError: 'throw'`. */
  readonly #thrown = new AbortController();
  /** One warning stands for all items that this node keeps although it is not healthy. */
  #hasWarnedUnhealthy = false;
  readonly #warnUnhealthy = (): void => {
    if (this.#hasWarnedUnhealthy) return;
    this.#hasWarnedUnhealthy = true;
    this.#backend.events.warn('unhealthy-leader', { election: this.#name });
  };
  #servedMs: number;

  /**
   * @param room How many more items this node can have.
   * @throws BellwetherError `ERR_OPTIONS`
   */
  constructor(
    backend: NodeBackend,
    campaigns: Campaigns,
    name: string,
    items: Items,
    job: (item: string, lease: Lease) => unknown,
    options: DistributeOptions,
    room: () => number,
  ) {
    const publishSoon = (): void => this.#balancer.publishSoon();
    this.#backend = backend;
    this.#campaigns = campaigns;
    this.#room = room;
    this.#name = name;
    this.#job = job;
    this.#options = options;
    this.#servedMs = ms(backend.runtime.elapsedUs());
    // With `retry`, a failing item stays with its owner, and moves like any other.
    const stays = options.onError === 'retry';
    const mayOffer = (election: string): boolean =>
      !this.#crashes.isSuspected(election) && (stays || !this.#failures.isFailing(election));
    this.#share = new Share(backend, name, campaigns, publishSoon, mayOffer);
    this.#failures = new ItemFailures(backend, publishSoon);
    this.#crashes = new CrashGuard(backend, campaigns, name, (item) => this.#bids.list.has(item));
    this.#health = options.isHealthy ? new SharedHealth(backend, name, options.isHealthy) : null;
    this.#balancer = new Balancer(backend, name, this.#share, {
      publish: () => this.#publish(),
      leaving: () => (stays ? 0 : this.#failing.held - this.#failing.passing),
      passedOverUntil: (member) => campaigns.placement.missed.passedOverUntil(name, member),
      onSteady: () => this.#logShare(),
    });
    this.#bids = new ItemBids(backend, campaigns.pacer, name, {
      lead: (item, election, signal) => this.#lead(item, election, signal),
      onComplete: () => {
        if (!this.#hasBid) publishSoon();
        this.#hasBid = true;
      },
    });
    this.#listItems = typeof items === 'function' ? items : null;
    this.#firstList = this.#readFirst(items);
  }

  get status(): DistributionStatus {
    const counts = [...this.#balancer.shares].map(
      ([member, { count }]) => [member, count] as const,
    );
    return {
      name: this.#name,
      listed: this.#bids.listed,
      held: this.#share.held,
      failing: this.#reported.length + this.#crashes.blamed,
      shares: Object.fromEntries(counts),
    };
  }

  /**
   * How many items the other members should still hand to this node. A node that has yet to bid, or
   * to pass its health check, counts as taking part.
   */
  get due(): number {
    const { name } = this.#backend.settings;
    const { isCordoned, standBack } = this.#campaigns.placement;
    const { held } = this.#share;
    const { shares } = this.#balancer;
    if (this.#isSick) return 0;
    if (!shares.has(name) && (isCordoned || standBack.of(this.#name) !== null)) return 0;
    const priority = shares.get(name)?.priority ?? this.#options.priority ?? 0;
    const moves = planMoves(new Map(shares).set(name, { count: held, priority }));
    // A function may return no items while it loads them.
    const isLoading = this.#listItems !== null && this.#bids.listed === 0;
    const room = isLoading ? Infinity : Math.max(0, this.#bids.listed - held);
    return Math.min(room, moves.filter(({ to }) => to === name).length);
  }

  /** How many elections this distribution will still take up. */
  get queued(): number {
    return this.#bids.queued;
  }

  itemOf(election: string): string | undefined {
    return this.#bids.itemOf(election);
  }

  has(election: string): boolean {
    return this.#bids.has(election);
  }

  /**
   * @returns Resolves when `options.signal` aborts or the node closes, and all jobs have ended.
   * @throws BellwetherError `ERR_OPTIONS` if the node's tags have no room for its share. With
   * `onError: 'throw'`, the error of a job.
   */
  async run(): Promise<void> {
    const backend = this.#backend;
    const { signal } = this.#options;
    if (signal?.aborted === true || backend.closing.signal.aborted) return;
    await this.#setShare();
    const over = abortsWith(signal, backend.closing.signal, this.#thrown.signal);
    const stops = [
      backend.events.on('member', ({ member, mayBeCutOff }) => {
        this.#crashes.onMember(member, mayBeCutOff);
        this.#balancer.onShares();
      }),
      backend.events.on('forgotten', ({ member }) => this.#crashes.onForgotten(member)),
      this.#campaigns.placement.onChange(() => {
        this.#publish();
        this.#balancer.onShares();
      }),
      backend.events.on('leader', (event) => {
        this.#bids.onLeader(event);
        this.#share.onLeader(event);
        this.#failures.onLeader(event);
      }),
    ];
    void this.#health?.run(over.signal, () => {
      this.#hasWarnedUnhealthy = false;
      this.#balancer.publishSoon();
    });
    this.#crashes.begin(over.signal);
    this.#bids.setList(this.#firstList);
    const bidding = this.#bids.run();
    void this.#followList(over.signal);

    await untilAborted(over.signal);
    this.#isOver = true;
    over.end();
    for (const stop of stops) stop();
    this.#balancer.end();
    this.#failures.end();
    if (!backend.isClosed) void backend.setShare(this.#name, null);
    this.#share.end();
    this.#bids.end();
    await bidding;
    await this.#crashes.end();
    for (const code of ['items-failing', 'items-unserved', 'items-failed'] as const)
      backend.events.clearWarning(code, { distribution: this.#name });
    this.#logShare();
    if (this.#thrown.signal.aborted) throw (this.#thrown.signal.reason as unknown[])[0];
  }

  /** What other nodes should know. Call this regularly: it also warns of each new problem. */
  problems(): readonly JobProblem[] {
    const { events, runtime, settings } = this.#backend;
    const [name, reported] = [this.#name, this.#reported];
    const nowMs = ms(runtime.elapsedUs());
    const isUnfit = this.#health?.isFit === false && this.#share.held === 0;
    if (!isUnfit || this.#balancer.shares.size > 0 || this.#isHeldElsewhere) this.#servedMs = nowMs;
    const counts = {
      failing: reported.length,
      unserved: nowMs - this.#servedMs < UNSERVED_MS ? 0 : this.#bids.listed,
    };
    const errors = new Set(reported.map(({ error }) => error));
    const problems = (['failing', 'unserved'] as const).flatMap((kind) => {
      const count = counts[kind];
      if (count === 0) events.clearWarning(`items-${kind}`, { distribution: name });
      else
        events.warn(`items-${kind}`, {
          distribution: name,
          count,
          node: settings.name,
          ...(kind === 'failing' && errors.size === 1 && { error: reported[0]!.error }),
        });
      return count === 0 ? [] : [{ kind, name, count }];
    });
    return [...problems, ...this.#crashes.problems];
  }

  get #reported(): Row<'throws'>[] {
    return this.#campaigns.placement.failing.reported.filter(
      ({ distribution }) => distribution === this.#name,
    );
  }

  /** Whether another node has items. One that is unhealthy or cordoned may, but hides its share. */
  get #isHeldElsewhere(): boolean {
    const [item] = this.#bids.list;
    if (item === undefined) return true;
    const election = electionOf(this.#name, item);
    this.#backend.follow(election);
    return this.#backend.knownLeader(election).name !== null;
  }

  /** How many failing items this node holds, and how many of those are no part of its share. */
  get #failing(): { readonly held: number; readonly passing: number } {
    const held = this.#failures.failing.filter((election) => this.#share.has(election));
    const passing = held.filter((election) => this.#failures.isPassing(election));
    return { held: held.length, passing: passing.length };
  }

  /** Whether no item works on this node, so that it would only fail with further ones. */
  get #isSick(): boolean {
    return this.#failures.isResting && this.#share.held === this.#failing.held;
  }

  async #lead(item: string, election: string, signal: Stop): Promise<void> {
    const { onError, priority } = this.#options;
    let term = 0;
    let visit: Visit | null = null;
    const job = async (lease: Lease): Promise<void> => {
      if (lease.term !== term) {
        term = lease.term;
        visit = this.#failures.visit(election);
        const admitted = this.#crashes.admit(item, lease);
        if (admitted !== null) await admitted;
        if (admitted !== null && !lease.held) return;
      }
      this.#failures.began(election, visit!);
      this.#share.add(lease);
      try {
        await this.#job(item, lease);
      } catch (error) {
        if (onError !== 'throw' || lease.signal.aborted) throw error;
        this.#backend.events.emitJobError({ election }, error);
        this.#thrown.abort([error]);
      }
    };
    const options = { signal, ...(priority !== undefined && { priority }) };
    const resignAfter = onError === undefined ? FAILURES_MAX : onError === 'resign' ? 1 : Infinity;
    const { list } = this.#campaigns.placement;
    const isHashed = isHashedItem(election);
    if (isHashed) list.set(rowOf('item', election, { item: itemText(item) }));
    try {
      // Bids rank by a hash, so the items of a dead node spread over all others.
      const candidate = {
        ranking: 'hash', // after the spread, V8 would make a hidden class for each item
        ...checkCandidacy(this.#backend.settings, election, options),
      } as const;
      await lead(this.#backend, this.#campaigns, {
        kind: 'item',
        name: election,
        job,
        candidate,
        options,
        placed: new PlacedJob(this.#campaigns.placement, 'lead', { distribution: this.#name }),
        ...(this.#health !== null && { health: this.#health.view() }),
        onUnhealthyLeader: this.#warnUnhealthy,
        retries: {
          of: { distribution: this.#name, item },
          resignAfter,
          onFailures: (inARow, restMs) => {
            if (inARow === 0 || visit === null) this.#failures.forget(election);
            else this.#failures.failed(election, visit, restMs);
            this.#balancer.publishSoon();
          },
        },
      });
    } finally {
      if (isHashed) list.delete('item', election);
      this.#failures.forget(election);
    }
  }

  /**
   * The number of items held, and not a count by this node's list: where lists differ, such counts
   * would move items back and forth. A node that should get no items publishes no number.
   */
  async #setShare(): Promise<void> {
    const count = this.#share.count - this.#failing.passing;
    const { isCordoned, standBack } = this.#campaigns.placement;
    const back = standBack.of(this.#name);
    const takes =
      this.#hasBid &&
      !this.#isSick &&
      !isCordoned &&
      back?.cause !== 'slow' &&
      this.#health?.isFit !== false;
    if (this.#backend.isClosed) return;
    const text = shareText(takes ? count : null, this.#options.priority ?? 0, back !== null);
    // Each call is gossiped, and a node that still bids would repeat itself five times a second.
    if (text === this.#published) return;
    this.#published = text;
    await this.#backend.setShare(this.#name, text);
  }

  #publish(): void {
    this.#setShare().catch((error: unknown) => this.#thrown.abort([error]));
  }

  /**
   * The first list. One of the wrong kind is a mistake, but a function that throws may work later.
   */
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
      await pause(this.#backend, LIST_MS, over);
      if (over.aborted) return;
      try {
        const room = this.#room() + this.#bids.size + this.#bids.queued;
        this.#bids.setList(readItems(listItems(), room));
        this.#backend.events.clearWarning('items-failed', { distribution: this.#name });
      } catch (error) {
        this.#onListProblem(error);
      }
    }
  }

  #onListProblem(error: unknown): void {
    this.#backend.events.warn('items-failed', {
      distribution: this.#name,
      message: shortError(error),
    });
  }

  #logShare(): void {
    const before = this.#logged;
    const { held } = this.#share;
    if (held === before) return;
    this.#logged = held;
    const { listed } = this.#bids;
    const ofAll = this.#isOver ? '' : ` of ${listed}`;
    const node = this.#backend.settings.name;
    const detail = `holds ${held}${ofAll} items; it held ${before}`;
    this.#backend.note({ kind: 'share', name: this.#name, detail });
    this.#backend.logger.info(
      { node, distribution: this.#name, held, before, listed },
      `${node} holds ${held}${ofAll} items of '${this.#name}'; it held ${before}`,
    );
  }
}
