import { ms } from '../common/clocks.ts';
import type { NodePort, Successor } from '../node/port.ts';
import type { CandidateOptions } from '../options/election-options.ts';
import type { Schema } from '../options/arguments.ts';
import { CAMPAIGN_OPTIONS, type CampaignOptions, type Campaigns } from './campaigns.ts';
import { PlacedJob } from './placement.ts';
import { type Health, HealthCheck } from './health-check.ts';
import { JOB_OPTIONS, type JobOptions, type Retries, runJob } from './job-runner.ts';
import type { Lease, Tenure } from './lease.ts';
import { STEP_DOWN_OPTIONS, type StepDownOptions, StepDownPolicy } from './step-down-policy.ts';
import { abortsWith, pause } from '../waiting.ts';

/**
 * The work of a leader. It runs until it is done or `lease.signal` aborts. When it returns while
 * this node leads, the node goes on leading, so that no other node runs it again.
 */
export type Job = (lease: Lease) => unknown;

export interface LeadOptions
  extends JobOptions, StepDownOptions, Pick<CampaignOptions, 'priority' | 'group' | 'fair'> {}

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
  /** Null for a lock, which stays where it was asked for. Default: a job of the kind `lead`. */
  readonly placed?: PlacedJob | null;
  /** Takes the place of `isHealthy`. */
  readonly health?: Health;
  /** Takes the place of the warning `unhealthy-leader`. */
  readonly onUnhealthyLeader?: () => void;
  readonly retries?: Retries;
}

/**
 * Implements `ClusterNode.lead`. The caller has checked the name and the options.
 *
 * `isHealthy` is called after an `await` and never from a timer's callback. So it runs in the
 * AsyncLocalStorage context of this call, and not in that of whichever call has set the one timer.
 */
export async function lead(
  port: NodePort,
  campaigns: Campaigns,
  name: string,
  job: Job,
  candidate: CandidateOptions,
  options: LeadOptions,
  overrides: LeadOverrides = {},
): Promise<void> {
  const free = campaigns.reserve(name, candidate);
  const { placed = new PlacedJob(campaigns.placement, 'lead') } = overrides;
  const leave = placed?.enter(name, candidate);
  try {
    const turn = campaigns.pacer.turn();
    if (turn !== null) {
      await turn;
      if (port.closing.signal.aborted) return;
    }
    await leadReserved(port, campaigns, name, job, candidate, options, { ...overrides, placed });
  } finally {
    leave?.();
    free();
  }
}

function leadReserved(
  port: NodePort,
  campaigns: Campaigns,
  name: string,
  job: Job,
  candidate: CandidateOptions,
  options: LeadOptions,
  overrides: LeadOverrides,
): Promise<void> {
  const renewMs = ms(port.settings.election.renewUs);
  const leaseMs = ms(port.settings.election.leaseUs);
  const { onUnhealthyLeader = () => port.events.warn('unhealthy-leader', { election: name }) } =
    overrides;
  const policy = new StepDownPolicy(candidate, options, renewMs, onUnhealthyLeader);
  const health: Health | null =
    overrides.health ??
    (options.isHealthy === undefined
      ? null
      : new HealthCheck(name, options.isHealthy, { renewMs, leaseMs }, port.logger));
  const nowMs = (): number => ms(port.runtime.elapsedUs());

  /** @returns False if `over` has aborted first. */
  const nextRenewal = async (over: AbortSignal): Promise<boolean> => {
    await (health?.untilNextPoll?.(over) ?? pause(port, renewMs, over));
    return !over.aborted;
  };

  const untilHealthy = async (check: Health, over: AbortSignal): Promise<void> => {
    check.forget();
    const waiting = abortsWith(over);
    const judge = (isHealthy: boolean | null): void => {
      if (isHealthy !== null && policy.mayBeCandidate(isHealthy)) waiting.abort();
    };
    check.onAnswer = () => judge(check.take());
    while (!waiting.signal.aborted) {
      judge(check.poll());
      await pause(port, renewMs, waiting.signal);
    }
    check.onAnswer = () => {};
    waiting.end();
  };

  /** Settles when this node is no longer healthy, or `over` aborts. */
  const untilUnhealthy = async (check: Health, over: AbortSignal): Promise<void> => {
    while (await nextRenewal(over)) if (check.poll() === false) return;
  };

  /** Steps down when the policy says so. */
  const checkWhileLeading = async ({ lease, resign }: Tenure): Promise<void> => {
    const successorOf = (): Successor | null => port.successor(name);
    while (await nextRenewal(lease.signal)) {
      const verdict = policy.check(successorOf, nowMs(), health === null || health.poll());
      if (verdict === null) continue;
      // A cordoned node would hand the lease back at once.
      if (verdict.reason === 'unhealthy' || !campaigns.placement.isMemberCordoned(verdict.to!))
        return resign(verdict.reason, verdict.to);
    }
  };

  const campaign = async (over: AbortSignal): Promise<Tenure | null> => {
    // The caller can add listeners, or change the priority, before the first bid.
    await (health === null ? null : untilHealthy(health, over));
    const candidacy = abortsWith(over);
    if (health !== null) void untilUnhealthy(health, candidacy.signal).then(candidacy.abort);
    try {
      const tenure = await campaigns.campaign(name, candidate, candidacy.signal);
      overrides.placed?.begin(tenure);
      if (policy.begin(nowMs()) || health !== null) void checkWhileLeading(tenure);
      return tenure;
    } catch (error) {
      if (candidacy.signal.aborted) return null;
      throw error;
    } finally {
      if (health !== null) candidacy.abort();
      candidacy.end();
    }
  };
  return runJob(port, job, options, campaign, overrides.retries);
}
