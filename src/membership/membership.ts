import type { Address } from '../common/address.ts';
import { assert } from '../common/assert.ts';
import type { Random } from '../common/random.ts';
import type { Member, Tags } from '../common/member.ts';
import { Admission } from './lifecycle/admission.ts';
import { type MemberUpdate, isActive } from './state/member-update.ts';
import type { MembershipConfig } from './config.ts';
import { Context, type SeedOrigin, type SelfIdentity } from './context.ts';
import { FailureDetector } from './detection/failure-detector.ts';
import { explain } from './explain.ts';
import { Reconnect } from './lifecycle/reconnect.ts';
import { FirstVoters } from './lifecycle/first-voters.ts';
import { Gossip } from './dissemination/gossip.ts';
import type { MembershipHost, SelfState } from './host.ts';
import { IncarnationLimit } from './state/incarnation-limit.ts';
import { Join } from './lifecycle/join.ts';
import { Lateness } from './health/lateness.ts';
import { Leave } from './lifecycle/leave.ts';
import {
  INCARNATION_END,
  PACKET_BUDGET_MIN,
  STRANGERS_PER_SECOND,
  TAGS_MAX_BYTES,
} from './limits.ts';
import { Merge } from './state/merge.ts';
import { Kind } from './wire/messages.ts';
import type { Ack, Leave as LeaveMessage, MembershipMessage, Nack, Ping } from './wire/messages.ts';
import { ObservedAddress } from './addressing/observed-address.ts';
import { answerTo, sourceOf } from './detection/ping-answer.ts';
import { Prober } from './detection/probe.ts';
import { RateLimit } from '../common/rate-limit.ts';
import { Refuter } from './state/refute.ts';
import { Relays } from './detection/ping-req.ts';
import { SelfMonitor } from './health/self-state.ts';
import { SyncServer } from './dissemination/sync-server.ts';
import { Senders } from './addressing/senders.ts';
import { type Sender, Strangers } from './addressing/strangers.ts';
import { SyncClient } from './dissemination/sync-client.ts';
import { AddressTokens } from './addressing/address-token.ts';
import { packetBytes } from './wire/codec.ts';
import { tagsBytes } from './wire/member-update-type.ts';

/**
 * Knows the members of the cluster and finds out which of them run: SWIM with Lifeguard.
 *
 * All input comes through the methods, and all output goes to the host's `send`, `probe` and
 * `notify`. Time and random numbers are arguments. `members` contains this node from the start,
 * without an event.
 *
 * This file passes each input to the part that handles it:
 * - finding failures: `failure-detector`, `probe-order`, `probe`, `ping-req`, `suspicion`,
 *   `reconnect`
 * - what is known: `member-update`, `merge`, `member-table`, `refute`
 * - spreading news: `gossip`, `gossip-queue`, `sync-client`, `sync-server`
 * - coming and going: `strangers`, `senders`, `join`, `admission`, `first-voters`, `leave`
 *
 * @see SWIM (Das, Gupta, Motivala 2002); Lifeguard (Dadgar, Phillips, Currey 2018).
 * `docs/membership.md` lists the rules that comments cite.
 */
export class Membership {
  readonly #ctx: Context;
  readonly #merge: Merge;
  readonly #prober: Prober;
  readonly #relays: Relays;
  readonly #detector: FailureDetector;
  readonly #reconnect: Reconnect;
  readonly #gossip: Gossip;
  readonly #refuter: Refuter;
  readonly #sync: SyncClient;
  readonly #admission: Admission;
  readonly #syncServer: SyncServer;
  readonly #join: Join;
  readonly #firstVoters: FirstVoters;
  readonly #leave: Leave;
  readonly #self: SelfMonitor;
  readonly #incarnations: IncarnationLimit;
  readonly #observed: ObservedAddress;
  readonly #strangers: Strangers;
  readonly #senders: Senders;
  readonly #fromStrangers = new RateLimit(STRANGERS_PER_SECOND);
  readonly #lateness: Lateness;
  #stoppedUs = 0;

  /** @param nowUs Monotonic microseconds, as in every call below. */
  constructor(
    config: MembershipConfig,
    self: SelfIdentity,
    random: Random,
    host: MembershipHost,
    nowUs: number,
  ) {
    assert(config.packetBudget >= PACKET_BUDGET_MIN, 'BUG: a packet must hold the longest update');
    assert(self.incarnation < INCARNATION_END, 'BUG: incarnation of more than 48 bits');
    assert(tagsBytes(self.tags) <= TAGS_MAX_BYTES, 'BUG: tags above their limit');
    const ctx = new Context(config, self, random, host, nowUs);
    const tokens = new AddressTokens(random.u32(), random.u32());
    this.#ctx = ctx;
    this.#firstVoters = new FirstVoters(ctx, self.firstVoters ?? '');
    this.#merge = new Merge(ctx, {
      onOwnName: (update, source) => this.#refuter.receive(update, source),
      onActive: (peer) => {
        ctx.hasHadMembers = true;
        this.#detector.add(peer.update.name);
      },
      onSuspected: (peer) => this.#detector.confirm(peer),
      onContradicted: (peer, update, source) => this.#detector.contradicted(peer, update, source),
      onReturned: (peer) => this.#sync.startWith(peer, peer.address, 'introduce'),
    });
    this.#lateness = new Lateness(ctx, this.#merge);
    this.#prober = new Prober(ctx);
    this.#relays = new Relays(ctx);
    this.#detector = new FailureDetector(ctx, this.#prober, this.#merge);
    this.#refuter = new Refuter(ctx, this.#merge, this.#prober, () => this.#stop('silenced'));
    this.#gossip = new Gossip(ctx);
    this.#sync = new SyncClient(ctx, this.#merge, tokens, this.#firstVoters, {
      onAdmitted: (pull, by) => this.#join.onAdmitted(pull, by),
      onRefused: (pull, reply) =>
        this.#onRefused(pull.address, reply.from, reply.rival, reply.members),
      onOtherVoters: (pull, theirs, leaves) =>
        this.#onOtherVoters(pull.address, pull.peer!, theirs, leaves),
      onEnd: (pull, end) => this.#join.onEnd(pull, end === 'done' || end === 'equal'),
    });
    this.#admission = new Admission(ctx, this.#merge, this.#prober);
    this.#syncServer = new SyncServer(ctx, tokens, this.#admission, this.#sync, this.#firstVoters);
    this.#reconnect = new Reconnect(ctx, this.#prober, (peer) =>
      this.#sync.startWith(peer, peer.address, 'introduce'),
    );
    this.#join = new Join(ctx, this.#sync, (by) => this.#onAccepted(by));
    this.#leave = new Leave(ctx, () => this.#stop('left'));
    this.#self = new SelfMonitor(ctx, this.#join);
    this.#incarnations = new IncarnationLimit(ctx);
    this.#strangers = new Strangers(ctx, this.#prober, this.#sync, tokens);
    this.#senders = new Senders(ctx, this.#sync, this.#firstVoters);
    this.#observed = new ObservedAddress(ctx, (address) => this.#changeAddress(address));
  }

  /**
   * All known members by name, including this node and those that have failed or left. The map
   * changes; the members in it are frozen.
   */
  get members(): ReadonlyMap<string, Member> {
    return this.#ctx.table.members;
  }

  get self(): Member {
    return this.#ctx.table.self.member;
  }

  /** Call this when the election has learned who votes: this node now belongs to that cluster. */
  keepFounding(): void {
    this.#firstVoters.keep();
  }

  /**
   * The voters that the cluster was created with, as text; '' if this node does not know them yet.
   */
  get founding(): string {
    return this.#firstVoters.voters;
  }

  get selfState(): SelfState {
    return this.#self.state;
  }

  /** This node's local health: 0 (healthy) … 8. */
  get health(): number {
    return this.#ctx.health.score;
  }

  /** 32 bits that are equal on nodes that know the same running members. */
  get digest(): number {
    return this.#ctx.table.digest;
  }

  get counters(): Readonly<Record<string, number>> {
    return this.#ctx.counters;
  }

  /** When to call `advance`, in monotonic microseconds. Infinity if nothing is due. */
  get nextDeadlineUs(): number {
    return this.#lateness.deadlineUs;
  }

  /** What is known about a member or this node, in sentences. */
  explain(name: string, nowUs: number): readonly string[] {
    this.#ctx.nowUs = nowUs;
    return explain(this.#ctx, this.#self, name);
  }

  /**
   * Looks for the cluster at these addresses. Notifies `accepted` when a member admits this node.
   * If no seed answers for a moment, it notifies `accepted` with `by` null, and goes on searching.
   * Can be called again with other seeds, and after `leave`.
   *
   * @param unresolved Seeds whose names have no address yet.
   */
  join(
    seeds: readonly Address[],
    nowUs: number,
    unresolved: readonly string[] = [],
    originOf: (address: Address) => SeedOrigin = () => 'given',
  ): void {
    const ctx = this.#begin(nowUs);
    if (ctx.lifecycle === 'silenced') return;
    if (ctx.lifecycle === 'leaving') this.#stop('left');
    if (ctx.lifecycle === 'left') {
      ctx.lifecycle = 'joining';
      this.#firstVoters.reset();
      this.#merge.shiftSuspicions(nowUs - this.#stoppedUs); // meanwhile it heard no refutations
      this.#merge.becomeSelf(
        { ...ctx.own, state: 'alive', incarnation: ctx.own.incarnation + 1 },
        'joins again',
      );
    }
    ctx.originOf = originOf;
    this.#join.begin(seeds, unresolved);
    this.#finish();
  }

  /** Leaves in good order, and tells the other members. `selfState` is `left` when that is done. */
  leave(nowUs: number): void {
    const ctx = this.#begin(nowUs);
    if (ctx.lifecycle === 'joined') {
      ctx.lifecycle = 'leaving';
      this.#stopAll();
      this.#self.judge();
      this.#merge.becomeSelf(
        { ...ctx.own, state: 'left', incarnation: ctx.own.incarnation + 1 },
        'leaves',
      );
      ctx.spread(ctx.own, null);
      this.#leave.begin();
    } else if (ctx.lifecycle === 'joining') this.#stop('left');
    this.#finish();
  }

  /** Publishes other tags. They must not exceed 512 bytes encoded. */
  setTags(tags: Tags, nowUs: number): void {
    const ctx = this.#begin(nowUs);
    assert(tagsBytes(tags) <= TAGS_MAX_BYTES, 'BUG: tags above their limit');
    this.#merge.becomeSelf(
      { ...ctx.own, tags: Object.freeze({ ...tags }), incarnation: ctx.own.incarnation + 1 },
      'tags changed',
    );
    if (ctx.lifecycle === 'joined') ctx.spread(ctx.own, null);
    this.#finish();
  }

  /** Publishes another address for this node. */
  advertise(address: Address, nowUs: number): void {
    const ctx = this.#begin(nowUs);
    const isRunning = ctx.lifecycle === 'joining' || ctx.lifecycle === 'joined';
    if (isRunning && address !== ctx.own.address) this.#changeAddress(address);
    this.#finish();
  }

  /** Number of other members that run. */
  get others(): number {
    return this.#ctx.table.activeCount - 1;
  }

  /**
   * Median of the last round trips to a running member, in microseconds; null if there are none.
   */
  roundTripUs(name: string): number | null {
    const peer = this.#ctx.table.get(name);
    return peer === undefined || peer.update.state !== 'alive' ? null : peer.trips.quantileUs(0.5);
  }

  /**
   * Takes one decoded, fully validated message. It runs no timers: `advance` does that after all
   * messages that have arrived were read.
   */
  receive(from: Address, received: MembershipMessage, nowUs: number): void {
    const ctx = this.#begin(nowUs);
    if (received.from === ctx.name && received.boot === ctx.boot) {
      if (received.kind === Kind.syncRequest) this.#join.onOwnRequest(received.seq);
      return this.#finish();
    }
    const isKnown =
      this.#strangers.isKnown(from, received) || this.#strangers.isAnswer(from, received);
    if (!isKnown && !this.#fromStrangers.allow(nowUs)) {
      ctx.countLimit('strangers', STRANGERS_PER_SECOND);
      return;
    }
    // The member that admits this node knows better than a newcomer how high incarnations are.
    const isTrusted =
      received.kind === Kind.syncReply && this.#sync.bySeq(received.seq)?.reason === 'join';
    const message = this.#incarnations.filter(received, isTrusted);
    if (message !== null && isKnown) {
      this.#read(from, message);
      for (const read of this.#strangers.release(from, message)) read();
    } else if (message !== null) this.#receiveFromStranger(from, message);
    this.#finish();
  }

  /**
   * Takes a message that is not the membership's, such as one of an election.
   *
   * @param bytes Returns the size of its datagram.
   * @param read Reads the message. It is called at once, or, if the sender is a stranger, when the
   * sender has answered a ping (member.J2).
   */
  receiveOther(
    from: Address,
    sender: Sender,
    bytes: () => number,
    read: () => void,
    nowUs: number,
  ): void {
    const peer = this.#ctx.table.get(sender.from);
    if (peer?.source === from && peer.update.boot === sender.boot && isActive(peer.update.state))
      return read(); // the usual case
    const ctx = this.#begin(nowUs);
    if (sender.from === ctx.name || !this.#isMember) return read();
    const readAll = (): void => {
      this.#senders.recordSource(from, sender.from, sender.boot, null);
      read();
    };
    // Gossip may have reported this member, and no message of its own has come yet. This node pings
    // its members anyway, so nobody gains anything by forging this one's address.
    const isMember =
      peer?.address === from && peer.update.boot === sender.boot && isActive(peer.update.state);
    if (this.#strangers.isKnown(from, sender)) readAll();
    else if (this.#fromStrangers.allow(nowUs))
      this.#strangers.ask(from, sender, isMember ? Infinity : bytes(), readAll);
    else return ctx.countLimit('strangers', STRANGERS_PER_SECOND);
    this.#finish();
  }

  /**
   * Called when the operating system did not send a datagram. The cause is most likely at this
   * node.
   */
  sendFailed(
    to: Address,
    failure: 'unreachable' | 'refused' | 'too-large' | 'other',
    nowUs: number,
  ): void {
    const ctx = this.#begin(nowUs);
    ctx.count(`send-failed.${failure}`);
    if (failure === 'unreachable') {
      ctx.onUnreachable(to);
      if (this.#prober.onSendFailure(to)) ctx.health.worse(1);
    }
    if (failure === 'refused') {
      this.#relays.onRefused(to);
      this.#prober.onRefused(to);
    }
    this.#finish();
  }

  /** Does what is due. Additional calls are harmless. */
  advance(nowUs: number): void {
    const ctx = this.#begin(nowUs);
    if (ctx.lifecycle === 'left' || ctx.lifecycle === 'silenced') return;
    this.#lateness.check();
    this.#relays.advance();
    this.#prober.advance();
    this.#merge.advance();
    if (ctx.lifecycle === 'joined') {
      this.#detector.advance();
      this.#reconnect.advance();
    }
    this.#sync.advance();
    this.#join.advance();
    this.#leave.advance();
    this.#finish();
  }

  #changeAddress(address: Address): void {
    const ctx = this.#ctx;
    // What the members said was about the former address.
    for (const peer of ctx.table.active) peer.reachesUsAt = undefined;
    this.#merge.becomeSelf(
      { ...ctx.own, address, incarnation: ctx.own.incarnation + 1 },
      `is now reached at ${address}`,
    );
    if (ctx.lifecycle === 'joined') ctx.spread(ctx.own, null);
  }

  #begin(nowUs: number): Context {
    this.#ctx.nowUs = nowUs;
    return this.#ctx;
  }

  #finish(): void {
    this.#gossip.run();
    this.#reconnect.schedule();
    this.#self.judge();
    // Nothing is due any more.
    if (this.#ctx.lifecycle === 'left' || this.#ctx.lifecycle === 'silenced')
      return this.#lateness.expect(Infinity);
    // Written out instead of a loop over the parts, because this runs after every call.
    this.#lateness.expect(
      Math.min(
        this.#relays.nextDeadlineUs,
        this.#prober.nextDeadlineUs,
        this.#merge.nextDeadlineUs,
        this.#detector.nextDeadlineUs,
        this.#reconnect.nextDeadlineUs,
        this.#gossip.nextDeadlineUs,
        this.#sync.nextDeadlineUs,
        this.#join.nextDeadlineUs,
        this.#leave.nextDeadlineUs,
      ),
    );
  }

  #read(from: Address, message: MembershipMessage, isAnswered = false): void {
    this.#receiveUpdates(from, message);
    if (!isAnswered) this.#dispatch(from, message);
    this.#senders.readHeader(from, message);
  }

  /**
   * The sender's address may be forged. So it gets at most as many bytes as it sent, and this node
   * reads its message only when it has answered a ping (member.J2).
   */
  #receiveFromStranger(from: Address, message: MembershipMessage): void {
    let bytes = packetBytes(message);
    switch (message.kind) {
      case Kind.ack:
        this.#strangers.forget(from); // otherwise a sender could try all sequence numbers
        return this.#onAck(from, message);
      case Kind.nack:
        return this.#onNack(message, from);
      case Kind.syncRequest:
      case Kind.syncReply:
        return this.#dispatch(from, message);
      case Kind.ping: {
        const reply = answerTo(this.#ctx, message, null);
        if (packetBytes(reply) > bytes) return;
        this.#ctx.send(from, reply);
        bytes -= packetBytes(reply);
      }
    }
    if (this.#ctx.lifecycle !== 'joined') return;
    this.#strangers.ask(from, message, bytes, () =>
      this.#read(from, message, message.kind === Kind.ping),
    );
  }

  get #isMember(): boolean {
    const { lifecycle } = this.#ctx;
    return lifecycle === 'joined' || lifecycle === 'leaving';
  }

  /** A node takes no news before it has joined and after it has left. */
  #receiveUpdates(from: Address, message: MembershipMessage): void {
    if (!('updates' in message) || !this.#isMember) return;
    if (this.#senders.mayBeForeign(message)) return this.#ctx.count('news.foreign');
    for (const update of message.updates)
      this.#merge.receive(update, {
        channel: 'gossip',
        from: message.from,
        address: from,
        allKnow: false,
      });
  }

  #dispatch(from: Address, message: MembershipMessage): void {
    const { lifecycle } = this.#ctx;
    switch (message.kind) {
      case Kind.ping:
        return this.#onPing(from, message);
      case Kind.ack:
        return this.#onAck(from, message);
      case Kind.nack:
        return this.#onNack(message, from);
      case Kind.pingReq:
        return this.#isMember ? this.#relays.onPingReq(message, from) : undefined;
      case Kind.gossip:
        return;
      case Kind.syncRequest:
        return lifecycle === 'joining' || lifecycle === 'joined'
          ? this.#syncServer.onRequest(message, from)
          : undefined;
      case Kind.syncReply:
        return lifecycle === 'joining' || lifecycle === 'joined'
          ? this.#sync.onReply(message)
          : undefined;
      case Kind.leave:
        return this.#onLeave(from, message);
    }
  }

  #onPing(from: Address, ping: Ping): void {
    const ctx = this.#ctx;
    const answer = answerTo(ctx, ping, sourceOf(ctx, ping));
    // Like all news, this goes only to where a member is known to be: the port can be forged.
    const tellsVersion =
      ping.asksVersion && ctx.lifecycle === 'joined' && ctx.table.get(ping.from)?.address === from;
    ctx.sendWithNews(from, ping.from, tellsVersion ? { ...answer, updates: [ctx.own] } : answer);
  }

  #onAck(from: Address, ack: Ack): void {
    const peer = this.#ctx.table.get(ack.from);
    if (this.#prober.onAck(ack)) {
      if (peer !== undefined && ack.answered === null && peer.update.boot === ack.boot)
        this.#observed.record(peer, ack.reachedAt);
    } else if (
      !this.#relays.onAck(ack) &&
      !this.#leave.onAck(ack.seq, ack.from) &&
      !this.#strangers.hasAsked(from, ack.seq)
    )
      this.#ctx.count('ack.unmatched');
  }

  #onNack(nack: Nack, from: Address): void {
    if (!this.#prober.onNack(nack, from) && !this.#relays.onNack(nack, from))
      this.#ctx.count('nack.unmatched');
  }

  /** Only the leaving member itself can say that it leaves. */
  #onLeave(from: Address, message: LeaveMessage): void {
    const ctx = this.#ctx;
    const { self: update } = message;
    if (update.state !== 'left' || update.name !== message.from || update.boot !== message.boot)
      return ctx.count('leave.foreign');
    if (!this.#isMember) return;
    this.#merge.receive(update, {
      channel: 'gossip',
      from: message.from,
      address: from,
      allKnow: false,
    });
    ctx.sendWithNews(from, message.from, {
      kind: Kind.ack,
      ...ctx.header(message.seq),
      answered: null,
      reachedAt: null,
      updates: [],
    });
  }

  #onAccepted(by: string | null): void {
    const ctx = this.#ctx;
    ctx.lifecycle = 'joined';
    this.#firstVoters.joined();
    ctx.onHeard();
    this.#detector.begin();
    this.#sync.begin();
    ctx.host.notify({ type: 'accepted', by });
    ctx.spread(ctx.own, null);
  }

  /**
   * Called when another running process has this node's name. A node that has never had another
   * member gives up the name. Between members of two clusters, the higher update decides.
   */
  #onRefused(
    from: Address,
    by: string,
    rival: Address | null,
    updates: readonly MemberUpdate[],
  ): void {
    const ctx = this.#ctx;
    if (ctx.lifecycle === 'joining') {
      ctx.host.notify({ type: 'refused', by, rival: rival ?? from });
      return this.#stop('silenced');
    }
    if (!ctx.hasHadMembers)
      return this.#refuter.giveUp(
        rival ?? from,
        updates.find(({ name }) => name === ctx.name)?.boot ?? 0,
      );
    for (const update of updates) {
      if (update.name !== ctx.name) continue;
      this.#refuter.receive(update, { channel: 'gossip', from: by, address: from, allKnow: false });
      // If this node's update is higher, the other instance must know it.
      ctx.sendUpdates(update.address, [ctx.own]);
    }
  }

  /**
   * Called when the other cluster was created with other voters (member.J3). If this node has to
   * leave after it had joined, its host closes it, so that the other members hear of it.
   */
  #onOtherVoters(address: Address, by: string, theirs: string, leaves: boolean): void {
    const { host, lifecycle } = this.#ctx;
    host.notify({
      type: 'other-voters',
      by,
      address,
      ours: this.#firstVoters.voters,
      theirs,
      leaves,
    });
    if (leaves && lifecycle === 'joining') this.#stop('silenced');
  }

  /** A `silenced` node only answers pings, with a nack. */
  #stop(lifecycle: 'left' | 'silenced'): void {
    this.#ctx.lifecycle = lifecycle;
    this.#stopAll();
    this.#leave.stop();
    this.#ctx.queue.clear();
    this.#stoppedUs = this.#ctx.nowUs;
  }

  /** Ends all probes, syncs and timers. */
  #stopAll(): void {
    this.#prober.clear();
    this.#refuter.clear();
    this.#admission.clear();
    this.#relays.clear();
    this.#strangers.clear();
    this.#detector.stop();
    this.#sync.stop();
    this.#join.stop();
  }
}
