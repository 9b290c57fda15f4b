import * as is from '../../node/options/arguments.ts';
import { checkElectionName, checkRole } from '../../node/options/election-options.ts';
import { priority } from '../../node/options/method-rules.ts';
import { BellwetherError } from '../../common/errors.ts';
import { ms } from '../../common/clocks.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { type Stoppable, JOB_OPTIONS, type JobOptions, runJob } from './job-runner.ts';
import type { MembershipConfig } from '../../membership/config.ts';
import { tokenOf } from '../../election/per-partition/partition-claim.ts';
import type { PartitionChange } from '../../election/per-partition/partition-claim.ts';
import {
  type Merge,
  type PartitionLease,
  type PartitionTenure,
  createPartitionTenure,
} from './partition-lease.ts';
import { type StopSignal, pause, waitFor } from '../../node/waiting.ts';

export interface PartitionOptions {
  /** Ends the candidacy. Under `lead`, it also ends the job. */
  readonly signal?: AbortSignal | undefined;
  /**
   * −1,000 to 1,000. Of the candidates that can reach each other, the one with the highest priority
   * leads. Default: the node's priority.
   */
  readonly priority?: number | undefined;
  /**
   * A node leads only when no member has come or gone for this long, in milliseconds. So a member
   * that is lost for a moment does not cause a second leader. Default: 2 s, or three times
   * `pauseToleranceMs` if that is longer.
   */
  readonly stableAfterMs?: number | undefined;
  /**
   * Called when this node meets the leader of another part and stays the leader. Reconcile here
   * what both have done.
   */
  readonly onMerge?: ((merge: Merge) => void) | undefined;
}

const PARTITION_OPTIONS: is.Schema<PartitionOptions> = {
  signal: is.signal,
  priority,
  stableAfterMs: is.millis(0, 3_600_000),
  onMerge: is.callable,
};
const LEAD_OPTIONS: is.Schema<PartitionOptions & JobOptions> = {
  ...PARTITION_OPTIONS,
  ...JOB_OPTIONS,
};

/**
 * The leader of the part to which this node belongs. Both fields are null if no leader is known.
 */
export interface PartitionLeader {
  readonly name: string | null;
  readonly token: string | null;
}

interface Candidacy {
  readonly options: Stoppable<PartitionOptions>;
  readonly hasJob: boolean;
  tenure: PartitionTenure | null;
  readonly won: (tenure: PartitionTenure) => void;
  readonly failed: (reason: unknown) => void;
}

/** A leader that has resigned sits out this many renewal times, so that another node can lead. */
const REST_RENEWALS = 4;

/**
 * Elects one leader in each partition, for work that must go on in every part and may
 * be done twice. These elections have names of their own: `perPartition.lead('a', …)` and
 * `node.lead('a', …)` are two different elections.
 */
export class PerPartition {
  readonly #backend: NodeBackend;
  readonly #candidacies = new Map<string, Candidacy>();
  /** Names that belong to a running `lead`, also between two tenures. */
  readonly #reserved = new Set<string>();
  /** Tenures whose jobs still run, also after another leader has won a merge. */
  readonly #working = new Set<PartitionTenure>();
  /** True once the node closes. New campaigns are then refused. */
  #isClosing = false;

  constructor(backend: NodeBackend) {
    this.#backend = backend;
  }

  /**
   * Waits until this node leads its part of the cluster.
   *
   * @returns The lease.
   * @throws BellwetherError `ERR_BUSY`, `ERR_CLOSED`, `ERR_NOT_CANDIDATE`, `ERR_OPTIONS`; the
   * reason of `options.signal` if it aborts.
   */
  async campaign(name: string, options: PartitionOptions = {}): Promise<PartitionLease> {
    options = this.#backend.check.options('perPartition.campaign', options, PARTITION_OPTIONS);
    return (await this.#campaign(name, options, false)).lease;
  }

  /**
   * Runs `job` each time this node becomes the leader of its part. `ClusterNode.lead` does the same
   * for the whole cluster.
   *
   * @returns Resolves when `options.signal` aborts or the node closes, and the job has ended.
   * @throws The same errors as `campaign`; with `onError: 'throw'`, the job's error.
   */
  async lead(
    name: string,
    job: (lease: PartitionLease) => unknown,
    options: PartitionOptions & JobOptions = {},
  ): Promise<void> {
    this.#backend.check.one('perPartition.lead', 'job', job, is.callable);
    options = this.#backend.check.options('perPartition.lead', options, LEAD_OPTIONS);
    let former: PartitionTenure | null = null;
    const campaign = async (over: StopSignal): Promise<PartitionTenure | null> => {
      if (former?.lostReason === 'released')
        await pause(
          this.#backend,
          REST_RENEWALS * ms(this.#backend.settings.election.renewUs),
          over,
        );
      try {
        return (former = await this.#campaign(name, { ...options, signal: over }, true));
      } catch (error) {
        if (over.aborted) return null;
        throw error;
      }
    };
    if (this.#candidacies.has(name) || this.#reserved.has(name)) throw busy(name);
    this.#reserved.add(name);
    try {
      return await runJob(this.#backend, job, options, campaign);
    } finally {
      this.#reserved.delete(name);
    }
  }

  /** Returns the leader of `name` in this part, as far as this node knows. */
  leader(name: string): PartitionLeader {
    checkElectionName(name);
    const claim = this.#backend.leaderInPartition(name);
    return { name: claim?.holder ?? null, token: claim === null ? null : tokenOf(claim) };
  }

  /** @internal */
  onChange(change: PartitionChange): void {
    if (change.type === 'leader') return;
    const candidacy = this.#candidacies.get(change.claim.name);
    if (candidacy === undefined) return;
    switch (change.type) {
      case 'elected': {
        const { name } = change.claim;
        candidacy.tenure = createPartitionTenure(change.claim, candidacy.hasJob, (reason) => {
          if (this.#candidacies.get(name) !== candidacy) return;
          this.#candidacies.delete(name);
          this.#backend.releaseInPartition(name, reason);
        });
        const { tenure, hasJob } = candidacy;
        if (hasJob) {
          this.#working.add(tenure);
          void tenure.ended.then(() => this.#working.delete(tenure));
        }
        return candidacy.won(tenure);
      }
      case 'merged': {
        candidacy.tenure?.setClaim(change.claim);
        const { onMerge } = candidacy.options;
        if (onMerge !== undefined)
          this.#backend.events.callSafely('onMerge', () =>
            onMerge({
              loser: change.loser.holder,
              loserToken: tokenOf(change.loser),
              token: tokenOf(change.claim),
            }),
          );
        return;
      }
      case 'lost':
        if (change.reason !== 'merged' && change.reason !== 'blocked') return; // it was released
        this.#candidacies.delete(change.claim.name);
        return candidacy.tenure?.stop(change.reason, change.winner?.holder ?? null);
    }
  }

  /**
   * @internal Rejects all campaigns that have not been won, and tells all leaders on this node to
   * stop.
   *
   * @returns Settles when the jobs of `lead` have ended. It does not wait for leases from
   * `campaign`: they exclude no other leader, so a late release harms nobody.
   */
  async close(): Promise<void> {
    this.#isClosing = true;
    const ended = [...this.#working].map((tenure) => tenure.ended);
    for (const [name, candidacy] of this.#candidacies) {
      if (candidacy.tenure === null) {
        this.#candidacies.delete(name);
        // Withdraw the candidacy, or this node could be elected while it waits for its jobs to end.
        this.#backend.releaseInPartition(name, 'shutdown');
        candidacy.failed(closed());
      } else candidacy.tenure.stop('shutdown', null);
    }
    await Promise.all(ended);
  }

  async #campaign(
    name: string,
    options: Stoppable<PartitionOptions>,
    hasJob: boolean,
  ): Promise<PartitionTenure> {
    const {
      signal,
      priority = this.#backend.settings.priority,
      stableAfterMs = stableAfterMsOf(this.#backend.settings.membership),
    } = options;
    checkElectionName(name);
    // These elections need no voters, so skip the role check that would refuse a `member` node.
    if (this.#backend.settings.role !== 'member') checkRole(this.#backend.settings, name);
    if (this.#isClosing) throw closed();
    if (signal?.aborted === true) throw signal.reason;
    const begin = (won: Candidacy['won'], failed: Candidacy['failed']): void => {
      if (this.#candidacies.has(name) || (!hasJob && this.#reserved.has(name))) throw busy(name);
      // Register the candidacy first, because listeners that the backend calls may campaign for the
      // same name, or close the node.
      const candidacy = { options, hasJob, tenure: null, won, failed };
      this.#candidacies.set(name, candidacy);
      this.#backend.campaignInPartition(name, priority, stableAfterMs).catch((error: unknown) => {
        // There is no room for the candidacy in this node's tags.
        if (this.#candidacies.get(name) === candidacy) this.#candidacies.delete(name);
        failed(error);
      });
      // A listener may have aborted `signal` before the backend had a candidacy to withdraw.
      if (!this.#candidacies.has(name)) this.#backend.releaseInPartition(name, 'released');
    };
    const giveUp = (): never => {
      this.#candidacies.delete(name);
      this.#backend.releaseInPartition(name, 'released');
      throw signal!.reason;
    };
    return waitFor(this.#backend, { signal }, begin, giveUp);
  }
}

/** The default of `stableAfterMs`. */
export function stableAfterMsOf({ pauseToleranceUs }: MembershipConfig): number {
  return Math.max(2_000, (3 * pauseToleranceUs) / 1_000);
}

function busy(name: string): BellwetherError {
  return new BellwetherError(
    'ERR_BUSY',
    `this node is already a candidate for '${name}' in its part of the cluster, or leads it`,
    { election: name },
  );
}

function closed(): BellwetherError {
  return new BellwetherError('ERR_CLOSED', 'the node was closed');
}
