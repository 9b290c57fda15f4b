import { controlledBy, isControls } from '../../../common/names/controls-name.ts';
import { BellwetherError } from '../../../common/errors.ts';
import { Rank } from '../../../common/ranks.ts';
import type { Campaigns } from '../../leadership/campaigns.ts';
import type { Stoppable } from '../../leadership/job-runner.ts';
import type { PlacedJob } from '../../leadership/placed-job.ts';
import { type Job, type LeadOverrides, lead } from '../../leadership/lead.ts';
import { type Lease, type Tenure } from '../../leadership/lease.ts';
import { LinkedStop, Stop, type StopSignal, onAbort, waitFor } from '../../../node/waiting.ts';
import type { NodeBackend } from '../../../node/backend.ts';
import { type CandidateOptions, checkCandidacy } from '../../../node/options/election-options.ts';
import { WORK, type Work } from '../../../node/options/work.ts';
import type { QuorumWatch } from '../quorum-watch.ts';
import { awaitAs, isAwaitedAs } from './awaiters.ts';
import { type Unavailable, limitWait, formatUnavailable } from './wait-limit.ts';

export interface LockOptions {
  /**
   * How long to wait for the lock, in milliseconds. A free lock is taken also with 0. Default: no
   * limit. It has no effect once the function runs.
   */
  readonly waitMs?: number | undefined;
  /** Ends the wait. It has no effect once the function runs. */
  readonly signal?: AbortSignal | undefined;
}

/** Without `lane`, the pacer chooses one. */
export interface LockPacing extends Pick<LeadOverrides, 'lane'> {
  /** The part of `waitMs` that the caller has spent waiting for its turn. */
  readonly waitedMs?: number;
  /** Default: `lock`, or `controls` for the name of a schedule's controls. */
  readonly work?: Extract<
    Work,
    'lock' | 'controls' | 'lent' | 'lent-run' | 'lent-lock' | 'borrowed'
  >;
}

type OwnOptions = Stoppable<LockOptions> & LockPacing;

/** The reasons for a stop after which the lease goes on while the function ends. */
export const VOLUNTARY: readonly unknown[] = ['shutdown', 'released', 'handover'];

/**
 * How long a holder may await its own lock before that counts as a deadlock. It is not rejected at
 * once, because it may race that call with a timeout.
 */
const DEADLOCK_MS = 10_000;
/** A wait for one holder is reported after this time. */
const LONG_WAIT_MS = 60_000;
/** When a waiting caller first notes the holder. The voters have answered its bid by then. */
const FIRST_LOOK_MS = 2_000;

/**
 * The callers of `withLock` and `tryAcquire` in one node. The first of each name is its candidate.
 *
 * @internal
 */
export class Locks {
  readonly #backend: NodeBackend;
  readonly #campaigns: Campaigns;
  readonly #quorum: QuorumWatch;
  /** For each name, the functions that start the callers' turns, in order of arrival. */
  readonly #queues = new Map<string, Set<() => void>>();
  /** How many of each name's callers are those of `tryAcquire`. */
  readonly #tries = new Map<string, number>();
  /** The leases that callers hold. */
  readonly #held = new Map<string, Lease>();

  constructor(backend: NodeBackend, campaigns: Campaigns, quorum: QuorumWatch) {
    this.#backend = backend;
    this.#campaigns = campaigns;
    this.#quorum = quorum;
  }

  /** Whether a caller of `withLock` has or wants the name. */
  has(name: string): boolean {
    return (this.#queues.get(name)?.size ?? 0) > (this.#tries.get(name) ?? 0);
  }

  /** Whether a caller waits behind another one in this node. */
  isAwaited(name: string): boolean {
    return (this.#queues.get(name)?.size ?? 0) > 1;
  }

  async withLock<T>(
    name: string,
    fn: (lease: Lease) => T,
    {
      waitMs = Infinity,
      signal,
      work = isControls(name) ? 'controls' : 'lock',
      lane,
      waitedMs = 0,
    }: OwnOptions,
    placed: PlacedJob | null = null,
  ): Promise<Awaited<T>> {
    const backend = this.#backend;
    if (signal?.aborted === true) throw signal.reason;
    const closing = this.#campaigns.closingFor(work);
    if (closing.aborted) throw closed(name);
    // Its reason is the caller's error, unless `fn` has run.
    const stop = new Stop();
    const place = this.#enqueue(name, stop);
    const stopsOfWait = [
      onAbort(signal, () => stop.abort(signal!.reason)),
      onAbort(closing, () => stop.abort(closed(name))),
      limitWait(
        backend,
        this.#quorum,
        name,
        Math.max(0, waitMs - waitedMs),
        (why) => stop.abort(timedOut(name, waitMs, why)),
        place.isFirst,
      ),
    ];
    const endWait = (): void => stopsOfWait.splice(0).forEach((end) => end());
    let result = null as Promise<Awaited<T>> | null;
    // As a job of `lead`, so that `close` waits for it.
    const job = async (lease: Lease): Promise<void> => {
      if (!lease.held) return; // `lead` bids again
      endWait();
      this.#held.set(name, lease);
      result = this.#hold(this.#campaigns.tenureOf(name)!, fn);
      await Promise.allSettled([result]);
      this.#held.delete(name);
      stop.abort();
    };
    try {
      const holder = placed === null && !isControls(name) ? this.#held.get(name) : undefined;
      const isEndless = waitMs === Infinity && (signal === undefined || signal === holder?.signal);
      if (holder !== undefined) await this.#waitBehind(holder, place.turn, isEndless);
      await place.turn;
      if (placed === null && work !== 'borrowed' && !isControls(name) && waitMs > LONG_WAIT_MS)
        stopsOfWait.push(this.#watchHolder(name));
      if (lane === undefined)
        lane = work === 'borrowed' ? 'call' : this.#campaigns.pacer.laneOfLock(waitMs);
      if (!stop.aborted) await this.#lead(name, job, stop, { placed, lane }, work);
    } finally {
      endWait();
      place.leave();
    }
    if (result !== null) return result;
    if (this.#isLastToGiveUp(name)) await backend.untilSent();
    throw stop.reason;
  }

  /**
   * Whether a caller that has given up must wait until the node has sent the withdrawal of its bid.
   * The bid may have won meanwhile, and only this thread can release that lease.
   */
  #isLastToGiveUp(name: string): boolean {
    const { isParallel, closing } = this.#backend;
    return isParallel && !closing.signal.aborted && !this.#queues.has(name);
  }

  /**
   * Reports a long wait for one holder on another node. Once is enough, as a standby may wait for
   * ever. A queue that moves is healthy, however long it is.
   *
   * @returns Call this when the wait ends.
   */
  #watchHolder(election: string): () => void {
    const backend = this.#backend;
    const look = (waitedMs: number, termBefore: number | null): void => {
      const { name: holder, term } = backend.knownLeader(election);
      const nextMs = LONG_WAIT_MS - (waitedMs % LONG_WAIT_MS);
      if (term === termBefore && holder !== null && holder !== backend.settings.name)
        backend.events.warn('lock-wait', { election, waitedMs, holder, isOwn: false });
      else cancel = backend.setTimer(nextMs, () => look(waitedMs + nextMs, term));
    };
    let cancel = backend.setTimer(FIRST_LOOK_MS, () => look(FIRST_LOOK_MS, null));
    return () => cancel();
  }

  /**
   * Campaigns in this caller's turn, which lasts until the lease is released or has ended.
   *
   * @returns `lease` rejects as `Campaigns.campaign` does.
   */
  acquire(
    name: string,
    candidate: CandidateOptions,
    signal: StopSignal,
  ): { readonly lease: Promise<Lease>; readonly isFirst: () => boolean } {
    const closing = this.#campaigns.closingFor(candidate.work);
    const wait = new LinkedStop(signal, closing);
    const place = this.#enqueue(name, wait);
    this.#countTries(name, 1);
    const leave = (): void => {
      this.#countTries(name, -1);
      place.leave();
    };
    const campaign = async (): Promise<Tenure> => {
      if (!place.isFirst()) await place.turn;
      wait.abort();
      if (closing.aborted && !place.isFirst()) throw closed(name);
      return this.#campaigns.campaign(name, candidate, signal);
    };
    const tenure = campaign();
    void tenure.then(async ({ lease, ended }) => {
      this.#held.set(name, lease);
      await ended;
      this.#held.delete(name);
      leave();
    }, leave);
    const fail = async (error: unknown): Promise<never> => {
      if (this.#isLastToGiveUp(name)) await this.#backend.untilSent();
      throw error;
    };
    return { lease: tenure.then(({ lease }) => lease, fail), isFirst: place.isFirst };
  }

  /**
   * Takes the lock of a schedule's value, also while the node closes.
   *
   * @param over Ends the wait, or releases the lock.
   */
  async lockValue(
    name: string,
    waitMs: number,
    over: StopSignal,
    work: 'value' | 'lent-value' = 'value',
  ): Promise<Lease> {
    const wait = new LinkedStop(over);
    const place = this.#enqueue(name, wait);
    const giveUp = (why: Unavailable): void =>
      wait.abort(timedOut(controlledBy(name), waitMs, why));
    const endWait = limitWait(this.#backend, this.#quorum, name, waitMs, giveUp, place.isFirst);
    try {
      await place.turn;
      const candidate = { priority: 0, group: '', work };
      const tenure = await this.#campaigns.campaign(name, candidate, wait, 'call');
      void tenure.jobReturned(); // no code of the application relies on this lease
      const stopListening = onAbort(over, () => void tenure.finish());
      void tenure.ended.then(stopListening).then(() => place.leave());
      if (over.aborted) await tenure.finish();
      return tenure.lease;
    } catch (error) {
      place.leave();
      throw over.aborted ? over.reason : error;
    } finally {
      endWait();
      wait.abort();
    }
  }

  #countTries(name: string, more: number): void {
    const count = (this.#tries.get(name) ?? 0) + more;
    if (count === 0) this.#tries.delete(name);
    else this.#tries.set(name, count);
  }

  /** Bids for the lock. The oldest bid goes first, except for a schedule, which is to spread. */
  #lead(name: string, job: Job, signal: Stop, overrides: LeadOverrides, work: Work): Promise<void> {
    const backend = this.#backend;
    // An agent's clients run their workers and schedules through locks.
    const { placed } = overrides;
    const kind = placed === null ? 'lock' : placed?.kind === 'schedule' ? 'schedule' : 'worker';
    const ranking = kind === 'schedule' ? 'hash' : 'age';
    // Any node may control a schedule, also one that may not lead. An internal lock gives way to jobs.
    const candidate =
      isControls(name) || WORK[work].isOurs
        ? { priority: 0, group: '', ...(work === 'borrowed' && { ceiling: Rank.last }) }
        : checkCandidacy(backend.settings, name, {});
    return lead(backend, this.#campaigns, {
      ...overrides,
      kind,
      name,
      job,
      candidate: { ...candidate, ranking, work },
      options: { signal },
    });
  }

  /**
   * Waits while a function of this node holds the lock, which the caller may be a part of.
   *
   * @throws BellwetherError `ERR_BUSY` if the two would wait for each other for ever.
   */
  async #waitBehind(holder: Lease, turn: Promise<void>, isEndless: boolean): Promise<void> {
    const { name: election, token } = holder;
    let wake = (): void => {};
    let hasTurn = false;
    void turn.then(() => {
      hasTurn = true;
      wake();
    });
    for (let waitedMs = DEADLOCK_MS; !hasTurn; waitedMs += DEADLOCK_MS) {
      await waitFor(this.#backend, { timeoutMs: DEADLOCK_MS }, (done) => void (wake = done));
      if (hasTurn || this.#held.get(election) !== holder) return;
      if (isEndless && isAwaitedAs(token)) throw nested(election);
      if (waitedMs < LONG_WAIT_MS) continue;
      const { events, settings } = this.#backend;
      if (isAwaitedAs(token)) events.warn('lock-nested', { election, waitedMs });
      else events.warn('lock-wait', { election, waitedMs, holder: settings.name, isOwn: true });
    }
  }

  /** @throws What `fn` throws; `ERR_LEASE_LOST` if another node may have had the lock meanwhile. */
  async #hold<T>({ lease, endWatch }: Tenure, fn: (lease: Lease) => T): Promise<Awaited<T>> {
    let value: Awaited<T>;
    try {
      value = await awaitAs(lease.token, () => fn(lease));
    } finally {
      endWatch();
    }
    if (lease.held) return value;
    const lost: unknown = lease.signal.reason;
    const reason = lost instanceof BellwetherError ? (lost.details['reason'] ?? null) : null;
    if (reason !== null && !VOLUNTARY.includes(reason)) throw lost;
    // No other node may lead yet while a lease that was resigned drains.
    if (!this.#backend.isClosed && this.#backend.termOf(lease.name) === lease.term) return value;
    throw new BellwetherError(
      'ERR_LEASE_LOST',
      `the lock '${lease.name}' ended before the function had returned`,
      { election: lease.name, term: lease.term, reason },
    );
  }

  /** @param stop Ends the wait for the turn. */
  #enqueue(
    name: string,
    stop: Stop,
  ): { readonly turn: Promise<void>; readonly isFirst: () => boolean; leave(): void } {
    const queue = this.#queues.getOrInsert(name, new Set());
    const { promise: turn, resolve } = Promise.withResolvers<void>();
    const start = (): void => resolve();
    const first = (): (() => void) | undefined => queue.values().next().value;
    queue.add(start);
    first()?.();
    onAbort(stop, start);
    return {
      turn,
      isFirst: () => first() === start,
      leave: () => {
        queue.delete(start);
        first()?.();
        if (queue.size === 0) this.#queues.delete(name);
      },
    };
  }
}

const closed = (election: string): BellwetherError =>
  new BellwetherError('ERR_CLOSED', 'the node is closing', { election });

const nested = (election: string): BellwetherError =>
  new BellwetherError(
    'ERR_BUSY',
    `the function that holds the lock '${election}' waits for the same lock, which is not reentrant; pass its lease to the inner function`,
    { election },
  );

export const timedOut = (election: string, waitMs: number, why: Unavailable): BellwetherError =>
  new BellwetherError(
    'ERR_TIMEOUT',
    `did not get the lock '${election}' within ${waitMs} ms: ${formatUnavailable(why)}`,
    { election, waitMs, ...why },
  );
