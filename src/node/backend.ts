import type { Standby } from '../common/handover.ts';
import type { Address } from '../common/address.ts';
import type { Logger } from '../common/logger.ts';
import type { Member, Tags } from '../common/member.ts';
import type { Runtime } from '../common/runtime.ts';
import type { BatchOutcome } from '../exchange/notices.ts';
import type { LostReason } from '../election/host.ts';
import type { SavedRecord, WatchedRecord } from '../election/messages.ts';
import type { NoNews } from '../election/values/confirmed-read.ts';
import type { RecordPage } from '../election/values/list-read.ts';
import type { Claim, PartitionLostReason } from '../election/per-partition/partition-claim.ts';
import type { VotersChange } from '../election/reconfiguration/configuration.ts';
import type { ClockReadings } from '../election/session/voter-clock.ts';
import type { SelfState } from '../membership/host.ts';
import type { Arguments } from './options/arguments.ts';
import type { BlockRule } from './options/block-limits.ts';
import type { CandidateOptions } from './options/election-options.ts';
import type { NodeSettings } from './options/options.ts';
import type { BroadcastCall } from './notices/notice-sender.ts';
import type { BroadcastResult } from './notices/report.ts';
import type { Events } from './events/events.ts';
import type { LostEvent } from './events/types.ts';
import type { Loss, NodeNotification, NotificationHandler } from './driver/notification.ts';
import type { LeaderInfo, Owner } from './driver/leader-info.ts';
import type { SavedValue } from './elections/records.ts';
import type { Health } from './diagnostics/health.ts';
import type { Survey } from './elections/survey.ts';
import type { Reach } from './voters/reach.ts';
import type { VotersChanged, VotersView } from './voters/admin.ts';
import type { Row } from '../exchange/job-list/rows.ts';
import type { JobsAnswer } from './job-list/merge-findings.ts';
import type { Facts } from '../exchange/history/note.ts';
import type { Answer, Inquiry } from './history/inquiries.ts';

/*
 * The boundary between the application and the node. On the application's side is all that calls
 * the user's code: jobs, `isHealthy`, listeners, the logger. On the node's side are the protocols,
 * the sockets and the files. By default the two run in different threads.
 *
 * To add a call: declare it in one of the three tables below, and write it in `LocalNode`. Arguments
 * and results must survive a structured clone. A request may also take an AbortSignal as one of its
 * arguments. State that is read often belongs in `NodeState` instead.
 */

export type { LeaderInfo, Loss, LostEvent, NodeNotification, NotificationHandler, Owner };

export interface VoterClocks extends ClockReadings {
  readonly voters: readonly string[];
  readonly hasQuorum: boolean;
}

/**
 * The same results as the blocking calls of these names give. The library reads them here, so that
 * it does not block.
 */
export interface Inspection {
  readonly voters: VotersView;
  readonly health: Health;
  readonly metrics: Readonly<Record<string, number>>;
}

/** An entry of a table. The compiler reads its type, and `thread/` only its name. */
const call = <Signature>(): Signature => undefined as Signature;

/** Calls that nobody waits for. They take effect in their order, and must not throw. */
export const COMMANDS = {
  // ── bids ──
  /** Bids until `withdraw`, or until a tenure has ended. Does nothing while this node leads. */
  campaign: call<(name: string, candidate: CandidateOptions) => void>(),
  withdraw: call<(name: string) => void>(),
  setPriority: call<(name: string, priority: number) => void>(),
  /** The wait after the notification `crashes` of a worker is over. */
  endCrashLoop: call<(name: string) => void>(),
  releaseInPartition: call<(name: string, reason: PartitionLostReason) => void>(),

  // ── tenures ──
  /** Says whether the application works under this tenure, also after the end of its lease. */
  setJobRunning: call<(name: string, term: number, isJobRunning: boolean) => void>(),
  /** Says which blocks of the event loop this tenure bears. Until then, its rule is `idle`. */
  setBlockRule: call<(name: string, term: number, rule: BlockRule) => void>(),
  /**
   * Steps down. The lease is renewed until `jobEnded`.
   *
   * @param to The next leader.
   * @param isKept `drainTimeoutMs` does not apply, until `limitDrain`.
   */
  resign:
    call<
      (name: string, term: number, reason: LostReason, to: string | null, isKept?: boolean) => void
    >(),
  limitDrain: call<(name: string, term: number) => void>(),
  /** Says that the work under this lease was told to stop, although the node has not resigned. */
  setDraining: call<(name: string, term: number) => void>(),
  jobEnded: call<(name: string, term: number) => void>(),
  requireHigherTerm: call<(name: string, seenTerm: number) => void>(),
  /** A job of this tenure has ignored its timeout. With `onOverrun: 'exit'`, the process ends. */
  reportStuck: call<(name: string, term: number) => void>(),
  /** The event `jeopardy` costs work, so the node emits it only once somebody listens. */
  wantJeopardy: call<() => void>(),

  // ── leaders ──
  /** Asks the voters who leads `name`, until its place is needed. Each change comes as a notification. */
  follow: call<(name: string) => void>(),
  /** Does the same for as long as this node has the job `name`. */
  followForJob: call<(name: string, hasJob: boolean) => void>(),
  /**
   * Follows `name` while it has readers, or sends the notification `unfollowed`.
   *
   * @param seen The leader that the first reader has seen; null when the last one has gone.
   */
  setObserved: call<(name: string, seen: LeaderInfo | null) => void>(),

  // ── notices ──
  /** Notices come as notifications from now on. */
  wantNotices: call<() => void>(),
  /** The listeners have got this sender's batch. */
  confirmNotices: call<(from: string, outcome: BatchOutcome) => void>(),
  /** The application has had its chance to subscribe. See `NoticeReceiver.hold`. */
  endNoticeHold: call<() => void>(),

  // ── what other nodes learn of this one ──
  /** @param kept What a cordoned node could not hand over; null while its work moves. */
  reportCordon: call<(kept: readonly string[] | null) => void>(),
  /** Changes this node's list of jobs. */
  changeJobList: call<(rows: readonly Row[]) => void>(),
  /** Publishes a digest of this node's schedules. */
  setSchedulesDigest: call<(digest: string | null) => void>(),
  /** Sets the tag of `exec`, which yields its room to all others. @param text Null removes it. */
  setServicesTag: call<(text: string | null) => void>(),
  /** Adds to the history. */
  note: call<(facts: Facts) => void>(),
  /** The history has the leaders of a name until each `true` was followed by a `false`. */
  trackLeaders: call<(name: string, isTracked: boolean) => void>(),
  beginClosing: call<() => void>(),
};
export type NodeCommands = typeof COMMANDS;

/**
 * Calls that answer at once, and may throw. The application's event loop stands still until the
 * node's thread has answered. So they serve only the user's synchronous calls and the two moments
 * that cannot wait. test/node/thread/blocking.test.ts keeps the library from making others.
 */
export const BLOCKING = {
  voters: call<() => VotersView>(),
  /** Waits only if shared memory has no health that is as new as the caller's last change. */
  health: call<() => Health>(),
  metrics: call<() => Readonly<Record<string, number>>>(),
  /** @param distributions Their items are explained only if asked for by name. */
  explain:
    call<(about: string | undefined, distributions: readonly string[]) => readonly string[]>(),
  /** @returns This node as a member, with the change. */
  setTags: call<(tags: Tags) => Member>(),
  /** @returns This node as a member, with the change. */
  setPayload: call<(name: string, term: number, payload: string) => Member>(),
  forceVoters: call<(voters: readonly string[]) => VotersChanged>(),
  leaderInPartition: call<(name: string) => Claim | null>(),
  /** The event loop turns again. What the block has cost shows in shared memory when this returns. */
  endBlock: call<() => void>(),
  /** The process exits: releases the leases under which no work runs. */
  releaseAtExit: call<() => void>(),
};
export type BlockingCalls = typeof BLOCKING;

/** Calls that answer later, most of them after a round trip to other nodes. */
export const REQUESTS = {
  // ── tenures and saved values ──
  /** @param value Null deletes the record. */
  save: call<
    (
      name: string,
      term: number,
      value: Uint8Array | null,
      signal: AbortSignal | undefined,
    ) => Promise<void>
  >(),
  saved:
    call<(name: string, term: number, signal: AbortSignal | undefined) => Promise<SavedValue>>(),
  /** Reads a record without its lease. */
  peek: call<(name: string, signal: AbortSignal | undefined) => Promise<SavedValue>>(),
  /** Reads a record if it is confirmed, and later than the one that the watcher has. */
  peekConfirmed:
    call<(watched: WatchedRecord, shown?: SavedRecord) => Promise<SavedRecord | NoNews>>(),
  listRecords: call<(after: string, signal: AbortSignal | undefined) => Promise<RecordPage>>(),
  /** Resolves when a majority has renewed the lease since the call, or the lease is lost. */
  confirm: call<(name: string, term: number) => Promise<void>>(),
  /** Tells the voters who leads next. @returns Whether a majority knows that node as a candidate. */
  prepareHandover: call<(name: string, term: number, to: string | null) => Promise<boolean>>(),

  // ── elections ──
  /** Those of `names` whose bid waits for a decision of voters that can make one. */
  undecided: call<(names: readonly string[]) => Promise<readonly string[]>>(),
  /** Who holds a name that this node bids for, after all earlier releases. See `SecondLooks`. */
  confirmHolder: call<(name: string) => Promise<string | null>>(),
  /** Asks the voters, and waits for an owner with a higher term. Default wait: three leases. */
  untilOwner:
    call<
      (
        name: string,
        afterTerm: number,
        waitMs: number | undefined,
        signal: AbortSignal | undefined,
      ) => Promise<Owner>
    >(),
  /** Rejects with `ERR_OPTIONS` if the tags are full. */
  campaignInPartition:
    call<(name: string, priority: number, stableAfterMs: number) => Promise<void>>(),
  /** Rejects with `ERR_OPTIONS` if the tags are full. @param text Null removes the share. */
  setShare: call<(name: string, text: string | null) => Promise<void>>(),
  /** Asks `holder` to hand jobs over. @returns False if it cannot, or does not answer. */
  reclaim: call<(holder: string, to: string, names: readonly string[]) => Promise<boolean>>(),

  // ── reports ──
  inspect: call<() => Promise<Inspection>>(),
  /** Asks the voters for all elections. See `Surveyor.survey`. */
  survey: call<(prefix: Uint8Array, isThorough?: boolean) => Promise<Survey>>(),
  /** Asks the members for their history. */
  askHistory: call<(inquiry: Inquiry, signal: AbortSignal | undefined) => Promise<Answer>>(),
  /** Asks these voters what is wrong with the jobs of the cluster. */
  askFindings: call<(voters: readonly string[]) => Promise<JobsAnswer>>(),
  /** Asks these members what is wrong with their own jobs. */
  askTroubles: call<(members: readonly string[]) => Promise<JobsAnswer>>(),
  /** Asks all running members, or only one, whether they have or miss a job. */
  askForJob: call<(name: string, only?: string) => Promise<JobsAnswer>>(),
  /** Asks another member for the items behind its hashed elections. */
  askItems: call<(member: string) => Promise<readonly Row[]>>(),
  /** The jobs whose last candidate has crashed. From the first call on, the node follows them. */
  abandonedJobs: call<() => Promise<readonly string[]>>(),

  // ── members and voters ──
  broadcast: call<(call: BroadcastCall) => Promise<BroadcastResult>>(),
  changeVoters:
    call<(change: VotersChange, signal: AbortSignal | undefined) => Promise<VotersChanged>>(),
  /** Tests which of these voters, which must answer this node, each of the nodes reaches. */
  testReach: call<(nodes: readonly string[], voters: readonly string[]) => Promise<Reach>>(),
  /** As the membership has measured them; null where it has not. */
  roundTripsMs: call<(members: readonly string[]) => Promise<readonly (number | null)[]>>(),
  /** Probes a member. Null without its ack. It may never settle if the node closes meanwhile. */
  askIncarnation: call<(name: string) => Promise<Pick<Member, 'boot' | 'incarnation'> | null>>(),
  /** Declares that a failed member has left. */
  dismiss: call<(member: string) => Promise<void>>(),
  /** The present addresses of the seeds that the user gave. */
  lookUpSeeds: call<() => Promise<readonly Address[]>>(),

  // ── this node ──
  /** Resolves after its notification, when the state is stored. @param reason Null keeps the last one. */
  setCordon: call<(isOn: boolean, reason: string | null) => Promise<void>>(),
  /** @param now Drops removed keys at once. @returns False if the node has no key file. */
  reloadKeys: call<(now: boolean) => Promise<boolean>>(),
  /** Resolves when the node has sent what earlier calls have caused, or when it closes. */
  untilSent: call<() => Promise<void>>(),
  /** Leaves the cluster and closes the node. A later call can shorten the wait for other nodes. */
  leave: call<(timeoutMs: number) => Promise<void>>(),
};
export type NodeRequests = typeof REQUESTS;

export interface NodeCalls extends NodeCommands, BlockingCalls, NodeRequests {}

/** The node's state. A node with its own thread pushes each change, so a read costs no message. */
export interface NodeState {
  members(): readonly Member[];
  self(): Member;
  state(): SelfState;
  /** Null if the node is not cordoned. Its published tag may have had no room for the reason. */
  cordonReason(): string | null;
  voterNames(): readonly string[];
  hasQuorum(): boolean;
  /** The voters that run, but do not answer this node. */
  silentVoters(): readonly string[];
  voterClocks(): VoterClocks;
  /** The longest lease that any node may have: the highest ceiling of this one and the voters. */
  longestLeaseMs(): number;
  knownLeader(name: string): LeaderInfo;
  /** Null unless this node has current news of a leader that is a running member. */
  knownOwner(name: string): Owner | null;
  /** The node that would lead after this one, whether or not it is fit to. */
  standby(name: string): Standby | null;
  /** The term in which this node leads, until another node may; 0 if there is none. */
  termOf(name: string): number;
  /** Reads the clock, and reports a loss before it returns. */
  isHeld(name: string): boolean;
  /** The milliseconds left of a lease, also in its drain; −Infinity if this node does not lead. */
  remainingMs(name: string): number;
}

/** All that the application's side knows of its node. */
export interface NodeBackend extends NodeCalls, NodeState {
  readonly settings: NodeSettings;
  readonly runtime: Pick<Runtime, 'elapsedUs' | 'now' | 'random' | 'boot'>;
  readonly logger: Logger;
  readonly events: Events;
  readonly check: Arguments;
  /** Aborts at `beginClosing`, or when the node stops. */
  readonly closing: AbortController;
  readonly isClosed: boolean;
  /** Whether the node runs beside the application, and so can fall behind its calls. */
  readonly isParallel: boolean;
  /** Whether many earlier calls still wait for the node's thread. */
  isBehind(): boolean;
  /** There is one receiver. A later call replaces it. */
  attach(onNotification: NotificationHandler): void;
  /** Timers stop when the node does. @returns A function that cancels the timer. */
  setTimer(afterMs: number, callback: () => void): () => void;
  /** Delivers now what the node has reported so far. */
  catchUp(): void;
  /** Shows the node that the application's event loop has turned. */
  beat(): void;
  /** Whether the node's sockets, timer and thread keep the process alive, as they do at first. */
  keepProcessAlive(isOn: boolean): void;
}
