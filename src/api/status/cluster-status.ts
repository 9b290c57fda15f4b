import type { DoneReason } from '../../common/text/run-doubts.ts';
import type { Address } from '../../common/address.ts';
import type { MemberState, Tags } from '../../common/member.ts';
import type { NoLeaderReason } from '../../election/host.ts';
import type { RunOutcome } from '../../common/run-event.ts';
import type { Health } from '../../node/diagnostics/health.ts';
import type { VoterStatus } from '../../node/voters/states.ts';

/** The whole cluster as one node sees it. Plain JSON; times are Unix milliseconds. */
export interface ClusterStatus {
  /** The node that was asked. */
  readonly node: string;
  /** When the voters answered. */
  readonly at: number;
  /**
   * - `down`: this node reaches no quorum that can elect a leader.
   * - `degraded`: there is a quorum, but a voter does not answer, cannot write, or does not reach
   *   another voter or a leader.
   * - `ok`: neither. Warnings alone do not change this.
   */
  readonly verdict: 'ok' | 'degraded' | 'down';
  /**
   * Set while a node with the role `member` knows no voters. `verdict` and `summary` then judge the
   * members: `down` if this node reaches no other one, and `degraded` if one has failed.
   */
  readonly isMembersOnly?: boolean;
  /** How many more machines may fail, and which jobs need attention, in one sentence. */
  readonly summary: string;
  /** What `health()` of that node returns. */
  readonly health: Health;
  /** By name, with those that have failed or left. */
  readonly members: readonly MemberStatus[];
  readonly voters: readonly VoterStatus[];
  /** Null if the node knows no voters. */
  readonly quorum: QuorumStatus | null;
  /** By name. If there are more than `limit`, `groups` has the rest. */
  readonly elections: readonly ElectionStatus[];
  /** The largest first. */
  readonly groups: readonly ElectionGroup[];
  /** By name; at most `limit`, and all that need attention first. Each is also an election. */
  readonly schedules: readonly ClusterSchedule[];
  /** Where items of a distribution keep failing. */
  readonly failingItems: readonly FailingItems[];
  /** Each job that runs nowhere, and each worker and item that keeps failing, whatever `limit` is. */
  readonly brokenJobs: readonly BrokenJob[];
  /** The errors with which several jobs fail, the most common first, whatever `limit` is. */
  readonly sharedFailures: readonly SharedFailure[];
  /** Schedules that the voters remember and no node has, for `removeSchedule`. At most 1,000 names. */
  readonly leftoverSchedules: { readonly count: number; readonly names: readonly string[] };
  /**
   * The running members whose jobs may be missing from this report, because their lists have not
   * arrived.
   */
  readonly jobsUnknownOn: readonly string[];
  /** How many jobs need attention, listed or not. */
  readonly jobs: JobCounts;
  /** Of the whole cluster, listed or not. */
  readonly totals: {
    readonly elections: number;
    readonly leaderless: number;
    readonly schedules: number;
  };
  /** False if no majority of the voters has listed its elections, so that some may be missing. */
  readonly isComplete: boolean;
  /** What is wrong now, then what that node has warned of lately. */
  readonly warnings: readonly CurrentWarning[];
}

export interface StatusOptions {
  /** How many elections, and how many schedules, are listed singly. Default: 100. */
  readonly limit?: number | undefined;
}

export interface MemberStatus {
  readonly name: string;
  readonly address: Address;
  readonly state: MemberState;
  /** Null while it is not known. */
  readonly version: string | null;
  /** The same for all members on one machine: the name of one of them. */
  readonly machine: string;
  readonly isVoter: boolean;
  /** How many elections it leads. */
  readonly leads: number;
  /** Null unless it is cordoned. `since` is by that member's clock. */
  readonly cordon: {
    readonly reason: string | null;
    readonly since: number;
    /** The jobs that this member keeps, as `cordon` reports them there. Missing without any. */
    readonly kept?: readonly string[];
  } | null;
  /** The jobs that it gets only if no other node can take them, and why. Missing without any. */
  readonly standsBack?: readonly {
    /** A worker, schedule or distribution; null stands for all jobs. */
    readonly job: string | null;
    /** `network`, `pause`, `health`, `crash`, `crash-loop`, `crashing-runs` or `slow`. */
    readonly cause: string;
    /** By that member's clock; null if it lasts for as long as its cause. */
    readonly until: number | null;
  }[];
  /** The application's tags. */
  readonly tags: Tags;
}

export interface QuorumStatus {
  readonly total: number;
  readonly needed: number;
  /** How many voters answer. */
  readonly reachable: number;
  /** How many more machines may fail, whichever they are, before a voter or leader lacks a quorum. */
  readonly mayFail: number;
  /** The machines whose failure alone would end the quorum. Do not reboot these. */
  readonly critical: readonly string[];
}

export interface ElectionStatus {
  readonly name: string;
  /** The item of a distribution, if `name` has only its hash and a member has told it in time. */
  readonly item?: string;
  readonly leader: string | null;
  /** The leader's term; 0 without a leader. */
  readonly term: number;
  /** How many nodes want to lead, the leader included. */
  readonly candidates: number;
  /** Why there is no leader; null if there is one. */
  readonly reason: NoLeaderReason | null;
  /** False for an election of `perPartition`. */
  readonly exclusive: boolean;
}

/** Elections with similar names. */
export interface ElectionGroup {
  /** Such as `devices/*` or `shard-*`; `*` for all that fit no other group. */
  readonly pattern: string;
  readonly count: number;
  readonly leaderless: number;
  /** How many of them each node leads, by name. */
  readonly leaders: readonly { readonly name: string; readonly count: number }[];
}

export interface ClusterSchedule {
  readonly name: string;
  /** Null if the expression and the zone together exceed about 70 characters. */
  readonly cron: string | null;
  readonly timeZone: string | null;
  readonly leader: string | null;
  /** The first due time that no run has begun for. If it is in the past, the job is overdue. */
  readonly next: number | null;
  /** The run that has begun and is not known to be finished. */
  readonly running: {
    readonly due: number;
    readonly attempt: number;
    readonly manual?: true;
  } | null;
  readonly last: {
    readonly due: number;
    readonly attempt: number;
    readonly outcome: RunOutcome;
    /** Present if it is `done`, but its work may be incomplete. */
    readonly reason?: DoneReason;
    /** Present if `runSchedule` asked for the run. */
    readonly manual?: true;
    /** Where it ran and what it threw, if it was not done and the history has told in time. */
    readonly node?: string;
    readonly error?: string;
  } | null;
  readonly lastSuccess: number | null;
  /** Present if no run has been done since one failed, unless the schedule is paused. */
  readonly isFailing?: true;
  /** The due times of the runs that were asked for and have not begun. Missing without any. */
  readonly requested?: readonly number[];
  /** The next attempt of a run that has failed, and when it begins. */
  readonly retry: { readonly due: number; readonly attempt: number; readonly at: number } | null;
  /** `running`: a run is still going when the next is due. `missed`: `next` passed without a run. */
  readonly overdue: 'running' | 'missed' | null;
  /** Present if due times pass without a run until `next`, because the clocks went back this far. */
  readonly clocksBehindMs?: number;
  readonly paused: {
    readonly since: number;
    /** Null: until it is resumed. */
    readonly until: number | null;
    readonly reason: string | null;
  } | null;
  /** The members that give this name another expression or zone than its leader does. */
  readonly differsOn: readonly string[];
}

export interface FailingItems {
  readonly distribution: string;
  readonly node: string;
  /** How many items have failed there three times in a row, and work on no other node. */
  readonly count: number;
}

export interface BrokenJob {
  /** The worker, schedule or distribution. */
  readonly name: string;
  /** The item, if the problem is about one; otherwise null. A long name is cut. */
  readonly item: string | null;
  /** `crashed`: its last candidate has crashed, or the item keeps ending its process. */
  readonly problem: 'failing' | 'crashed';
  /** Where it fails, or last ran. */
  readonly node: string;
  /** What it last threw; null after a crash. */
  readonly error: string | null;
}

/** Jobs that fail with one error. */
export interface SharedFailure {
  /**
   * Null for schedules whose errors are not known. Errors that differ only in numbers may count as
   * one.
   */
  readonly error: string | null;
  readonly workers: readonly string[];
  readonly schedules: readonly string[];
  /** The items of each distribution. */
  readonly distributions: readonly { readonly name: string; readonly items: readonly string[] }[];
  readonly nodes: readonly string[];
}

export interface JobCounts {
  readonly overdue: number;
  /** Schedules whose last run did not succeed, or may be incomplete. */
  readonly failed: number;
  readonly paused: number;
  /** Schedules to which the members give different expressions or zones. */
  readonly differing: number;
  /** Items that keep failing, that no healthy node takes, or that crash their process. */
  readonly failingItems: number;
}

export interface CurrentWarning {
  readonly code: string;
  readonly message: string;
  /** What to do. Null if the message says that. */
  readonly advice: string | null;
  /** When the node last gave this warning. Null for a condition that was checked just now. */
  readonly at: number | null;
  /** Present if an entry of `sharedFailures` covers this warning. */
  readonly isShared?: true;
}
