import * as is from '../node/options/arguments.ts';
import {
  type CandidateOptions,
  checkCandidacy,
  checkElectionName,
  checkPriority,
  strictly,
} from '../node/options/election-options.ts';
import type { Work } from '../node/options/work.ts';
import * as rules from '../node/options/method-rules.ts';
import { CAMPAIGN_OPTIONS, type CampaignOptions, Campaigns, busy } from './leadership/campaigns.ts';
import { isControls } from '../common/names/controls-name.ts';
import { type Member, type Tags, instanceOf } from '../common/member.ts';
import { EVENT_NAMES, type NodeEvents } from '../node/events/types.ts';
import type { Health } from '../node/diagnostics/health.ts';
import { type CordonOptions, type Cordoned, Cordoning } from './leadership/cordoning.ts';
import { type Job, LEAD_OPTIONS, type LeadOptions, lead } from './leadership/lead.ts';
import type { Introspection } from '../node/introspection.ts';
import type { Lease } from './leadership/lease.ts';
import type {
  DistributeOptions,
  DistributionStatus,
  Items,
} from './jobs/distribute/distribution.ts';
import { Jobs } from './jobs/jobs.ts';
import { usersValueAt } from './jobs/saved-values.ts';
import { type ItemOption, type LocateOptions, Locator } from './jobs/locator.ts';
import { type BroadcastOptions, Broadcaster } from './notices/broadcaster.ts';
import { type Broadcast, Subscriptions } from './notices/subscriptions.ts';
import type { BroadcastResult } from '../node/notices/report.ts';
import type { PauseOptions, RunScheduleOptions } from './jobs/schedule/controls/schedule-calls.ts';
import type {
  RunWithCheckpoint,
  ScheduleOptions,
  ScheduleStatus,
} from './jobs/schedule/schedule.ts';
import type { TryAcquireOptions } from './jobs/locks/try-acquire.ts';
import type { LockOptions } from './jobs/locks/locks.ts';
import type { SelfState } from '../membership/host.ts';
import { LeaderReaders } from './leadership/leader-readers.ts';
import { attachInternals } from './internals.ts';
import { routeNotifications } from './route-notifications.ts';
import type { NodeBackend, Owner } from '../node/backend.ts';
import type { LeaderInfo } from '../node/driver/leader-info.ts';
import { LatestValueIterator } from './leadership/latest-value-iterator.ts';
import { PerPartition } from './leadership/per-partition.ts';
import { Semaphores } from './leadership/semaphores.ts';
import type { ClusterStatus, StatusOptions } from './status/cluster-status.ts';
import { StatusReporter } from './status/reporter.ts';
import type { VotersChange } from '../election/reconfiguration/configuration.ts';
import { Closing } from './leadership/closing.ts';
import type { VotersChanged, VotersView } from '../node/voters/admin.ts';
import type { History, HistoryOptions } from '../exchange/history/entries.ts';
import { historyOf } from './status/history.ts';

const CLOSE_OPTIONS = { timeoutMs: is.millis() };
const SIGNAL_OPTION = { signal: is.signal };
const SAVED_OPTIONS = { ...SIGNAL_OPTION, item: is.text };
const TRY_OPTIONS = { ...CAMPAIGN_OPTIONS, waitMs: is.millis(), onUnavailable: is.callable };
const VOTERS_CHANGE: is.Schema<VotersChange> = {
  add: rules.names,
  remove: rules.names,
  replace: rules.object,
};

/** An unknown event is never emitted, so a misspelt name would pass in silence. */
const eventName: is.Rule = (value) =>
  EVENT_NAMES.includes(value as keyof NodeEvents)
    ? null
    : { doubtful: `is unknown${is.didYouMean(String(value), EVENT_NAMES)}`, use: value };

/**
 * One node of a cluster. It knows which members are running and which node leads each election, and
 * it can lead elections itself.
 */
export class ClusterNode implements AsyncDisposable {
  readonly name: string;
  /** This start of the node. The log uses the same id, such as `n1#7cac8bcd`. */
  readonly instance: string;
  readonly #backend: NodeBackend;
  readonly #campaigns: Campaigns;
  readonly #jobs: Jobs;
  readonly #locator: Locator;
  readonly #broadcaster: Broadcaster;
  readonly #subscriptions: Subscriptions;
  /**
   * Elects one leader in each partition, for work that may be done twice. Its leases
   * are not exclusive, so they have a type of their own.
   */
  readonly perPartition: PerPartition;
  readonly #semaphores: Semaphores;
  readonly #cordoning: Cordoning;
  readonly #status: StatusReporter;
  readonly #readers = new LeaderReaders((name, seen) => this.#backend.setObserved(name, seen));
  readonly #closing: Closing;

  /** @internal */
  constructor(backend: NodeBackend, introspection: Introspection) {
    this.#backend = backend;
    this.name = backend.settings.name;
    this.instance = instanceOf({ name: this.name, boot: backend.runtime.boot });
    const campaigns = new Campaigns(backend, introspection, usersValueAt(backend));
    this.#campaigns = campaigns;
    this.#jobs = new Jobs(backend, campaigns);
    this.#locator = new Locator(backend);
    this.#broadcaster = new Broadcaster(backend);
    this.#subscriptions = new Subscriptions(backend);
    this.perPartition = new PerPartition(backend);
    this.#closing = new Closing(backend, campaigns, this.perPartition);
    this.#semaphores = new Semaphores(campaigns);
    this.#cordoning = new Cordoning(backend, campaigns.placement);
    this.#status = new StatusReporter(backend, this.#jobs);
    const { pacer, placement } = campaigns;
    attachInternals(this, {
      backend,
      jobs: this.#jobs,
      pacer,
      placement,
      closing: this.#closing,
      cordoning: this.#cordoning,
      subscriptions: this.#subscriptions,
    });
    routeNotifications(backend, {
      campaigns,
      perPartition: this.perPartition,
      readers: this.#readers,
      cordoning: this.#cordoning,
      subscriptions: this.#subscriptions,
      close: () => this.#closing.closeNow(),
    });
  }

  // ── opening and closing ──

  /**
   * Takes no new work, lets the present work finish, and then leaves the cluster.
   *
   * It hands over the idle jobs, and aborts the signals of workers, items and the leases that you
   * have taken. Scheduled runs and `withLock` get a grace of five seconds before their signals
   * abort. Each lease lasts until its work has ended, and locks are granted for as long as a run is
   * in progress.
   *
   * It stops waiting in these cases:
   *
   * - A lease from `campaign`, `tryAcquire` or `acquireSlot` is not released within the drain. That
   *   lease then runs out.
   * - A job has lost its lease, and the drain has passed.
   * - The grace and the drain have passed, and the process has nothing else left to run.
   *
   * A job could await this call for ever. So a call from code that a job has started resolves after
   * the grace and the drain at the latest, and the node goes on closing.
   *
   * @param options `timeoutMs`: how long all of this may take. Work that still runs then loses its
   * lease. The grace is half of that time, but always leaves a whole drain for the cleanup. A later
   * call can shorten the limit. Default: `drainTimeoutMs` if you have set it, and otherwise none.
   * @throws BellwetherError `ERR_OPTIONS`
   */
  close(options: { readonly timeoutMs?: number | undefined } = {}): Promise<void> {
    try {
      options = this.#backend.check.options('close', options, CLOSE_OPTIONS);
    } catch (error) {
      return Promise.reject(error);
    }
    return this.#closing.close(options.timeoutMs);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Moves the work of `lead`, `schedule` and `distribute` to other nodes, until `uncordon`. The node
   * goes on voting, and locks still work. A state directory keeps the cordon through restarts.
   *
   * @returns Resolves when all has moved that can, and has run on its successor for two seconds. It
   * waits for a scheduled run in progress. A job that still runs after its drain counts as kept, and
   * moves when it has ended.
   * @throws BellwetherError `ERR_OPTIONS`, `ERR_CLOSED`; `ERR_BUSY` if `uncordon` comes first; the
   * reason of `options.signal`, if that aborts before the work has left.
   * @example
   * ```ts
   * const { kept } = await node.cordon({ reason: 'new disk' });
   * if (kept.length > 0) console.log('no other node can take', kept);
   * ```
   */
  cordon(options: CordonOptions = {}): Promise<Cordoned> {
    return this.#cordoning.cordon(options);
  }

  /**
   * Lets this node take work again. It also ends the wait of a node that stands back from jobs which
   * it has kept dropping. Like `cordon`, it works without a quorum and with a full disk.
   *
   * @throws BellwetherError `ERR_CLOSED`
   */
  uncordon(): Promise<void> {
    return this.#cordoning.uncordon();
  }

  // ── members ──

  /**
   * All members that this node knows, sorted by name. This includes the node itself, and members
   * that have failed or left. A frozen snapshot.
   */
  get members(): readonly Member[] {
    return this.#backend.members();
  }

  /** This node as a member. */
  get self(): Member {
    return this.#backend.self();
  }

  /** What this node knows about its own place in the cluster. */
  get state(): SelfState {
    return this.#backend.state();
  }

  get isClosed(): boolean {
    return this.#backend.isClosed;
  }

  /**
   * Replaces this node's tags, except those that it writes itself (`~…` and `leader:…`).
   *
   * @throws BellwetherError `ERR_OPTIONS` if a value is not a string, or if all tags together have
   * more than 512 bytes.
   */
  setTags(tags: Tags): void {
    this.#backend.check.one('setTags', 'tags', tags, rules.tags);
    this.#backend.setTags({ ...tags });
  }

  /**
   * Calls `listener` for each event of this type. If the listener throws or rejects, the error is
   * logged, and nothing else happens. The first listeners of `warning` also get the warnings that
   * were raised before `createNode` resolved.
   *
   * @returns A function that removes the listener.
   */
  on<K extends keyof NodeEvents>(
    event: K,
    listener: (event: NodeEvents[K]) => unknown,
  ): () => void {
    this.#backend.check.one('on', 'event', event, eventName);
    this.#backend.check.one('on', 'listener', listener, is.callable);
    if (event === 'jeopardy') this.#backend.wantJeopardy();
    return this.#backend.events.on(event, listener);
  }

  /**
   * Sends a short notice to the members that run now, this node included. Each gets it at most once,
   * and gets this node's notices in their order. Nothing is stored for members that come later.
   * `close` waits up to half a second for notices under way.
   *
   * @param text At most 900 bytes.
   * @returns Who has confirmed the notice, and who has not. `missed` includes failed members, except
   * for replaced replicas and, without `to`, those that failed before this node joined.
   * @throws BellwetherError `ERR_BUSY` if 1,000 notices are under way; `ERR_OPTIONS`, `ERR_CLOSED`
   */
  broadcast(topic: string, text = '', options?: BroadcastOptions): Promise<BroadcastResult> {
    return this.#campaigns.calls.track(this.#broadcaster.broadcast(topic, text, options));
  }

  /**
   * Calls `listener` for each `broadcast` to `topic`, and does not await it. If it throws or rejects,
   * the error is logged, up to ten times a second. Call it right after `await createNode()` to also
   * hear what was sent to this node while it started.
   *
   * @returns A function that removes the listener.
   */
  subscribe(topic: string, listener: (notice: Broadcast) => unknown): () => void {
    return this.#subscriptions.subscribe(topic, listener);
  }

  // ── jobs ──

  /**
   * Runs `job` on one node of the cluster at the times of a cron expression. Call it on every node.
   * If due times pass while no node can run them, the latest one runs as soon as one can. Schedules
   * spread over the nodes by a hash of their names.
   *
   * A run that is interrupted more than three times waits before each further attempt: for a second
   * or two, and then twice as long each time, up to an hour. The next due time replaces a run that
   * waits. If the run saves a new value, its count begins anew.
   *
   * @param cron Five fields as in a crontab, six with seconds first, or a nickname such as `@daily`.
   * @param job If it could have noticed that `run.signal` has aborted, the run counts as
   * interrupted even if the job returns. By default, the next leader then repeats it. The same
   * holds for the signal of a lock that the run has taken.
   * @returns Resolves when `options.signal` aborts or the node closes, and the job has ended.
   * @throws BellwetherError `ERR_OPTIONS`, `ERR_BUSY`, `ERR_NOT_CANDIDATE`; with
   * `onError: 'throw'`, the job's error.
   * @example
   * ```ts
   * void node.schedule('invoices', '0 3 * * *', async ({ due, signal }) => {
   *   await sendInvoices(due, { signal });
   * });
   * ```
   */
  schedule(
    name: string,
    cron: string,
    job: (run: RunWithCheckpoint) => unknown,
    options?: ScheduleOptions,
  ): Promise<void> {
    return this.#jobs.schedule(name, cron, job, options);
  }

  /**
   * Makes the leader of a schedule begin one run now, or after the run in progress, also during a
   * pause. Requests that wait together are one run. Any node may call this, an observer too. With
   * `options.due`, the job runs for that past due time, and the regular runs stay as they are.
   * Without it, the run's `due` is never a whole second, so it cannot collide with a regular one.
   *
   * @returns Resolves when the request is stored, so that it outlasts a failover.
   * @throws BellwetherError `ERR_OPTIONS` if no node has this schedule, or `due` is not one of its
   * past due times; `ERR_BUSY` if another `due` still waits; `ERR_TIMEOUT` if no quorum has stored
   * it within ten seconds and two leases; `ERR_CLOSED`
   */
  async runSchedule(name: string, options?: RunScheduleOptions): Promise<void> {
    await this.#jobs.calls.run(name, options);
  }

  /**
   * Aborts the signal of a schedule's run in progress, or drops its waiting retry. No leader repeats
   * that run. Any node may call this.
   *
   * @returns Whether there was a run. It does not wait until the job has ended.
   * @throws The same errors as `runSchedule`.
   */
  cancelRun(name: string): Promise<boolean> {
    return this.#jobs.calls.cancel(name);
  }

  /**
   * Pauses a schedule on all nodes. A run in progress goes on.
   *
   * @returns Once this has resolved, no regular run and no retry begins anywhere.
   * @throws The same errors as `runSchedule`.
   */
  pauseSchedule(name: string, options?: PauseOptions): Promise<void> {
    return this.#jobs.calls.pause(name, options);
  }

  /**
   * Ends a pause. The schedule goes on with its next due time, and nothing runs for the past.
   *
   * @throws The same errors as `runSchedule`.
   */
  resumeSchedule(name: string): Promise<void> {
    return this.#jobs.calls.resume(name);
  }

  /**
   * Deletes what the voters keep of a schedule that has ended on every node: its last run, its saved
   * value, its pause and its requests. If the name is scheduled again, it begins as a new schedule.
   * Any node may call this, and several may at once. Without this call, a worker that takes over
   * the name finds the runs' saved value.
   *
   * @returns Whether the voters kept anything of the schedule.
   * @throws BellwetherError `ERR_BUSY` if this node has the schedule, or another one still has it
   * after ten seconds and two leases; `ERR_OPTIONS` if the name has the saved value of another kind
   * of job; `ERR_TIMEOUT`; `ERR_CLOSED`
   */
  removeSchedule(name: string): Promise<boolean> {
    return this.#jobs.removeSchedule(name);
  }

  /**
   * Shares `items` evenly among the nodes that call this. Each item is an election, for which `job`
   * runs as under `lead`.
   *
   * An item that crashes its process is held back for a minute, and twice as long after each
   * further crash, up to ten minutes. Its owner warns `item-crashes` until the job survives for
   * longer than before, or you take the item off the list.
   *
   * @param name At most 40 characters.
   * @param items A list of strings, or a function that returns one and is called each second.
   * @returns Resolves when `options.signal` aborts or the node closes, and all jobs have ended.
   * @throws BellwetherError `ERR_OPTIONS`, `ERR_BUSY`, `ERR_NOT_CANDIDATE`; with
   * `onError: 'throw'`, a job's error.
   * @example
   * ```ts
   * void node.distribute('tenants', ['acme', 'globex'], async (tenant, { signal }) => {
   *   await consume(tenant, { signal });
   * });
   * ```
   */
  distribute(
    name: string,
    items: Items,
    job: (item: string, lease: Lease) => unknown,
    options?: DistributeOptions,
  ): Promise<void> {
    return this.#jobs.distribute(name, items, job, options);
  }

  /**
   * Waits for the lock `name`, runs `fn` once, and releases the lock. Callers in one node wait in
   * order. The lock is not reentrant.
   *
   * @returns What `fn` returns.
   * @throws What `fn` throws. BellwetherError `ERR_LEASE_LOST` if the lock was lost before `fn`
   * returned. If `fn` never ran: `ERR_TIMEOUT`, `ERR_CLOSED`, `ERR_OPTIONS`, `ERR_NOT_CANDIDATE`,
   * `ERR_BUSY` if this node uses `name` for another method, or the lock's holder awaits this call;
   * the reason of `options.signal`.
   * @example
   * ```ts
   * await node.withLock('migrations', ({ signal }) => migrate({ signal }), { waitMs: 60_000 });
   * ```
   */
  withLock<T>(name: string, fn: (lease: Lease) => T, options?: LockOptions): Promise<Awaited<T>> {
    return this.#jobs.withLock(name, fn, options);
  }

  /** The schedules of this node, with their last and next runs. */
  get schedules(): readonly ScheduleStatus[] {
    return this.#jobs.schedules;
  }

  /** The distributions of this node, with their shares. */
  get distributions(): readonly DistributionStatus[] {
    return this.#jobs.distributions;
  }

  // ── elections ──

  /**
   * Runs `job` each time this node becomes the leader of `name`. When the job returns, the node
   * goes on leading, so that no other node runs the job again. If the job throws, it is run again
   * after a while, unless `options.onError` says otherwise. If an earlier call for `name` was
   * aborted, this one waits until that has ended.
   *
   * @returns Resolves when `options.signal` aborts or the node closes, and the job has ended.
   * @throws BellwetherError `ERR_BUSY` if this node is already a candidate for `name` or leads it,
   * `ERR_NOT_CANDIDATE` if it may not lead, `ERR_OPTIONS`; with `onError: 'throw'`, the job's
   * error.
   * @example
   * ```ts
   * void node.lead('poller', async ({ signal }) => {
   *   while (!signal.aborted) await poll({ signal });
   * });
   * ```
   */
  async lead(name: string, job: Job, options: LeadOptions = {}): Promise<void> {
    this.#backend.check.one('lead', 'job', job, is.callable);
    options = this.#backend.check.options('lead', options, LEAD_OPTIONS);
    const candidate = checkCandidacy(this.#backend.settings, name, options);
    const { jobRegistry, maxTenuresMs } = this.#jobs;
    const run = (): Promise<void> =>
      jobRegistry.during(name, options.signal, () => {
        const request = { kind: 'worker', name, job, candidate, options } as const;
        const leading = lead(this.#backend, this.#campaigns, request);
        if (options.maxTenureMs === undefined) return leading;
        maxTenuresMs.set(name, options.maxTenureMs);
        return leading.finally(() => maxTenuresMs.delete(name));
      });
    return this.#campaigns.turns.take(name, options.signal, () => busy(name), run);
  }

  /**
   * Waits until this node is elected as the leader of `name`.
   *
   * @returns The lease. Release it when your work has ended.
   * @throws BellwetherError `ERR_BUSY`, `ERR_CLOSED`, `ERR_NOT_CANDIDATE`, `ERR_OPTIONS`; the
   * reason of `options.signal` if it aborts.
   */
  async campaign(name: string, options: CampaignOptions = {}): Promise<Lease> {
    options = this.#backend.check.options('campaign', options, CAMPAIGN_OPTIONS);
    const candidate = this.#candidateFor('campaign', name, options);
    const stopTracking = (): void => this.#backend.trackLeaders(name, false);
    this.#backend.trackLeaders(name, true);
    const lane = this.#campaigns.pacer.laneOfCampaign();
    const tenure = this.#campaigns.campaign(name, candidate, options.signal, lane);
    tenure.then(({ ended }) => ended).then(stopTracking, stopTracking);
    return (await tenure).lease;
  }

  /**
   * Does the same as `campaign`, but for a limited time. It takes turns with this node's other
   * callers of `tryAcquire` and `withLock`. If the name is free and the voters are only slow to grant
   * it, the call waits beyond `waitMs`, for up to two leases.
   *
   * @returns The lease; null if this node was not elected in that time. `options.onUnavailable`
   * then says whether somebody holds the name, or there is no quorum.
   * @throws The same errors as `campaign`.
   */
  async tryAcquire(name: string, options: TryAcquireOptions = {}): Promise<Lease | null> {
    options = this.#backend.check.options('tryAcquire', options, TRY_OPTIONS);
    return this.#jobs.tryAcquire(name, this.#candidateFor('acquired', name, options), options);
  }

  /**
   * A semaphore: up to `holders` nodes can hold a slot of `name` at the same time. Waits until this
   * node gets one. Each slot is an election of its own, called `name#0`, `name#1` and so on.
   *
   * @param holders The number of slots, 1 to 64. Use the same number on every node.
   * @returns The lease of the slot.
   * @throws The same errors as `campaign`. `ERR_BUSY` if this node already holds a slot of `name`
   * or waits for one.
   */
  async acquireSlot(name: string, holders: number, options: CampaignOptions = {}): Promise<Lease> {
    name = this.#backend.check.one('acquireSlot', 'name', name, is.storedText);
    options = this.#backend.check.options('acquireSlot', options, CAMPAIGN_OPTIONS);
    const candidate = this.#candidateFor('acquired', `${name}#${holders}`, options);
    return this.#semaphores.acquire(name, holders, candidate, options.signal);
  }

  #candidateFor(work: Work, name: string, options: CampaignOptions): CandidateOptions {
    return { work, ...checkCandidacy(this.#backend.settings, name, options) };
  }

  /**
   * Returns what this node knows about the leader of `name`. From the first call on, the node asks
   * the voters about this name, so that call may not know the leader yet.
   */
  leader(name: string): LeaderInfo {
    checkElectionName(name);
    this.#backend.follow(name);
    return this.#backend.knownLeader(name);
  }

  /** @internal Does the same as `leader`, but does not ask the voters about a new name. */
  knownLeader(name: string): LeaderInfo {
    return this.#backend.knownLeader(name);
  }

  /**
   * Yields the present leader of `name`, and then each change. A slow reader gets only the latest
   * state. Ends when `options.signal` aborts or the node closes.
   *
   * A node can have 65,536 names. For further ones, this yields only the present state and ends.
   */
  observe(
    name: string,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): AsyncIterableIterator<LeaderInfo> {
    checkElectionName(name);
    options = this.#backend.check.options('observe', options, SIGNAL_OPTION);
    this.#backend.catchUp(); // older changes must not follow the present state
    if (!this.isClosed && options.signal?.aborted !== true)
      return this.#readers.read(name, this.leader(name), options.signal);
    const reader = new LatestValueIterator<LeaderInfo>(() => {});
    reader.end();
    return reader;
  }

  /**
   * Finds the leader of `name`, or the owner of an item, to send it a request. Resolves at once if
   * it is known, and otherwise waits for one. The answer can be stale, so the receiver must check
   * `leaseOf`. You may pass items straight from requests, because the cost of made-up ones is bounded.
   *
   * @throws BellwetherError `ERR_TIMEOUT`, whose `details.reason` says why nobody leads, or is
   * `owner-gone` if the owner has failed or left, or `same-term` if none came after `afterTerm`;
   * `ERR_CLOSED`, `ERR_OPTIONS`; the reason of `options.signal`.
   * @example
   * ```ts
   * void node.lead('primary', serve);
   * const { name, host } = await node.locate('primary');
   * console.log(`send writes to ${name} at ${host}`);
   * ```
   */
  locate(name: string, options?: LocateOptions): Promise<Owner> {
    return this.#campaigns.calls.track(this.#locator.locate(name, options));
  }

  /**
   * Reads the saved value of a worker, a schedule, a lock or an item, without its lease.
   * It is never older than the last save that had resolved before this call, unless the node warns
   * `record-doubtful`. It may be one that is not confirmed yet, and that no leader will find. So
   * display it, but resume only from what a lease or a run reads. Takes one round trip to the
   * voters, or two for a schedule.
   *
   * @throws BellwetherError `ERR_TIMEOUT` if no majority of the voters answers within three leases,
   * `ERR_CLOSED`, `ERR_OPTIONS`; the reason of `options.signal`.
   */
  async saved(
    name: string,
    options?: ItemOption & { readonly signal?: AbortSignal | undefined },
  ): Promise<string | null> {
    const { item, signal } = this.#backend.check.options('saved', options, SAVED_OPTIONS);
    const election = this.#locator.electionOf(name, { item }, 'saved');
    const { value, mayBeLost } = await this.#campaigns.calls.track(
      this.#jobs.values.read(election, signal),
    );
    if (mayBeLost)
      this.#backend.events.warn('record-doubtful', { election, hasValue: value !== null });
    return value;
  }

  /**
   * Yields the saved value of a worker, a schedule, a lock or an item, or null, and then each
   * change within two seconds. A slow reader gets only the latest. Any node may call this, an
   * observer too. Ends when `options.signal` aborts or the node closes.
   *
   * Unlike `saved`, it yields only a value that every later holder will find or replace, and never
   * goes back. It yields nothing without a quorum. After the warning `record-doubtful`, it keeps
   * the value that it has yielded until the next save.
   *
   * A change can take a few seconds longer if many datagrams are lost, or if the voters have used
   * more than half of their room for values. With so little room, the first value of a holder that
   * runs 0.13 may not come until that holder gives up the name.
   *
   * @throws BellwetherError `ERR_OPTIONS`
   * @example
   * ```ts
   * for await (const text of node.watchSaved('settings')) console.log(JSON.parse(text ?? '{}'));
   * ```
   */
  watchSaved(
    name: string,
    options?: ItemOption & { readonly signal?: AbortSignal | undefined },
  ): AsyncIterableIterator<string | null> {
    const { item, signal } = this.#backend.check.options('watchSaved', options, SAVED_OPTIONS);
    return this.#jobs.values.watch(this.#locator.electionOf(name, { item }, 'watchSaved'), signal);
  }

  /**
   * The lease of an election or an item, if this node holds it and is not stepping down. The lease
   * of a schedule refuses `save` and its kin with `ERR_OPTIONS`: use those of the run.
   */
  leaseOf(name: string, options?: ItemOption): Lease | null {
    return this.#campaigns.leaseOf(this.#locator.electionOf(name, options));
  }

  /**
   * The elections in which this node is a candidate or leads. `remainingMs` is what is left of its
   * lease; null if it does not lead.
   */
  get elections(): readonly { readonly name: string; readonly remainingMs: number | null }[] {
    return this.#campaigns.names
      .filter((name) => !isControls(name))
      .map((name) => ({
        name,
        remainingMs: this.isHeld(name) ? this.#backend.remainingMs(name) : null,
      }));
  }

  /**
   * Whether this node leads `name` now. Each call reads the clock. If the lease is lost, the event
   * `lost` is emitted before this returns.
   */
  isHeld(name: string): boolean {
    this.#backend.check.one('isHeld', 'name', name, rules.askedName);
    const isHeld = this.#backend.isHeld(name) && this.#campaigns.isLeading(name);
    if (!isHeld) this.#campaigns.denyLease(name);
    return isHeld;
  }

  /**
   * Changes this node's priority for `name`, for as long as it is a candidate or leads. Under
   * `lead`, this lasts until `lead` has ended.
   *
   * @param priority −1,000 to 1,000.
   * @throws BellwetherError `ERR_OPTIONS`; `ERR_NOT_CANDIDATE` if this node is not a candidate for
   * `name` and does not lead it.
   */
  setPriority(name: string, priority: number): void {
    this.#backend.check.one('setPriority', 'name', name, is.text);
    checkPriority(priority);
    this.#campaigns.setPriority(name, priority);
  }

  // ── voters ──

  /** The voters, as far as this node knows. */
  get voters(): VotersView {
    return this.#backend.voters();
  }

  /**
   * Changes the voters one by one. Leaders keep their leases. Call it on any node with a state
   * directory. With `multiProcess`, call it in the process that has the machine's port.
   *
   * @param change The names to `add` and to `remove`, and `replace: { old: 'new' }`.
   * @returns Resolves when a majority of the new voters uses the new list. This takes a little more
   * than one lease for each voter that is added or removed, and twice as long for a replacement.
   * @throws BellwetherError `ERR_NO_STATE_DIR` if this node has no state directory; `ERR_BUSY` if
   * it is already changing the voters; `ERR_VOTERS` if the change is not possible
   * (`details.problems` says why) or if `options.signal` aborted first (`details.waitsFor` says
   * what the change was waiting for). Steps that are done by then are not undone. `ERR_OPTIONS` if a
   * name is not valid; `ERR_CLOSED`.
   */
  async changeVoters(
    change: VotersChange,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<VotersChanged> {
    this.#backend.check.one('changeVoters', 'change', change, rules.object);
    change = strictly.options('changeVoters', change, VOTERS_CHANGE);
    options = this.#backend.check.options('changeVoters', options, SIGNAL_OPTION);
    return this.#backend.changeVoters(change, options.signal);
  }

  /**
   * Replaces the list of voters by force. Use this only if a majority of the voters is gone for
   * good. Call it on one node; the others follow as soon as they hear of it. Nobody leads for the
   * length of a lease.
   *
   * **Make sure that the former voters do not run anywhere.** Until they hear of the new list, they
   * may have a leader of their own.
   *
   * @throws BellwetherError `ERR_NO_STATE_DIR` if this node has no state directory or cannot write
   * to it; `ERR_VOTERS` if there are no voters yet; `ERR_OPTIONS`; `ERR_CLOSED`
   */
  forceVoters(voters: readonly string[]): VotersChanged {
    return this.#backend.forceVoters(
      this.#backend.check.one('forceVoters', 'voters', voters, rules.names),
    );
  }

  /**
   * Explains the state of an election, a member or this node in sentences.
   *
   * @param about An election or a member. Default: this node and all its elections.
   */
  explain(about?: string): readonly string[] {
    if (about !== undefined)
      about = this.#backend.check.one('explain', 'about', about, is.lenient(is.text, String));
    const ofJobs = this.#jobs.explain(about);
    const distributions = this.#jobs.distributions.map(({ name }) => name);
    // A distribution is no election, though its items are.
    if (about !== undefined && distributions.includes(about)) return ofJobs;
    return [...this.#backend.explain(about, distributions), ...ofJobs];
  }

  /**
   * Describes the whole cluster: members, voters, how many more machines may fail, elections,
   * schedules and warnings. It asks the voters, so it also knows elections in which this node takes
   * no part. Without a quorum it resolves with what this node knows.
   *
   * @throws BellwetherError `ERR_CLOSED`, `ERR_OPTIONS`
   */
  status(options: StatusOptions = {}): Promise<ClusterStatus> {
    return this.#status.status(options);
  }

  /**
   * Lists past runs, changes of leaders with their reasons, and members that came and went.
   * It asks all members, and needs no quorum. A long answer is folded, unless `all` is set.
   *
   * A folded entry gives its longest time, as in "no leader for up to 52.2 s". A job's latest move
   * keeps its own entry, unless it only followed the job's failure. If more than ten jobs have
   * moved, only the ten latest handovers and resignations do.
   *
   * A missing entry does not prove that nothing ran. A node keeps about 1,000 events, in up to
   * 1.4 MB of heap and 1 MB of its state directory. Replicas pass theirs on, and lose them when all
   * stop together. Locks, slots and the moves of single items have no entries. Times are by the
   * clock of the node that noted them. The reasons are more precise than those of the event `lost`,
   * such as `cordon`, or `failed` for a leader that stopped answering.
   *
   * @throws BellwetherError `ERR_OPTIONS`, also for a name that no member knows; `ERR_CLOSED`; the
   * reason of `options.signal`.
   * @example
   * ```ts
   * const { entries } = await node.history({ since: '12h' });
   * for (const entry of entries) console.log(entry.at, entry.name, entry.node, entry.text);
   * ```
   */
  history(options?: HistoryOptions): Promise<History> {
    return historyOf(this.#backend, options);
  }

  /** Returns the state of this node for health checks. */
  health(): Health {
    return this.#jobs.health(this.#backend.health());
  }

  /**
   * Counters since the start of the node, by name: `wire.*`, `membership.*`, `election.*`, `node.*`
   * and `overruns.*`.
   */
  metrics(): Readonly<Record<string, number>> {
    return this.#backend.metrics();
  }
}
