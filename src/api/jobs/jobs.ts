import { ms } from '../../common/clocks.ts';
import { BellwetherError } from '../../common/errors.ts';
import { NAMES_MAX } from '../../election/settings.ts';
import { type Campaigns, busy as busyElection } from '../leadership/campaigns.ts';
import { NameTurns } from '../leadership/name-turns.ts';
import { PlacedJob, type PlacedKind } from '../leadership/placed-job.ts';
import { COMMON_JOB_OPTIONS, type LeadOptions, lead } from '../leadership/lead.ts';
import type { Lease, Tenure } from '../leadership/lease.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { LinkedStop } from '../../node/waiting.ts';
import {
  type Schema,
  callable,
  millis,
  numeric,
  oneOf,
  signal,
  text,
  whole,
} from '../../node/options/arguments.ts';
import {
  type CandidateOptions,
  checkCandidacy,
  checkElectionName,
  optionsError,
  strictly,
} from '../../node/options/election-options.ts';
import { explainBids } from './explain-bid.ts';
import { explainBalance, explainHandovers } from './explain-handover.ts';
import {
  type DistributeOptions,
  Distribution,
  type DistributionStatus,
  type Items,
} from './distribute/distribution.ts';
import { FirstShares } from './distribute/first-shares.ts';
import type { Health } from '../../node/diagnostics/health.ts';
import type { ClusterTime, ScheduleHost, Stopping } from './schedule/schedule-host.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { TimeWatch } from './schedule/time-watch.ts';
import { checkedTime } from './schedule/voters-time.ts';
import { DISTRIBUTION_NAME_MAX } from './items.ts';
import { JobWatch } from './job-watch.ts';
import { ControlsWriter } from './schedule/controls/controls-writer.ts';
import { ScheduleCalls } from './schedule/controls/schedule-calls.ts';
import { RemovalQueue } from './schedule/controls/removal-queue.ts';
import { PAST_ENTRIES } from './schedule/missing-record.ts';
import { ScheduleRemoval } from './schedule/controls/schedule-removal.ts';
import { explainSchedule } from './schedule/schedule-text.ts';
import {
  type RunWithCheckpoint,
  Schedule,
  type ScheduleOptions,
  type ScheduleStatus,
} from './schedule/schedule.ts';
import { type LockOptions, type LockPacing, Locks } from './locks/locks.ts';
import { type TryAcquireOptions, tryAcquire } from './locks/try-acquire.ts';
import { SavedValues } from './saved-values.ts';
import { stopRequests, untilExpectedClose } from './stop-requests.ts';
import { JobRegistry } from './job-registry.ts';
import { factsOfRun, factsOfWarning } from '../../exchange/history/facts.ts';
import type { NodeEvents } from '../../node/events/types.ts';

const TIMEOUT_MAX_MS = 24 * 86_400_000;
const RETRIES_MAX = 1_000_000;

/** What `exec` adds to a schedule. */
export interface ScheduleExtras {
  readonly lead?: LeadOptions;
  readonly drainMs?: number;
  /** The schedule begins only after this promise. Its due times still count from the call. */
  readonly after?: Promise<unknown> | undefined;
  /**
   * Set for a program that is stopped by the process's signals, and not by the closing of the node.
   */
  readonly stopping?: Pick<Stopping<Lease>, 'closingOf' | 'setInRun'>;
}

export const SCHEDULE_OPTIONS: Schema<ScheduleOptions> = {
  timeZone: text,
  guarantee: oneOf('at-least-once', 'at-most-once'),
  maxLateMs: numeric((ms) => ms > 0, 'must be more than 0 ms, because every run is a little late'),
  timeoutMs: numeric(
    (ms) => ms > 0 && (ms <= TIMEOUT_MAX_MS || ms === Infinity),
    'must be more than 0 ms, and at most 24 days',
  ),
  retries: whole(0, RETRIES_MAX),
  signal,
  ...COMMON_JOB_OPTIONS,
};
const DISTRIBUTE: Schema<DistributeOptions> = { signal, ...COMMON_JOB_OPTIONS };
const LOCK: Schema<LockOptions> = { waitMs: millis(), signal };

/**
 * The schedules, distributions and locks of one node. Arguments are checked first, so a mistake
 * shows on every node, also on one that may not lead.
 */
export class Jobs {
  readonly watch: JobWatch;
  readonly jobRegistry: JobRegistry;
  readonly quorum: QuorumWatch;
  readonly calls: ScheduleCalls;
  readonly controls: ControlsWriter;
  readonly values: SavedValues;
  /** The `maxTenureMs` of each worker that has one, so that alerts can expect its handovers. */
  readonly maxTenuresMs = new Map<string, number>();
  /** Called for each new schedule. */
  onSchedule: (name: string) => void = () => {};
  /** Reads the machine's zone. A node in virtual time has no environment. */
  localZone: () => string | null = () => null;
  readonly #backend: NodeBackend;
  readonly #campaigns: Campaigns;
  readonly #locks: Locks;
  readonly #removals = new RemovalQueue();
  readonly #schedules = new Map<string, Schedule<Lease>>();
  readonly #distributions = new Map<string, Distribution>();
  readonly #distributionTurns: NameTurns;
  readonly #firstShares: FirstShares;
  readonly #timeWatch: TimeWatch;
  readonly #suspects = new Set<string>();

  constructor(backend: NodeBackend, campaigns: Campaigns) {
    this.#backend = backend;
    this.#campaigns = campaigns;
    this.#distributionTurns = new NameTurns(backend);
    this.#firstShares = new FirstShares(backend);
    this.#timeWatch = new TimeWatch(backend, () => this.time());
    this.quorum = new QuorumWatch(backend, campaigns);
    this.#locks = new Locks(backend, campaigns, this.quorum);
    this.watch = new JobWatch(backend, campaigns.placement.list);
    this.jobRegistry = new JobRegistry(backend, campaigns.placement);
    this.controls = new ControlsWriter(backend, this.#locks);
    this.values = new SavedValues(backend, campaigns, this.#locks);
    this.calls = new ScheduleCalls(backend, this.watch, this.controls);
    backend.events.on('leader', ({ election, leader, reason }) =>
      this.#schedules
        .get(election)
        ?.onLeader(leader !== null, leader === backend.settings.name, reason === 'no-quorum'),
    );
    backend.events.on('quorum', ({ held }) => {
      if (!held) for (const schedule of this.#schedules.values()) schedule.onQuorumLost();
    });
    backend.events.on('warning', (warning) => this.#noteWarning(warning), true);
  }

  /** Only the application's side sees all warnings, and knows which names are items and locks. */
  #noteWarning(warning: NodeEvents['warning']): void {
    const election = String(warning.details['election'] ?? '');
    if (this.isLock(election) && !this.jobRegistry.names.includes(election)) return;
    const facts = factsOfWarning(warning);
    if (facts === null) return;
    const of = this.itemOf(election);
    if (of !== null) return this.#backend.note({ ...facts, ...of });
    const { item } = warning.details;
    this.#backend.note(facts.name && typeof item === 'string' ? { ...facts, item } : facts);
  }

  get schedules(): readonly ScheduleStatus[] {
    return [...this.#schedules.values()].map(({ status }) => status);
  }

  get distributions(): readonly DistributionStatus[] {
    return [...this.#distributions.values()].map(({ status }) => status);
  }

  /** The node's health. Only the application's side knows whether it has its shares. */
  health(ofNode: Health): Health {
    return this.#firstShares.health(ofNode, this.#distributions);
  }

  /** The time by which schedules run. */
  time(): ClusterTime {
    return checkedTime(this.#backend);
  }

  /** Whether this election is that of an item. Logs and metrics show the distribution instead. */
  isItem(election: string): boolean {
    for (const distribution of this.#distributions.values())
      if (distribution.has(election)) return true;
    return false;
  }

  /** The distribution and the item of this election. Null if this node has no such item. */
  itemOf(election: string): { readonly name: string; readonly item: string } | null {
    for (const [name, distribution] of this.#distributions) {
      const item = distribution.itemOf(election);
      if (item !== undefined) return { name, item };
    }
    return null;
  }

  /** Whether a caller of `withLock` has or wants this name. Such names come and go. */
  isLock(election: string): boolean {
    return this.#locks.has(election);
  }

  /** @param job Only with `extras` does it get the schedule's lease. */
  async schedule(
    name: string,
    cron: string,
    job: (run: RunWithCheckpoint, lease: Lease) => unknown,
    given: ScheduleOptions | undefined,
    extras?: ScheduleExtras,
  ): Promise<void> {
    const backend = this.#backend;
    checkElectionName(name);
    strictly.one('schedule', 'cron', cron, text);
    strictly.one('schedule', 'job', job, callable);
    const options = strictly.options('schedule', given, SCHEDULE_OPTIONS);
    if (options.guarantee === 'at-most-once' && (options.retries ?? 0) > 0)
      throw optionsError('retries cannot be used with at-most-once: a retry begins a run again');
    const schedule = new Schedule(this.#scheduleHost(options, extras), name, cron, options);
    checkCandidacy(backend.settings, name, {});
    this.onSchedule(name);
    const run =
      extras === undefined
        ? (one: RunWithCheckpoint) => (job as (run: unknown) => unknown)(one)
        : job;
    const hasHealth = (options.isHealthy ?? extras?.lead?.isHealthy) !== undefined;
    if (extras?.after) await extras.after;
    return this.#campaigns.turns.take(
      name,
      options.signal,
      () => (this.#schedules.has(name) ? busy('schedule', name) : busyElection(name)),
      () => this.#runSchedule(schedule, run, hasHealth, options.signal),
    );
  }

  tryAcquire(
    name: string,
    candidate: CandidateOptions,
    options: TryAcquireOptions,
  ): Promise<Lease | null> {
    return tryAcquire(this.#backend, this.quorum, name, options, (over) =>
      this.#locks.acquire(name, candidate, over),
    );
  }

  async removeSchedule(name: string): Promise<boolean> {
    const { watch, jobRegistry } = this;
    const { turns } = this.#campaigns;
    const parts = {
      backend: this.#backend,
      locks: this.#locks,
      queue: this.#removals,
      turns,
      watch,
      jobRegistry,
    };
    return new ScheduleRemoval(parts, name).run();
  }

  async #runSchedule(
    schedule: Schedule<Lease>,
    job: (run: RunWithCheckpoint, lease: Lease) => unknown,
    hasHealth: boolean,
    over: AbortSignal | undefined,
  ): Promise<void> {
    const backend = this.#backend;
    const { name } = schedule;
    // An unhealthy node does not bid, and must still learn whether another one leads.
    if (hasHealth) backend.followForJob(name, true);
    const leader = backend.knownLeader(name).name;
    schedule.onLeader(leader !== null, leader === backend.settings.name);
    this.#schedules.set(name, schedule);
    const stopWatching = this.watch.addSchedule(schedule);
    try {
      await this.jobRegistry.during(name, over, () => schedule.run(job));
    } finally {
      stopWatching();
      this.#schedules.delete(name);
      if (hasHealth) backend.followForJob(name, false);
    }
  }

  #scheduleHost(
    { isHealthy, priority }: ScheduleOptions,
    { lead: extra, drainMs, stopping }: ScheduleExtras = {},
  ): ScheduleHost<Lease> {
    const backend = this.#backend;
    const { events, settings } = backend;
    const options = {
      ...extra,
      ...(isHealthy && { isHealthy }),
      ...(priority !== undefined && { priority }),
    };
    // These have a rule of their own for when the lease moves.
    const spreads = extra?.preemptAfterMs === undefined && extra?.maxTenureMs === undefined;
    const placed = new PlacedJob(this.#campaigns.placement, 'schedule', { spreads });
    return {
      drainMs: drainMs ?? ms(settings.election.drainTimeoutUs),
      timeoutAdvice: settings.timeoutAdvice,
      leaseMs: ms(settings.election.leaseUs),
      setTimer: (afterMs, callback) => backend.setTimer(afterMs, callback),
      pastOf: (name, signal) =>
        backend.askHistory({ name, sinceMs: 0, limit: PAST_ENTRIES }, signal).catch(() => null),
      time: () => this.time(),
      timeWatch: this.#timeWatch,
      takeLocalZone: () => {
        const zone = this.localZone();
        this.localZone = () => null;
        return zone;
      },
      wallMs: () => backend.runtime.now().wallMs,
      elapsedMs: () => ms(backend.runtime.elapsedUs()),
      lead: (name, runTenure, signal) => {
        const checked = checkCandidacy(settings, name, options);
        const candidate = { ...checked, ranking: 'hash' } as const;
        const over = extra?.signal === undefined ? signal : new LinkedStop(signal, extra.signal);
        const job = (lease: Lease): unknown => runTenure(lease, placed);
        const untilOver = { ...options, signal: over };
        return lead(backend, this.#campaigns, {
          kind: 'schedule',
          name,
          job,
          candidate,
          options: untilOver,
          placed,
        });
      },
      lockValue: (lease) => this.values.lockForRun(lease),
      withControls: (...args) => this.controls.withControls(...args),
      warn: (code, details) => events.warn(code, details),
      jobFailed: (details, error) => events.jobFailed(details, error),
      reportRun: (event) => {
        // The schedule goes on, so another jump of the voters' time is news again.
        events.clearWarning('clock-wrong', { election: event.election });
        backend.note(factsOfRun(event));
        events.emit('run', event);
      },
      stopping: this.#stopping(stopping),
      suspects: this.#suspects,
      onWorkEnded: ({ name, term }) => {
        backend.setJobRunning(name, term, false);
        // Only the last save is left, which must not keep the lease for as long as disks stall.
        const tenure = this.#campaigns.tenureOf(name);
        if (tenure?.term === term) tenure.limitDrain();
      },
      onStuck: (details) => {
        events.warn('run-stuck', details);
        backend.reportStuck(details.election, details.term);
      },
    };
  }

  #stopping(ofProgram: ScheduleExtras['stopping']): Stopping<Lease> {
    const [backend, campaigns] = [this.#backend, this.#campaigns];
    // The tenure is kept here, because the node forgets it when the lease ends, and a run can last
    // longer.
    let tenure: Tenure | null = null;
    return {
      closingOf: ofProgram?.closingOf ?? (() => campaigns.closingFor('run')),
      abort: campaigns.introspection.abort,
      call: (job, notice) => campaigns.inJob(job, notice),
      setInRun: (lease, isInRun) => {
        if (isInRun) tenure = campaigns.tenureOf(lease.name);
        if (isInRun && ofProgram === undefined) stopRequests.get(backend)?.watch();
        if (tenure !== null) campaigns.work.setInRun(tenure, isInRun);
        ofProgram?.setInRun(lease, isInRun);
      },
      untilExpectedClose: (lost) => (ofProgram ? undefined : untilExpectedClose(backend, lost)),
    };
  }

  async distribute(
    name: string,
    items: Items,
    job: (item: string, lease: Lease) => unknown,
    given: DistributeOptions | undefined,
  ): Promise<void> {
    checkElectionName(name);
    if (name.length > DISTRIBUTION_NAME_MAX)
      throw optionsError(
        `the name of a distribution must have at most ${DISTRIBUTION_NAME_MAX} characters; it has ${name.length}`,
      );
    strictly.one('distribute', 'job', job, callable);
    const options = strictly.options('distribute', given, DISTRIBUTE);
    // The items of a call that this one replaces leave before its own come.
    const before = this.#distributions.get(name);
    const replaced = (): number =>
      before !== undefined && this.#distributions.get(name) === before ? before.status.listed : 0;
    const distribution = new Distribution(
      this.#backend,
      this.#campaigns,
      name,
      items,
      job,
      options,
      () => this.#room() + replaced(),
    );
    checkCandidacy(this.#backend.settings, name, {});
    const { priority } = this.#backend.settings;
    if (priority !== 0 && options.priority === undefined)
      this.#backend.logger.info(
        { distribution: name, priority },
        `this node takes an even share of '${name}' in spite of its priority ${priority}; to keep nodes on standby, pass priority to distribute`,
      );
    const run = async (): Promise<void> => {
      this.#distributions.set(name, distribution);
      const stopWatching = this.watch.addSource(distribution);
      this.#backend.trackLeaders(name, true); // so that the history knows the name from the start
      try {
        await this.jobRegistry.during(name, options.signal, () => distribution.run());
      } finally {
        stopWatching();
        this.#backend.trackLeaders(name, false);
        this.#distributions.delete(name);
      }
    };
    await this.#distributionTurns.take(name, options.signal, () => busy('distribution', name), run);
  }

  /** Places a job whose lease is lent to another program. */
  place(kind: PlacedKind): PlacedJob {
    return new PlacedJob(this.#campaigns.placement, kind);
  }

  /** @param placed If given, the lease is no lock: it moves when this node is cordoned. */
  async withLock<T>(
    name: string,
    fn: (lease: Lease) => T,
    given: LockOptions | undefined,
    placed: PlacedJob | null = null,
    pacing: LockPacing = {},
  ): Promise<Awaited<T>> {
    checkElectionName(name);
    strictly.one('withLock', 'fn', fn, callable);
    const { waitMs = Infinity, signal: over } = strictly.options('withLock', given, LOCK);
    return this.#locks.withLock(
      name,
      fn,
      { waitMs, ...(over && { signal: over }), ...pacing },
      placed,
    );
  }

  /** @param about A job. Default: all of them. */
  explain(about: string | undefined): readonly string[] {
    const isAsked = ({ name }: { readonly name: string }): boolean => (about ?? name) === name;
    const { placement } = this.#campaigns;
    const sentences = [
      ...explainBids(placement, about),
      ...explainHandovers(placement, about),
      ...this.schedules.filter(isAsked).flatMap((one) => explainSchedule(one, this.time())),
      ...this.distributions
        .filter(isAsked)
        .flatMap((one) => [explainDistribution(one), ...explainBalance(placement, one)]),
    ];
    // Several reasons to hand a job over may pass over the same standby.
    return [...new Set(sentences)];
  }

  /** How many more items this node can have. */
  #room(): number {
    const queued = this.#distributions.values().reduce((sum, one) => sum + one.queued, 0);
    return Math.max(0, NAMES_MAX - this.#campaigns.size - queued);
  }
}

function explainDistribution({ name, listed, held, shares }: DistributionStatus): string {
  const counts = Object.entries(shares).map(([member, count]) => `${member} ${count}`);
  const all =
    counts.length === 0 ? 'No node has bid for all its items yet' : `Shares: ${counts.join(', ')}`;
  return `This node holds ${held} of the ${listed} items that it lists for '${name}'. ${all}.`;
}

const busy = (what: string, election: string): BellwetherError =>
  new BellwetherError('ERR_BUSY', `this node already has the ${what} '${election}'`, { election });
