import { ms } from '../common/clocks.ts';
import type { NodeDriver } from '../node/driver.ts';
import type { CandidateOptions } from '../options/election-options.ts';
import type { CampaignOptions, Campaigns } from './campaigns.ts';
import { type JobOptions, runJob } from './job-runner.ts';
import type { Lease, Tenure } from './lease.ts';
import { type StepDownOptions, StepDownPolicy } from './step-down.ts';
import { abortsWith, every, pause, untilAborted } from './waiting.ts';

/**
 * The work of a leader. It runs until it is done or `lease.signal` aborts. When it returns while
 * this node leads, the node goes on leading, so that no other node runs it again.
 */
export type Job = (lease: Lease) => unknown;

export interface LeadOptions
  extends JobOptions, StepDownOptions, Pick<CampaignOptions, 'priority' | 'group' | 'fair'> {}

/** Implements `ClusterNode.lead`. The caller has checked the name and the options. */
export async function lead(
  driver: NodeDriver,
  campaigns: Campaigns,
  name: string,
  job: Job,
  candidate: CandidateOptions,
  options: LeadOptions,
): Promise<void> {
  const renewMs = ms(driver.settings.election.renewUs);
  const policy = new StepDownPolicy(name, candidate, options, renewMs, driver.logger, () =>
    driver.events.warn('unhealthy-leader', { election: name }),
  );
  const nowMs = (): number => ms(driver.runtime.elapsedUs());

  const untilHealthy = async (over: AbortSignal): Promise<void> => {
    while (!over.aborted && !policy.mayBeCandidate()) await pause(driver, renewMs, over);
  };

  /** Gives up the candidacy when this node is no longer healthy. */
  const checkWhileCandidate = (giveUp: () => void): (() => void) =>
    options.isHealthy === undefined
      ? () => {}
      : every(driver, renewMs, () => {
          if (policy.isHealthy) return false;
          giveUp();
          return true;
        });

  /** Steps down when the policy says so. */
  const checkWhileLeading = ({ lease, resign }: Tenure): void => {
    if (!policy.begin(nowMs())) return;
    const stop = every(driver, renewMs, () => {
      const successor = driver.election.nextOf(name);
      const verdict = policy.check(successor, nowMs());
      if (verdict !== null) resign(verdict.reason, verdict.to);
      return verdict !== null;
    });
    void untilAborted(lease.signal).then(stop);
  };

  const campaign = async (over: AbortSignal): Promise<Tenure | null> => {
    await untilHealthy(over);
    const candidacy = abortsWith(over);
    const stopChecking = checkWhileCandidate(candidacy.abort);
    try {
      const tenure = await campaigns.campaign(name, candidate, candidacy.signal);
      checkWhileLeading(tenure);
      return tenure;
    } catch (error) {
      if (candidacy.signal.aborted) return null;
      throw error;
    } finally {
      stopChecking();
      candidacy.end();
    }
  };
  const free = campaigns.reserve(name, candidate);
  return runJob(driver, job, options, campaign).finally(free);
}
