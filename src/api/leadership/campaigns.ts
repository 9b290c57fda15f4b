import * as is from '../../node/options/arguments.ts';
import { priority } from '../../node/options/method-rules.ts';
import { type CandidateOptions, optionsError } from '../../node/options/election-options.ts';
import { BellwetherError } from '../../common/errors.ts';
import type { Loss, NodeBackend } from '../../node/backend.ts';
import { WORK, type Work } from '../../node/options/work.ts';
import type { Introspection, JobContext, Notice } from '../../node/introspection.ts';
import { Placement } from './placement.ts';
import { type Lease, type Tenure, createTenure } from './lease.ts';
import { NameTurns } from './name-turns.ts';
import { OpenCalls } from './open-calls.ts';
import { OverdueWatch } from './overdue-watch.ts';
import { type Lane, Pacer } from './pacer.ts';
import { rankOf } from './rank.ts';
import { Stop, type StopSignal, onAbort, waitFor } from '../../node/waiting.ts';
import type { UsersValue } from './lease-record.ts';
import { WorkInProgress } from './work-in-progress.ts';

export interface CampaignOptions {
  /** Ends the candidacy. If this node was elected at that very moment, it keeps the lease. */
  readonly signal?: AbortSignal | undefined;
  /** −1,000 to 1,000; nodes with a higher priority lead first. Default: the node's priority. */
  readonly priority?: number | undefined;
  /**
   * Elections of one group prefer the same node among equal priorities. But one that has moved
   * alone does not rejoin the others, so put work that must stay together into one job. Set the
   * same group on every node. Default: each election is a group of its own.
   */
  readonly group?: string | undefined;
}

export const CAMPAIGN_OPTIONS: is.Schema<CampaignOptions> = {
  signal: is.signal,
  priority,
  group: is.name,
};

interface Campaign {
  readonly name: string;
  readonly candidate: CandidateOptions;
  /** The period of leadership that this campaign has won; null until this node is elected. */
  tenure: Tenure | null;
  givenUp: boolean;
  /** Set if a scheduled run has asked for the lease. */
  readonly notice: Notice | undefined;
  /** Aborts when a closing node no longer grants this lease. Null: it does until it has closed. */
  readonly closing: StopSignal | null;
  readonly won: (tenure: Tenure) => void;
  readonly failed: (reason: unknown) => void;
}

/**
 * The elections in which this node is a candidate or leads. Each name has at most one campaign,
 * which lasts from the first bid to the end of the tenure.
 * @internal
 */
export class Campaigns {
  readonly pacer: Pacer;
  readonly placement: Placement;
  /** Makes the calls of `lead` and `schedule` for one name run one after another. */
  readonly turns: NameTurns;
  readonly calls: OpenCalls;
  readonly work: WorkInProgress;
  readonly introspection: Introspection;
  readonly #backend: NodeBackend;
  readonly #usersValue: UsersValue;
  readonly #campaigns = new Map<string, Campaign>();
  /** The context of the jobs that are no scheduled runs. */
  readonly #context: JobContext = { owner: this };
  /** Aborts when the node begins to close. */
  readonly #closing = new Stop();
  /** The elections that a running call of `lead` has reserved, also between its tenures. */
  readonly #reserved = new Map<string, CandidateOptions>();
  /** The elections that the library itself uses as locks, each with a promise of its release. */
  readonly #borrowed = new Map<string, Promise<void>>();
  /** The calls of `lead` that have led at least once, identified by their options. */
  readonly #haveLed = new WeakSet<CandidateOptions>();
  readonly #overdueWatch: OverdueWatch;
  /** The tokens of released leases whose end the backend has yet to report. */
  readonly #released = new Set<string>();
  /**
   * For each schedule's lease, the copy that `leaseOf` returns. That copy denies the application
   * access to the saved value, in which the schedule keeps its own state.
   */
  readonly #withoutRecord = new WeakMap<Lease, Lease>();

  constructor(backend: NodeBackend, introspection: Introspection, usersValue: UsersValue) {
    this.#backend = backend;
    this.#usersValue = usersValue;
    this.introspection = introspection;
    this.pacer = new Pacer(backend);
    this.work = new WorkInProgress(backend, this.pacer);
    this.calls = new OpenCalls(backend.closing.signal);
    this.#overdueWatch = new OverdueWatch(backend);
    this.turns = new NameTurns(backend);
    this.placement = new Placement(backend, this.pacer);
  }

  /** The elections in which this node is a candidate or leads. */
  get names(): readonly string[] {
    return [...new Set([...this.#campaigns.keys(), ...this.#reserved.keys()])];
  }

  /** The length of `names`, computed without building the list. */
  get size(): number {
    let size = this.#reserved.size;
    for (const name of this.#campaigns.keys()) if (!this.#reserved.has(name)) size += 1;
    return size;
  }

  /** The elections in which this node is a candidate and does not lead. */
  get waiting(): readonly string[] {
    return [...this.#campaigns.values()].flatMap(({ name, tenure }) => (tenure ? [] : name));
  }

  /** Whether a job of this node has started the present code. */
  get isInJob(): boolean {
    return this.introspection.context.getStore()?.owner === this;
  }

  /** Calls a job. A lock's function stays in the context of the run that has called it. */
  inJob<T>(job: () => T, notice?: Notice): T {
    const { context } = this.introspection;
    if (notice !== undefined) return context.run({ owner: this, notice }, job);
    return this.isInJob ? job() : context.run(this.#context, job);
  }

  /** Aborts when a closing node begins no more work of this kind for the present code. */
  closingFor(work: Work = 'worker'): StopSignal {
    const { servesRuns } = WORK[work];
    if (servesRuns === undefined) return this.#closing;
    const job = this.introspection.context.getStore();
    const isServed =
      servesRuns === 'all' ||
      (job === undefined ? servesRuns === 'no-other-job' : job.notice !== undefined);
    return isServed ? this.work.runsEnded : this.#closing;
  }

  /**
   * Makes this node a candidate until it is elected or `signal` aborts.
   * @param lane The pacer's queue in which the bid waits. Default: it goes out at once.
   * @throws BellwetherError `ERR_BUSY`, `ERR_CLOSED`, `ERR_OPTIONS`; the reason of `signal` if it
   *   aborts.
   */
  campaign(
    name: string,
    candidate: CandidateOptions,
    signal: StopSignal | undefined,
    lane?: Lane,
  ): Promise<Tenure> {
    const { work = 'worker' } = candidate;
    const isOfCaller = work === 'lock' || work === 'acquired' || work === 'campaign';
    const notice = isOfCaller ? this.introspection.context.getStore()?.notice : undefined;
    const closing = WORK[work].stop === 'never' ? null : this.closingFor(work);
    if (this.#isClosedTo({ closing })) return Promise.reject(this.#refusal(notice));
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    const internalLock = work === 'borrowed' ? null : this.endOfInternalLock(name, signal);
    if (internalLock !== null)
      return internalLock.then(() => this.campaign(name, candidate, signal, lane));
    const begin = (won: Campaign['won'], failed: Campaign['failed']): void => {
      if (this.#campaigns.has(name) || (this.#reserved.get(name) ?? candidate) !== candidate)
        throw busy(name);
      const campaign: Campaign = {
        name,
        candidate,
        tenure: null,
        givenUp: false,
        notice,
        closing,
        won,
        failed,
      };
      this.#campaigns.set(name, campaign);
      if (lane === undefined) this.#bidFirst(campaign);
      else this.pacer.run(lane, () => this.#bidFirst(campaign));
    };
    const giveUp = (): Tenure => {
      const campaign = this.#campaigns.get(name);
      const tenure = campaign === undefined ? null : this.#withdraw(campaign);
      if (tenure === null) throw signal!.reason;
      return tenure;
    };
    return this.calls.track(waitFor(this.#backend, { signal }, begin, giveUp), isOfCaller);
  }

  /**
   * Reserves the name for one call of `lead`, also between its tenures: while the node is
   * unhealthy, or while the job outlives its lease.
   *
   * @returns A function that frees the name.
   * @throws BellwetherError `ERR_BUSY`
   */
  reserve(name: string, candidate: CandidateOptions): () => void {
    if (this.#campaigns.has(name) || this.#reserved.has(name)) throw busy(name);
    this.#reserved.set(name, candidate);
    let giveBack = (): void => {};
    if (candidate.work === 'borrowed')
      this.#borrowed.set(name, new Promise((resolve) => (giveBack = resolve)));
    return () => {
      this.#reserved.delete(name);
      this.#borrowed.delete(name);
      giveBack();
    };
  }

  /**
   * Waits while an internal lock holds the name, as when an operator sets its saved value. The
   * program cannot know of that lock, so its calls must not fail with `ERR_BUSY`.
   * @returns Null if no internal lock holds the name. The promise also resolves when `signal`
   *   aborts.
   */
  endOfInternalLock(name: string, signal: StopSignal | undefined): Promise<void> | null {
    const ended = this.#borrowed.get(name);
    if (ended === undefined) return null;
    return waitFor(this.#backend, { signal }, (done) => void ended.then(done));
  }

  /**
   * Changes the priority, starting with the next bid. It stays for as long as this node is a
   * candidate or leads. Under `lead`, it also applies to the next tenures.
   *
   * @throws BellwetherError `ERR_NOT_CANDIDATE` if this node neither is a candidate nor leads.
   * Storing the priority for later would surprise the next campaign, which sets its own.
   */
  setPriority(name: string, priority: number): void {
    const candidate = this.#campaigns.get(name)?.candidate ?? this.#reserved.get(name);
    if (candidate === undefined)
      throw new BellwetherError('ERR_NOT_CANDIDATE', `this node is not a candidate for '${name}'`, {
        election: name,
      });
    candidate.priority = priority;
    this.#backend.setPriority(name, rankOf(candidate));
  }

  /** Whether the application holds this election's lease, and has not been told to stop. */
  isLeading(name: string): boolean {
    return this.#campaigns.get(name)?.tenure?.isLost === false;
  }

  /** The lease of this name, unless it is lost or was given up. */
  leaseOf(name: string): Lease | null {
    // The node's thread may have won, and told other nodes, before this thread has heard of it.
    if (!this.isLeading(name)) this.#backend.catchUp();
    const lease = this.#campaigns.get(name)?.tenure?.lease;
    if (lease?.held !== true) return this.denyLease(name);
    if (this.kindOf(name) !== 'schedule') return lease;
    return this.#withoutRecord.getOrInsertComputed(lease, () => withoutRecord(lease));
  }

  /**
   * Call this when the program asks for a lease that it does not hold. A run may take that answer
   * as a reason to stop early, so it can count as having noticed a stop.
   */
  denyLease(name: string): null {
    const notice = this.introspection.context.getStore()?.notice;
    const tenure = this.tenureOf(name);
    const isStop = tenure?.isLost === true && (tenure.work === 'run' || this.#closing.aborted);
    if (notice !== undefined && isStop) notice.isTaken = true;
    return null;
  }

  /** This node's tenure in the election. It outlasts a stop signal until another node may lead. */
  tenureOf(name: string): Tenure | null {
    return this.#campaigns.get(name)?.tenure ?? null;
  }

  kindOf(name: string): CandidateOptions['kind'] {
    return this.#reserved.get(name)?.kind;
  }

  onElected(name: string, term: number): void {
    this.pacer.bids.delete(name);
    const campaign = this.#campaigns.get(name);
    if (campaign === undefined) {
      // A node in another thread was elected before it learned that the campaign was given up.
      this.#backend.resign(name, term, this.#closing.aborted ? 'shutdown' : 'released', null);
      return this.#backend.jobEnded(name, term);
    }
    if (campaign.tenure !== null) return;
    // Free the name for the next campaign at once, without waiting for the backend to confirm.
    const onFinished = (): void => {
      if (this.#campaigns.get(name) !== campaign) return;
      this.#campaigns.delete(name);
      this.#released.add(`${name}@${term}`);
    };
    const { candidate, notice } = campaign;
    const { work = 'worker' } = candidate;
    const tenure = createTenure(this.#backend, name, term, {
      work,
      notice,
      abortWatched: this.introspection.abort,
      calls: this.calls,
      usersValue: WORK[work].isOurs || this.kindOf(name) === 'schedule' ? null : this.#usersValue,
      onFinished,
      onChange: this.#review,
    });
    campaign.tenure = tenure;
    tenure.setWork(work);
    this.work.add(tenure);
    if (this.#reserved.has(name)) this.#haveLed.add(candidate);
    campaign.won(tenure);
  }

  readonly #review = (tenure: Tenure): void => this.work.review(tenure);

  onLost(name: string, term: number, loss: Loss): void {
    const tenure = this.#campaigns.get(name)?.tenure;
    if (tenure?.term === term) tenure.lose(loss);
  }

  onRefused(name: string, problem: string): void {
    const campaign = this.#campaigns.get(name);
    if (campaign?.tenure !== null) return;
    this.#campaigns.delete(name);
    campaign.failed(optionsError(problem));
  }

  onEnded(name: string, term: number): void {
    if (this.#released.size > 0 && this.#released.delete(`${name}@${term}`)) return;
    const campaign = this.#campaigns.get(name);
    if (campaign === undefined) return;
    // The lease ended before the application was told that it had one, so the campaign goes on.
    if (campaign.tenure === null) {
      if (!campaign.givenUp) this.#becomeCandidate(campaign);
      return;
    }
    this.#campaigns.delete(name);
    const { tenure } = campaign;
    if (tenure.isJobRunning) this.#overdueWatch.add(tenure);
    tenure.end();
  }

  /** Rejects the campaigns that have not been won, and tells the work without a grace to stop. */
  close(): void {
    const withdraw = (campaign: Campaign): void => {
      if (this.#isClosedTo(campaign)) this.#closeOne(campaign);
    };
    this.#closing.abort(closed());
    this.pacer.sweep(this.#campaigns, withdraw);
    onAbort(this.work.runsEnded, () => this.pacer.sweep(this.#campaigns, withdraw));
    this.work.close();
  }

  /**
   * Ends the tenures that are left after `close`. The node gets no more events, so their promises
   * would otherwise never settle.
   */
  end(): void {
    this.#closing.abort(closed());
    this.work.runsEnded.abort();
    for (const campaign of this.#campaigns.values()) {
      const tenure = this.#closeOne(campaign);
      tenure?.lose({ reason: 'shutdown', overrunMs: 0 });
      tenure?.end();
    }
  }

  #isClosedTo({ closing }: Pick<Campaign, 'closing'>): boolean {
    return closing?.aborted ?? this.#backend.isClosed;
  }

  /** Returns the error for a call on a closing node. A run that gets it has noticed the stop. */
  #refusal(notice: Notice | undefined): unknown {
    if (notice !== undefined) notice.isTaken = true;
    return this.#closing.reason;
  }

  #bidFirst(campaign: Campaign): void {
    if (this.#campaigns.get(campaign.name) !== campaign || campaign.tenure !== null) return;
    this.#becomeCandidate(campaign);
    if (campaign.givenUp) this.#endGivenUp(campaign);
  }

  #becomeCandidate(campaign: Campaign): void {
    if (this.#isClosedTo(campaign)) return;
    const { name, candidate } = campaign;
    // For a job that this node has never led, ask the voters to order candidates by hash, so that
    // the standbys share a failed leader's jobs. By waiting time, the oldest would get them all.
    const isStandby = this.#reserved.has(name) && !this.#haveLed.has(candidate);
    const ranking = candidate.ranking ?? (isStandby ? 'hash' : 'age');
    this.pacer.bids.add(name);
    this.#backend.campaign(name, { ...candidate, priority: rankOf(candidate), ranking });
  }

  /**
   * Withdraws a campaign that was aborted while its first bid was being made. The backend reports
   * expired leases before it bids, and a listener that aborts then finds nothing to withdraw yet.
   */
  #endGivenUp(campaign: Campaign): void {
    if (this.#campaigns.has(campaign.name)) return;
    this.#campaigns.set(campaign.name, campaign);
    void this.#withdraw(campaign)?.finish();
  }

  /**
   * Withdraws and rejects a campaign of a closing node, unless it has won its election.
   * @returns The tenure that it has won, under which work may still run; otherwise null.
   */
  #closeOne(campaign: Campaign): Tenure | null {
    const tenure = campaign.tenure ?? this.#withdraw(campaign);
    if (tenure === null) campaign.failed(this.#refusal(campaign.notice));
    return tenure;
  }

  /**
   * Withdraws the bids of a campaign. The backend first handles everything that is due, which may
   * elect this node, so the campaign is deleted only afterwards. Otherwise nothing would ever
   * release that lease.
   *
   * @returns The tenure, if this node was elected at the last moment.
   */
  #withdraw(campaign: Campaign): Tenure | null {
    campaign.givenUp = true;
    this.#backend.withdraw(campaign.name);
    if (campaign.tenure === null) this.#campaigns.delete(campaign.name);
    return campaign.tenure;
  }
}

/**
 * Copies a schedule's lease, with functions for the saved value that reject. The schedule keeps the
 * state of its runs in that value, which a save by the application would destroy.
 */
function withoutRecord(lease: Lease): Lease {
  const why = `'${lease.name}' is a schedule: use run.save and run.saved, or node.saved to read`;
  const refuse = (): Promise<never> => Promise.reject(optionsError(why));
  const copy = Object.defineProperties({}, Object.getOwnPropertyDescriptors(lease)) as Lease;
  return Object.assign(copy, {
    save: refuse,
    saved: refuse,
    inspectSaved: refuse,
    deleteSaved: refuse,
  });
}

const closed = (): BellwetherError => new BellwetherError('ERR_CLOSED', 'the node is closing');

export function busy(name: string): BellwetherError {
  return new BellwetherError(
    'ERR_BUSY',
    `this node is already a candidate for '${name}', or leads it`,
    {
      election: name,
    },
  );
}
