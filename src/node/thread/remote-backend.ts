import { ms, us } from '../../common/clocks.ts';
import { GuardedLogger, type Logger } from '../../common/logger.ts';
import type { Standby } from '../../common/handover.ts';
import type { Member, Tags } from '../../common/member.ts';
import type { Runtime } from '../../common/runtime.ts';
import type { LostReason } from '../../election/host.ts';
import type { PartitionLostReason } from '../../election/per-partition/partition-claim.ts';
import type { Row } from '../../exchange/job-list/rows.ts';
import type { SelfState } from '../../membership/host.ts';
import type { Health } from '../diagnostics/health.ts';
import { LateLosses } from '../driver/late-losses.ts';
import { Events, lostEvent } from '../events/events.ts';
import type { NodeEvents } from '../events/types.ts';
import { PendingChanges } from '../driver/pending-changes.ts';
import type {
  Inspection,
  LeaderInfo,
  NodeNotification,
  NotificationHandler,
  NodeCalls,
  NodeBackend,
  Owner,
  VoterClocks,
} from '../backend.ts';
import { Timers } from '../driver/timers.ts';
import { Arguments } from '../options/arguments.ts';
import { type BlockRule, beatPeriodMs } from '../options/block-limits.ts';
import type { CandidateOptions } from '../options/election-options.ts';
import type { NodeSettings } from '../options/options.ts';
import { closedCalls } from './closed-calls.ts';
import { readLease } from './lease-reader.ts';
import { type ApplicationChannel, type ThreadMessage, unpackError } from './messages.ts';
import { Mirror, freezeMember } from './mirror.ts';
import { RemoteCalls } from './remote-calls.ts';
import type { SharedMemory, Slot } from './shared-memory.ts';

interface Parts {
  readonly settings: NodeSettings;
  readonly maxBlockMs: number;
  /** Its clocks must be those of the node. Its timer is the application's own. */
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly channel: ApplicationChannel;
  readonly memory: SharedMemory;
}

/**
 * How often the node is reminded to follow a name. That is enough, because the node follows a name
 * for a minute after each request.
 */
const REMIND_US = 1_000_000;

interface Held {
  readonly term: number;
  readonly slot: Slot;
}

/** The backend for a node in another thread. Call `receive` when messages arrive. */
export type RemoteBackend = NodeBackend & Pick<RemoteNode, 'receive' | 'fail'>;

export function createRemoteBackend(parts: Parts): RemoteBackend {
  const node = new RemoteNode(parts);
  const forwarded = Object.entries(node.calls).filter(([method]) => !(method in node));
  return Object.assign(node, Object.fromEntries(forwarded) as unknown as NodeCalls);
}

/** What the application's thread keeps for itself: listeners, timers, and the leases it holds. */
class RemoteNode {
  readonly settings: NodeSettings;
  readonly runtime: Runtime;
  readonly logger: GuardedLogger;
  readonly events: Events;
  readonly check: Arguments;
  readonly closing = new AbortController();
  readonly isParallel: boolean;
  readonly isBehind = (): boolean => this.#channel.isBehind();
  /** The calls as they cross the boundary. This class overrides those that it has a part in. */
  readonly calls: NodeCalls;
  isClosed = false;
  /** Set by the owner of the thread. */
  keepProcessAlive = (_isOn: boolean): void => {};
  readonly #channel: ApplicationChannel;
  readonly #memory: SharedMemory;
  readonly #remote: RemoteCalls;
  readonly #mirror: Mirror;
  readonly #timers = new Timers();
  readonly #periodUs: number;
  /** The limit of a block for idle leases; Infinity if they have none of their own. */
  readonly #idleUs: number;
  /** The leases whose rule is not `idle`, also while they drain: election → term. */
  readonly #atWork = new Map<string, number>();
  /** The leases that are not lost. */
  readonly #leases = new Map<string, Held>();
  /** The leases that are not lost, and those that are draining. */
  readonly #tenures = new Map<string, Held>();
  /** The names that the node was asked to follow since `#remindedUs`. */
  readonly #reminded = new Set<string>();
  #remindedUs = -Infinity;
  /** How many calls of `releaseInPartition` the node has yet to obey, by name. */
  readonly #releasing = new Map<string, number>();
  readonly #overruns = new LateLosses();
  /** Tenures whose loss this side has reported before the node's message came, by token. */
  readonly #reported = new Set<string>();
  #onNotification: NotificationHandler | null = null;
  /** A listener may read a lease, which delivers the next message. */
  readonly #messages = new PendingChanges();
  #delivered = 0;
  #hasEnded = false;
  /** How many commands of `SETS_HEALTH` were sent. */
  #healthOrders = 0;
  /** True while the application is told of a tenure, before the event `elected`. */
  #isElecting = false;

  constructor({ settings, maxBlockMs, runtime, logger, channel, memory }: Parts) {
    this.settings = settings;
    this.runtime = runtime;
    this.logger = GuardedLogger.of(logger);
    this.events = new Events(this.logger, runtime, this);
    this.check = new Arguments(this.events.argumentWarning);
    this.isParallel = channel.isParallel;
    this.#channel = channel;
    this.#memory = memory;
    this.#remote = new RemoteCalls(channel, () => {
      this.catchUp();
      this.#halt(); // the event `closed` follows with `fail`, which knows the cause
    });
    this.calls = this.#remote.calls;
    this.#mirror = new Mirror(settings, runtime);
    this.#periodUs = us(beatPeriodMs(settings.election.renewUs, maxBlockMs));
    this.#idleUs = us(settings.idleBlockMs ?? Infinity);
    memory.beatUs = runtime.elapsedUs();
    this.#pulse();
  }

  attach(onNotification: NotificationHandler): void {
    this.#onNotification = onNotification;
  }

  // ── the node's state ──

  members(): readonly Member[] {
    return this.#mirror.members();
  }

  self(): Member {
    return this.#mirror.self();
  }

  state(): SelfState {
    return this.#mirror.state;
  }

  cordonReason(): string | null {
    return this.#mirror.cluster.cordonReason;
  }

  voterNames(): readonly string[] {
    return this.#mirror.cluster.voters;
  }

  hasQuorum(): boolean {
    return this.#mirror.cluster.hasQuorum;
  }

  silentVoters(): readonly string[] {
    return this.#mirror.cluster.silentVoters;
  }

  voterClocks(): VoterClocks {
    return this.#mirror.voterClocks();
  }

  longestLeaseMs(): number {
    return this.#mirror.cluster.longestLeaseMs;
  }

  knownLeader(name: string): LeaderInfo {
    return this.#mirror.knownLeader(name);
  }

  knownOwner(name: string): Owner | null {
    const owner = this.#mirror.knownOwner(name, this.#leases.get(name)?.term);
    // Callers may ask about any name, so the node follows only those that have an owner.
    if (owner !== null) this.follow(name);
    return owner;
  }

  standby(name: string): Standby | null {
    return this.#mirror.standby(name);
  }

  health(): Health {
    const text = this.isClosed ? null : this.#memory.readHealth();
    const [orders, health] = JSON.parse(text ?? '[]') as [number?, Health?];
    return orders === this.#healthOrders ? health! : this.calls.health();
  }

  metrics(): Readonly<Record<string, number>> {
    return this.#withOwnCounts(this.calls.metrics());
  }

  async inspect(): Promise<Inspection> {
    const inspection = await this.calls.inspect();
    return { ...inspection, metrics: this.#withOwnCounts(inspection.metrics) };
  }

  #withOwnCounts(ofNode: Readonly<Record<string, number>>): Record<string, number> {
    const all = { ...ofNode };
    const add = (key: string, count: number): void => void (all[key] = (all[key] ?? 0) + count);
    add('node.listenerFailures', this.events.failures);
    add('node.loggerFailures', this.logger.failures);
    for (const [code, count] of Object.entries(this.events.warnings))
      add(`warnings.${code}`, count);
    for (const [key, count] of Object.entries(this.#overruns.counters))
      all[`overruns.${key}`] = count;
    return all;
  }

  // ── calls whose effect the caller must find at once ──

  setTags(tags: Tags): Member {
    this.#mirror.setMember(this.calls.setTags(tags));
    return this.self();
  }

  setPayload(name: string, term: number, payload: string): Member {
    this.#mirror.setMember(this.calls.setPayload(name, term, payload));
    return this.self();
  }

  campaign(name: string, candidate: CandidateOptions): void {
    this.#mirror.onAsked(name);
    this.calls.campaign(name, candidate);
  }

  follow(name: string): void {
    const nowUs = this.runtime.elapsedUs();
    if (nowUs >= this.#remindedUs + REMIND_US) {
      this.#remindedUs = nowUs;
      this.#reminded.clear();
    }
    if (this.#reminded.has(name)) return;
    this.#reminded.add(name);
    this.#mirror.onAsked(name);
    this.calls.follow(name);
  }

  followForJob(name: string, hasJob: boolean): void {
    if (hasJob) this.#mirror.onAsked(name);
    this.calls.followForJob(name, hasJob);
  }

  jobEnded(name: string, term: number): void {
    this.#endTenure(name, term);
    this.#mirror.onJobEnded(name, term);
    this.calls.jobEnded(name, term);
  }

  releaseInPartition(name: string, reason: PartitionLostReason): void {
    this.#releasing.set(name, (this.#releasing.get(name) ?? 0) + 1);
    this.calls.releaseInPartition(name, reason);
  }

  changeJobList(rows: readonly Row[]): void {
    this.#healthOrders += 1;
    this.calls.changeJobList(rows);
  }

  // ── time ──

  setTimer(afterMs: number, callback: () => void): () => void {
    const cancel = this.#timers.set(this.runtime.elapsedUs() + us(afterMs), callback);
    this.#setWakeUp();
    return cancel;
  }

  beat(): void {
    const lastUs = this.#memory.beatUs;
    const nowUs = (this.#memory.beatUs = this.runtime.elapsedUs());
    // The node may be releasing idle leases at this very moment, and no work may begin under one.
    if (nowUs - lastUs > this.#idleUs + this.#periodUs / 2 && !this.isClosed)
      this.#channel.ask(['view', 'endBlock', []]);
  }

  #setWakeUp(): void {
    this.runtime.wakeAt(this.isClosed ? Infinity : this.#timers.nextDeadlineUs, this.#onTimer);
  }

  readonly #onTimer = (): void => {
    try {
      this.receive(this.#channel.take()); // as in one thread, a loss comes before any timer
      if (!this.isClosed) this.#timers.advance(this.runtime.elapsedUs());
    } finally {
      this.#setWakeUp();
    }
  };

  /** Beats, and aborts the signals in time even if the node's thread has stalled. */
  #pulse(): void {
    this.beat();
    let waitUs = this.#periodUs;
    if (this.#leases.size > 0) {
      // Later than the node would, so that it usually reports the loss itself.
      const stopUs = this.#memory.earliestEndUs - this.settings.election.stopBeforeUs / 2;
      const leftUs = stopUs - this.runtime.now().leaderUs;
      if (leftUs > 0) waitUs = Math.min(waitUs, leftUs);
      else {
        for (const name of this.#leases.keys()) this.isHeld(name);
        waitUs = Math.min(waitUs, this.settings.election.stopBeforeUs / 2);
      }
    }
    this.setTimer(ms(waitUs), () => this.#pulse());
  }

  // ── leases ──

  isHeld(name: string): boolean {
    return this.#heldMs(name) > 0;
  }

  remainingMs(name: string): number {
    const leftMs = this.#leases.has(name) ? this.#heldMs(name) : this.#drainLeftMs(name);
    if (this.#atWork.has(name) || this.#idleUs === Infinity) return leftMs;
    // If the loop does not turn again, the node releases an idle lease without waiting for its end.
    const releaseUs = this.#memory.beatUs + this.#periodUs + this.#idleUs;
    return Math.min(leftMs, ms(releaseUs - this.runtime.elapsedUs()));
  }

  termOf(name: string): number {
    return this.#drainLeftMs(name) > 0 ? this.#tenures.get(name)!.term : 0;
  }

  #drainLeftMs(name: string): number {
    const slot = this.#tenures.get(name)?.slot;
    if (slot === undefined) return -Infinity;
    return ms(this.#memory.readDrain(slot) - this.runtime.now().leaderUs);
  }

  #endTenure(name: string, term: number): void {
    if (this.#tenures.get(name)?.term === term) this.#tenures.delete(name);
  }

  setBlockRule(name: string, term: number, rule: BlockRule): void {
    if (rule !== 'idle') this.#atWork.set(name, term);
    else if (this.#atWork.get(name) === term) this.#atWork.delete(name);
    this.calls.setBlockRule(name, term, rule);
    if (rule !== 'idle') this.beat();
  }

  #heldMs(name: string): number {
    const lease = this.#leases.get(name);
    if (lease === undefined) return -Infinity;
    const { stopBeforeUs } = this.settings.election;
    const reading = readLease(this.#memory, lease.slot, this.runtime, stopBeforeUs);
    if (typeof reading === 'number') return reading;
    this.catchUp();
    // If the node has not reported it yet: a lease that was seen as lost must stay lost.
    if (this.#leases.get(name) === lease) this.#giveUp(name, lease.term, reading.reason, null);
    return -Infinity;
  }

  /** As in one thread, the signal has aborted and `lost` was emitted when this returns. */
  resign(name: string, term: number, reason: LostReason, to: string | null, isKept = false): void {
    // The loss of an unwanted lease is left to the node's message, which follows `elected`.
    if (this.#isElecting) this.#leases.delete(name);
    else this.catchUp();
    if (this.#leases.get(name)?.term === term) this.#giveUp(name, term, reason, to, isKept);
    else this.calls.resign(name, term, reason, to, isKept);
  }

  #giveUp(name: string, term: number, reason: LostReason, to: string | null, isKept = false): void {
    const endUs = this.#memory.read(this.#leases.get(name)!.slot);
    this.calls.resign(name, term, reason, to, isKept);
    this.#reported.add(`${name}@${term}`);
    this.#report(name, term, reason, typeof endUs === 'number' ? endUs : null);
  }

  /**
   * The event is made here and not by the node, because it says how late the application has
   * learned of the loss.
   *
   * @param endUs Null if the node has taken the end away, and its message has not arrived.
   */
  #report(name: string, term: number, reason: LostReason, endUs: number | null): void {
    this.#leases.delete(name);
    const { leaderUs } = this.runtime.now();
    const leaseEndUs = endUs ?? leaderUs;
    const wasIdle = reason === 'blocked' && this.#idleUs < Infinity && !this.#atWork.has(name);
    const overrunMs = wasIdle ? 0 : this.#overruns.record(leaseEndUs, leaderUs);
    this.#onNotification?.({ type: 'lost', name, term, loss: { reason, overrunMs } });
    const change = { type: 'lost', name, term, reason, leaseEndUs } as const;
    this.events.emit('lost', lostEvent(change, leaderUs, overrunMs));
  }

  #onElected(name: string, term: number, slot: Slot): void {
    const { stopBeforeUs } = this.settings.election;
    const reading = readLease(this.#memory, slot, this.runtime, stopBeforeUs);
    if (typeof reading !== 'number') {
      // It ran out while the application was blocked. The campaign goes on when it has ended.
      this.calls.resign(name, term, reading.reason, null);
      return this.jobEnded(name, term);
    }
    const held = { term, slot };
    this.#leases.set(name, held);
    this.#tenures.set(name, held);
    this.#isElecting = true;
    this.#onNotification?.({ type: 'elected', name, term });
    this.#isElecting = false;
  }

  #onLost(name: string, term: number, reason: LostReason, endUs: number): void {
    if (!this.#reported.delete(`${name}@${term}`)) this.#report(name, term, reason, endUs);
  }

  // ── messages ──

  /** Call this from the event loop, with the messages that it has brought. */
  receive(messages: readonly ThreadMessage[]): void {
    this.beat();
    this.#deliverAll(messages);
  }

  catchUp(): void {
    this.#deliverAll(this.#channel.take());
  }

  #deliverAll(messages: readonly ThreadMessage[]): void {
    for (const message of messages) this.#messages.push(() => this.#deliver(message));
    try {
      this.#messages.dispatchAll();
    } finally {
      this.#memory.delivered = this.#delivered;
    }
  }

  #deliver(message: ThreadMessage): void {
    this.#delivered += 1;
    if (this.#hasEnded) return;
    switch (message[0]) {
      case 'elected':
        return this.#onElected(message[1], message[2], message[3]);
      case 'lost':
        return this.#onLost(message[1], message[2], message[3], message[4]);
      case 'notification':
        return this.#tell(message[1]);
      case 'members':
        return this.#mirror.onMembers(message[1], message[2]);
      case 'cluster':
        return void (this.#mirror.cluster = message[1]);
      case 'name':
        return this.#mirror.onName(message[1], message[2]);
      case 'released':
        return this.#onReleased(message[1]);
      case 'halted':
        return this.#halt(message[1]);
      case 'settled':
        return this.#remote.settle(message[1], message[2]);
      case 'event':
        return this.#emit(message[1], message[2] as NodeEvents[keyof NodeEvents]);
      case 'log': {
        const [, level, facts, text, err] = message;
        return this.logger[level](
          err === undefined ? facts : { ...facts, err: unpackError(err) },
          text,
        );
      }
    }
  }

  #onReleased(name: string): void {
    const left = this.#releasing.get(name)! - 1;
    if (left === 0) this.#releasing.delete(name);
    else this.#releasing.set(name, left);
  }

  #tell(notification: NodeNotification): void {
    if (notification.type === 'ended') {
      const { name, term } = notification;
      this.#endTenure(name, term);
      if (this.#atWork.get(name) === term) this.#atWork.delete(name);
    }
    // The next candidacy would take the news of a released one for its own.
    if (notification.type === 'partition' && this.#releasing.has(notification.change.claim!.name))
      return;
    this.#onNotification?.(notification);
  }

  #emit(event: keyof NodeEvents, payload: NodeEvents[keyof NodeEvents]): void {
    if (event === 'closed') return this.#end(payload as NodeEvents['closed']);
    if ('member' in payload) freezeMember(payload.member);
    if (event === 'leader') this.#mirror.leaderEvent = payload as NodeEvents['leader'];
    this.events.emit<keyof NodeEvents>(event, payload);
    this.#mirror.leaderEvent = null;
  }

  // ── the end ──

  beginClosing(): void {
    this.#healthOrders += 1;
    this.calls.beginClosing();
    this.closing.abort();
  }

  /** Call this when the node's thread has ended. Unless the node had closed, it closes now. */
  fail(reason: string, cause?: unknown): void {
    this.catchUp();
    if (!this.#hasEnded && cause !== undefined) this.logger.error({ err: cause }, reason);
    this.#end({ reason });
  }

  #halt(last?: Inspection): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#leases.clear();
    this.#tenures.clear();
    this.#remote.stop(closedCalls(this.self(), last));
    this.#mirror.end();
    this.#setWakeUp();
    this.closing.abort();
    this.#onNotification?.({ type: 'halted' });
  }

  #end(closed: NodeEvents['closed']): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#halt();
    this.#channel.close();
    this.#remote.end();
    this.events.emit('closed', closed);
  }
}
