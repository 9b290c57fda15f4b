import { ms } from '../../common/clocks.ts';
import { decideHandover } from '../../common/handover.ts';
import type { JobKind } from '../../election/candidate/candidacy.ts';
import type { NodeBackend } from '../../node/backend.ts';
import type { CandidateOptions } from '../../node/options/election-options.ts';
import type { Schema } from '../../node/options/arguments.ts';
import { CAMPAIGN_OPTIONS, type CampaignOptions, type Campaigns } from './campaigns.ts';
import type { Lane } from './pacer.ts';
import { PlacedJob } from './placed-job.ts';
import { type Health, HealthCheck } from './health/health-check.ts';
import { HealthWatch } from './health/health-watch.ts';
import {
  type Stoppable,
  JOB_OPTIONS,
  type JobOptions,
  type Retries,
  runJob,
} from './job-runner.ts';
import type { Lease, Tenure } from './lease.ts';
import { STEP_DOWN_OPTIONS, type StepDownOptions, StepDownPolicy } from './step-down-policy.ts';
import { watchUnhealthyWait } from './health/unhealthy-wait.ts';
import { type StopSignal, pause } from '../../node/waiting.ts';
import { shortError } from '../../common/text/short-text.ts';

/**
 * The work of a leader. It runs until it is done or `lease.signal` aborts. When it returns while
 * this node leads, the node goes on leading, so that no other node runs it again.
 */
export type Job = (lease: Lease) => unknown;

export interface LeadOptions
  extends JobOptions, StepDownOptions, Pick<CampaignOptions, 'priority' | 'group'> {}

export const LEAD_OPTIONS: Schema<LeadOptions> = {
  ...CAMPAIGN_OPTIONS,
  ...JOB_OPTIONS,
  ...STEP_DOWN_OPTIONS,
};

/** The options that `lead`, `schedule` and `distribute` have in common. */
export const COMMON_JOB_OPTIONS = {
  isHealthy: LEAD_OPTIONS.isHealthy,
  onError: LEAD_OPTIONS.onError,
  priority: LEAD_OPTIONS.priority,
};

/** How the jobs that are built on `lead` differ from it. */
export interface LeadOverrides {
  /**
   * What moves the job to another node, as for a cordon. Null for a lock, which stays on the node
   * that asked for it. Default: a new `PlacedJob`, as for a worker.
   */
  readonly placed?: PlacedJob | null;
  /** A ready-made health check, which is used instead of the option `isHealthy`. */
  readonly health?: Health;
  /** Called when an unhealthy leader has to go on leading. Default: warns `unhealthy-leader`. */
  readonly onUnhealthyLeader?: () => void;
  readonly retries?: Retries;
  /** The pacer's queue for bids; null if the caller has already waited there. Default: `bulk`. */
  readonly lane?: Lane | null;
}

/** One job, and the election that decides where it runs. */
interface LeadRequest extends LeadOverrides {
  readonly kind: JobKind;
  readonly name: string;
  readonly job: Job;
  readonly candidate: CandidateOptions;
  readonly options: Stoppable<LeadOptions>;
}

/** Whether the event history records who leads this job. Locks and items would flood it. */
const isInHistory = ({ kind }: LeadRequest): boolean => kind === 'worker' || kind === 'schedule';

/** @internal Implements `ClusterNode.lead`. The caller has checked the name and the options. */
export async function lead(
  backend: NodeBackend,
  campaigns: Campaigns,
  request: LeadRequest,
): Promise<void> {
  const { name, candidate, options } = request;
  candidate.kind = request.kind;
  candidate.work ??= request.kind;
  const internalLock = campaigns.endOfInternalLock(name, options.signal);
  if (internalLock !== null) {
    await internalLock;
    return options.signal?.aborted === true ? undefined : lead(backend, campaigns, request);
  }
  const free = campaigns.reserve(name, candidate);
  const { placed = new PlacedJob(campaigns.placement, 'lead'), lane = 'bulk' } = request;
  const leave = placed?.enter(name, candidate);
  if (isInHistory(request)) backend.trackLeaders(name, true);
  try {
    const turn = lane && campaigns.pacer.turn(lane, options.signal);
    if (turn !== null) {
      await turn;
      if (campaigns.closingFor(candidate.work).aborted) return;
    }
    await leadReserved(backend, campaigns, { ...request, placed });
  } finally {
    if (isInHistory(request)) backend.trackLeaders(name, false);
    leave?.();
    free();
  }
}

function leadReserved(
  backend: NodeBackend,
  campaigns: Campaigns,
  request: LeadRequest,
): Promise<void> {
  const renewMs = ms(backend.settings.election.renewUs);
  const leaseMs = ms(backend.settings.election.leaseUs);
  const { kind, name, job, candidate, options, placed, retries } = request;
  const { onUnhealthyLeader = () => backend.events.warn('unhealthy-leader', { election: name }) } =
    request;
  const closing = campaigns.closingFor(candidate.work);
  const stepsDown = options.preemptAfterMs !== undefined || options.maxTenureMs !== undefined;
  const policy = stepsDown ? new StepDownPolicy(candidate, options, renewMs) : null;
  const health: Health | null =
    request.health ??
    (options.isHealthy === undefined
      ? null
      : new HealthCheck(name, options.isHealthy, { renewMs, leaseMs }, backend.events.jobLog));
  const watch = health && new HealthWatch(backend, health, renewMs, onUnhealthyLeader);
  if (watch && placed)
    watch.onBadAnswer = (isStarting) =>
      campaigns.placement.leaseLosses.shared.note(placed.job, isStarting);
  if (placed) [placed.stepDown, placed.health] = [policy, watch];

  const bid = async (signal: StopSignal): Promise<Tenure | null> => {
    // Yield once, so that the caller can add listeners or change the priority before the first bid.
    await Promise.resolve();
    placed?.onBid();
    try {
      const tenure = await campaigns.campaign(name, candidate, signal);
      placed?.begin(tenure);
      if (policy !== null) void followPolicy(backend, placed!, policy, tenure);
      void watch
        ?.lead(tenure.lease.signal, () => handOverUnhealthy(backend, options.resignAnyway, tenure))
        .then(() => watchSlowStop(backend, watch, tenure));
      if (placed?.isLastResort === true) await placed.giveWay(tenure, signal);
      return tenure;
    } catch (error) {
      if (signal.aborted || closing.aborted) return null;
      throw error;
    }
  };

  // Only jobs of `node.lead` (workers) need `watchUnhealthyWait`. Schedules and distributions
  // report by themselves that no node is healthy.
  const isWorker = kind === 'worker';
  const bidWhenHealthy = (over: StopSignal): Promise<Tenure | null> => {
    const endWait = isWorker ? watchUnhealthyWait(backend, campaigns.placement.list, name) : null;
    if (placed) placed.absence = 'unhealthy';
    return watch!.bid((signal) => {
      endWait?.();
      return bid(signal);
    }, over);
  };

  const campaign = watch === null ? bid : bidWhenHealthy;
  const inContext: Job = (lease) => campaigns.inJob(() => job(lease));
  return runJob(backend, inContext, options, campaign, {
    work: candidate.work,
    closing,
    pacer: campaigns.pacer,
    // Schedules and locks are told to stop at once, without queueing in the pacer. A schedule could
    // begin a run while its stop is queued, and locks never share a signal, so they cause no burst.
    isStopPaced: isWorker || kind === 'item',
    lane: request.lane ?? 'bulk',
    retries,
    onGiveUp: isInHistory(request)
      ? (error) => placed!.noteEnd('job-failed', shortError(error))
      : undefined,
    failing: placed ? campaigns.placement.failing : undefined,
    placed,
  });
}

function handOverUnhealthy(
  backend: NodeBackend,
  resignAnyway: boolean | undefined,
  { lease, resign }: Tenure,
): boolean | null {
  // Decide nothing without a quorum: the outage may be why the health check fails, and what is
  // known of the standby is stale (candidate.C6).
  if (resignAnyway !== true && !backend.hasQuorum()) return null;
  const { to } = decideHandover({ why: 'ill-health' }, backend.standby(lease.name));
  if (to === null && resignAnyway !== true) return false;
  resign('unhealthy', to);
  return true;
}

/**
 * A job that is slow to stop has its lease renewed until it ends. If this node becomes unhealthy
 * meanwhile, this function limits that time, because the job may hang.
 */
async function watchSlowStop(
  backend: NodeBackend,
  watch: HealthWatch,
  tenure: Tenure,
): Promise<void> {
  if (!tenure.isKept) return;
  const over = new AbortController();
  void tenure.ended.then(() => over.abort());
  await pause(backend, ms(backend.settings.election.drainTimeoutUs), over.signal);
  if (over.signal.aborted) return;
  await watch.lead(over.signal, () => {
    tenure.limitDrain();
    return true;
  });
}

/** Steps down when the policy says so. */
async function followPolicy(
  backend: NodeBackend,
  placed: PlacedJob,
  policy: StepDownPolicy,
  { lease, resign }: Tenure,
): Promise<void> {
  const renewMs = ms(backend.settings.election.renewUs);
  const nowMs = (): number => ms(backend.runtime.elapsedUs());
  if (!policy.begin(nowMs())) return;
  for (;;) {
    await pause(backend, renewMs, lease.signal);
    if (lease.signal.aborted) return;
    const verdict = policy.check(() => placed.takerFor(placed.longestTenure), nowMs());
    if (verdict === null) continue;
    placed.noteOffer(verdict.to);
    return resign(verdict.reason, verdict.to);
  }
}
