import type { Address } from '../common/address.ts';
import { ClockRates } from './clock-rates.ts';
import type { Now } from '../common/clocks.ts';
import type { Member, MembershipView } from '../common/member.ts';
import type { Random } from '../common/random.ts';
import { type ElectionConfig, reliedOnUs, type ShutdownState } from './settings.ts';
import type { Configuration, VotersChange } from './reconfiguration/configuration.ts';
import { digestOf, isNewer, VOTERS } from './reconfiguration/configuration.ts';
import type { Candidacy } from './candidate/candidacy.ts';
import { Candidacies, type LeaderBelief, type VoterSessions } from './candidate/candidacies.ts';
import { Generations } from './voter/generations.ts';
import type { ElectionHost, ElectionWarning, LostReason } from './host.ts';
import { Urgency } from './session/link.ts';
import { Memory } from './voter/durable-state.ts';
import {
  type Body,
  ELECTION_KIND,
  type ElectionBody,
  type ElectionMessage,
  type Instance,
  type SavedRecord,
} from './messages.ts';
import { drawId } from './session/offers.ts';
import { Quorum } from './session/quorum.ts';
import { Recovery } from './voter/recovery.ts';
import { Session } from './session/session.ts';
import { VoterChanger } from './reconfiguration/voter-change.ts';
import { VoterSearch } from './reconfiguration/voter-search.ts';
import { Voter } from './voter/voter.ts';

/** A node with other settings goes on sending, so there is only one warning a minute. */
const WARN_AGAIN_US = 60_000_000;
/** The address of this node's own voter: messages to it never leave the process. */
const OWN: Address = '';

/**
 * One node's part in all elections: its sessions with the voters, the names that it leads or wants
 * to lead, and its own voter if it has one. docs/protocol.md has the rules.
 *
 * Pure and synchronous. `receive` only takes messages in, and `advance` sends everything. So one
 * answer serves all datagrams that were waiting (link.K7).
 */
export class Election {
  readonly change: VoterChanger;
  readonly counters = { received: 0, otherConfiguration: 0, sessionsEnded: 0 };
  readonly #candidacies: Candidacies;
  readonly #config: ElectionConfig;
  readonly #self: Instance;
  readonly #host: ElectionHost;
  readonly #random: Random;
  readonly #memory: Memory;
  readonly #generations: Generations;
  readonly #voter: Voter;
  readonly #recovery: Recovery;
  readonly #rates: ClockRates;
  readonly search: VoterSearch;
  readonly quorum: Quorum;
  readonly #sessions = new Map<string, Session>();
  readonly #ownMail: ElectionMessage[] = [];
  #members: ReadonlyMap<string, Member> = new Map();
  #digest = 0;
  /** A majority of the voters uses this configuration, as far as this node knows. */
  isSettled = true;
  #wasServing = false;
  #isOpen = false;
  #isRetired = false;
  /** When the last warning about a node with other settings came. */
  #mismatchUs = -Infinity;
  /** The time of the present step. */
  #now: Now;
  /** When to call `advance`, on the monotonic clock; −Infinity: at once. */
  nextDeadlineUs = Infinity;

  constructor(
    config: ElectionConfig,
    self: Instance,
    random: Random,
    host: ElectionHost,
    now: Now,
  ) {
    this.#config = config;
    this.#self = self;
    this.#host = host;
    this.#random = random;
    this.#now = now;
    const { leaseUs, renewUs } = config;
    const ask = (voter: string, message: ElectionBody): void => this.#sendTo(voter, message);
    this.#memory = new Memory(config, host, () => this.#now);
    this.#generations = new Generations({
      self: self.name,
      leaseUs,
      renewUs,
      random,
      voters: () => this.configuration.voters,
      send: ask,
      remember: (generation) => this.#memory.setGeneration(generation),
    });
    this.#voter = new Voter({
      config,
      random,
      memory: this.#memory,
      generations: this.#generations,
      send: this.#send,
      isGone: ({ name, boot }) => this.#isGone(name, boot),
    });
    const { isAdopted, highest } = this.#memory.state;
    this.#recovery = new Recovery(
      {
        self: self.name,
        leaseUs,
        renewUs,
        voter: this.#voter,
        generations: this.#generations,
        random,
        ask,
        onForgotten: () => host.notify({ type: 'terms-from-clock' }),
        remember: () => this.#memory.adopt(this.#voter.highest, this.#voter.records, leaseUs),
      },
      isAdopted || highest > 0,
    );
    this.#rates = new ClockRates(config.driftPpm, (peer, ppm) =>
      this.#warn('clock-rate', { peer, ppm, allowed: config.driftPpm }),
    );
    const sendVoters = (to: Address): void => this.#sendVoters(to);
    this.search = new VoterSearch({ self: self.name, renewUs, random, sendVoters });
    this.quorum = new Quorum({
      renewUs,
      voters: () => this.configuration.voters,
      sessionWith: (voter) => this.#sessions.get(voter),
      notify: (change) => host.notify(change),
    });
    this.#candidacies = new Candidacies(config, self.name, this.#voterSessions(), (change) => {
      if (change.name !== VOTERS) host.notify(change);
      else if (change.type === 'lost') this.#candidacies.jobEnded(VOTERS, change.term);
      else if (change.type === 'ended' && this.change.requested !== null)
        this.#candidacies.campaign(VOTERS, 0, '');
    });
    this.change = new VoterChanger({
      config,
      configuration: () => this.configuration,
      term: () => this.#candidacies.termOf(VOTERS),
      agreeing: () => this.#agreeing,
      hello: (name) => ask(name, { type: 'hello', nonce: drawId(random), former: 0 }),
      campaign: () => {
        if (this.#candidacies.termOf(VOTERS) === 0) this.#candidacies.campaign(VOTERS, 0, '');
      },
      resign: () => {
        this.#candidacies.withdraw(VOTERS);
        this.#candidacies.resign(VOTERS, 'released', this.#now);
      },
      install: (configuration, at) => this.#install(configuration, at),
    });
    this.#reconfigure();
  }

  // ── start and end ──

  /** Call this when the cluster has accepted this node, or this node is its first member. */
  participate(now: Now): void {
    if (this.#isOpen) return;
    this.#isOpen = true;
    this.quorum.begin(now);
    this.#learn(this.#memory.state.starts);
    const { shutdown, persistent, leaseUs, previousLeaseUs } = this.#config;
    const waitUs = Math.max(leaseUs, previousLeaseUs, persistent?.leaseUs ?? 0);
    const generation = Math.max(persistent?.generation ?? 0, shutdown?.generation ?? 0);
    // The shutdown state is useless if another process has voted since, or if leases were longer.
    const isPlanned = shutdown?.generation === generation && waitUs === leaseUs;
    this.#generations.begin(generation, isPlanned, now);
    this.#recovery.begin(isPlanned ? 0 : waitUs, now);
    if (isPlanned) this.#voter.resume(shutdown.holds, waitUs, now);
    if (!this.#memory.state.isAdopted) this.#recovery.ask(this.configuration, now);
    this.advance(now);
  }

  /**
   * Ends this node's part.
   *
   * @param drainMs For how long the voters keep its names, because its last writes may still be
   * under way. Default: until its leases have run out, if work may still go on under one.
   * @returns What the next process of this voter needs to vote without a wait; null: it must wait.
   */
  leave(
    now: Now,
    drainMs = this.#candidacies.isAtWork ? this.#config.leaseUs / 1_000 : 0,
  ): ShutdownState | null {
    if (!this.#isOpen) return null;
    // When the next process says hello, voters free this node's names, so its work must have ended.
    const mayHandOn = this.#config.isDurable && drainMs === 0 && this.isServing(now);
    const holds = mayHandOn ? this.#voter.holds : null;
    for (const session of this.#sessions.values()) session.end(drainMs);
    this.#isOpen = false;
    this.nextDeadlineUs = Infinity;
    return holds && { boot: this.#self.boot, generation: this.#generations.own, holds };
  }

  /** Call this if another process has this name. Stops voting, and leaves after the last job. */
  retire(now: Now): void {
    this.#isRetired = true;
    this.#candidacies.setQuorum(false);
    for (const name of this.#candidacies.names) this.#candidacies.resign(name, 'shutdown', now);
    this.#wake();
  }

  /** Messages that free this node's names. Another process sends them if this one has died. */
  releaseMessages(
    drainMs: number,
  ): readonly { readonly to: Address; readonly message: ElectionMessage }[] {
    return [...this.#sessions].flatMap(([voter, session]) => {
      const to = this.#addressOf(voter);
      const bye = session.releaseMessage(drainMs);
      if (to === null || to === OWN || bye === null) return [];
      return [{ to, message: this.#signed(bye) }];
    });
  }

  onView({ members }: MembershipView): void {
    for (const [voter, session] of this.#sessions)
      if (members.get(voter)?.boot !== this.#members.get(voter)?.boot) session.helloNow();
    this.#members = members;
    this.#wake();
  }

  /**
   * Asks the voters to renew now.
   *
   * @returns A time on the leader's clock. A lease until then was renewed after this call.
   */
  confirm(now: Now): number {
    for (const session of this.#sessions.values()) session.sendNow();
    this.#wake();
    return now.leaderUs + reliedOnUs(this.#config);
  }

  receive(from: Address, message: ElectionMessage, now: Now): void {
    if (!this.#isOpen) return;
    this.counters.received += 1;
    if (message.from === this.#self.name) return; // with a wrong address, its own datagrams return
    this.#expire(now);
    this.#dispatch(from, message, now);
    this.#wake();
  }

  /** Runs what is due, and sends what the other nodes must get. */
  advance(now: Now): void {
    if (!this.#isOpen) return;
    this.#expire(now);
    if (this.#isRetired && !this.#candidacies.isAtWork) return void this.leave(now);
    let nextUs = Infinity;
    do {
      for (const message of this.#ownMail.splice(0)) this.#dispatch(OWN, message, now);
      this.#checkVoters(now);
      this.#candidacies.judge(now);
      nextUs = Math.min(this.change.advance(now), this.#advanceVoter(now));
      nextUs = Math.min(nextUs, this.search.advance(this.#members, !this.quorum.isHeld, now));
      for (const session of this.#sessions.values()) nextUs = Math.min(nextUs, session.flush(now));
    } while (this.#ownMail.length > 0);
    this.nextDeadlineUs = Math.min(
      nextUs,
      this.#candidacies.nextLeaseUs - now.leaderUs + now.elapsedUs,
      this.quorum.nextUs(now),
    );
  }

  // ── names; `Candidacies` describes each method ──

  campaign(name: string, priority: number, group: string): boolean {
    return this.#candidacies.campaign(name, priority, group);
  }

  withdraw(name: string): void {
    this.#candidacies.withdraw(name);
  }

  watch(name: string): boolean {
    return this.#candidacies.watch(name);
  }

  setPriority(name: string, priority: number): void {
    this.#candidacies.setPriority(name, priority);
  }

  setSuccessor(name: string, successor: string): void {
    this.#candidacies.setSuccessor(name, successor);
  }

  resign(name: string, reason: LostReason, now: Now): void {
    this.#candidacies.resign(name, reason, now);
  }

  letRunOut(name: string, reason: LostReason, now: Now): void {
    this.#candidacies.letRunOut(name, reason, now);
  }

  jobEnded(name: string, term: number): void {
    this.#candidacies.jobEnded(name, term);
  }

  requireHigherTerm(name: string, term: number, now: Now): void {
    this.#candidacies.requireHigherTerm(name, term, now);
  }

  load(name: string): SavedRecord {
    return this.#candidacies.load(name);
  }

  save(name: string, value: Uint8Array | null): SavedRecord {
    return this.#candidacies.save(name, value);
  }

  isSaved(name: string, version: number): boolean {
    return this.#candidacies.isSaved(name, version);
  }

  isHeld(name: string, leaderUs: number): boolean {
    return this.#candidacies.isHeld(name, leaderUs);
  }

  leaseEndUs(name: string): number {
    return this.#candidacies.leaseEndUs(name);
  }

  termOf(name: string): number {
    return this.#candidacies.termOf(name);
  }

  leaderOf(name: string): LeaderBelief {
    return this.#candidacies.leaderOf(name);
  }

  nextOf(name: string): { readonly name: string; readonly priority: number } | null {
    return this.#candidacies.nextOf(name);
  }

  candidacyOf(name: string): Readonly<Candidacy> | null {
    return this.#candidacies.of(name);
  }

  get names(): Iterable<string> {
    return this.#candidacies.names;
  }

  /** A number that changes whenever a voter has renewed this node's leases. */
  get renewals(): number {
    let sum = 0;
    for (const { supportsUntilUs } of this.#sessions.values()) sum += Math.max(0, supportsUntilUs);
    return sum;
  }

  get nextLeaseUs(): number {
    return this.#candidacies.nextLeaseUs;
  }

  // ── who votes ──

  get configuration(): Configuration {
    return this.#memory.state.configuration;
  }

  /** Changes the voters, one at a time. Each step is reported as `voters`. */
  changeVoters(change: VotersChange, now: Now): void {
    this.#expire(now);
    this.change.begin(change);
  }

  /** For disasters: replaces voters that are believed to be gone for good (config.F1). */
  forceVoters(voters: readonly string[], now: Now): boolean {
    const { cluster, epoch } = this.configuration;
    const next = (Math.floor(epoch / 0x1_0000) + 1) * 0x1_0000 + this.#random.below(0x1_0000);
    return this.#install({ cluster, epoch: next, term: 0, version: 0, voters, before: null }, now);
  }

  /** Whether this node's voter answers. */
  isServing(now: Now): boolean {
    return this.#mayVote && this.#recovery.isReady(now) && this.#generations.mayServe(now);
  }

  /** This node has a vote, but does not answer yet. */
  isStarting(now: Now): boolean {
    return this.#mayVote && !this.isServing(now);
  }

  /** How long this node's voter still waits after its start. Microseconds. */
  waitsUs(now: Now): number {
    if (!this.isStarting(now)) return 0;
    return Math.max(this.#recovery.waitsUs(now), this.#generations.serveUs - now.elapsedUs, 0);
  }

  get needed(): number {
    return this.quorum.needed;
  }

  get #mayVote(): boolean {
    if (!this.#isOpen || this.#isRetired) return false;
    const { voters, epoch, term, version } = this.configuration;
    const isFirst = epoch === 0 && term === 0 && version === 0;
    return voters.includes(this.#self.name) && (isFirst || this.#config.isDurable);
  }

  /** If this node became a voter now, it would serve at once. */
  #wouldServe(now: Now): boolean {
    const { isDurable } = this.#config;
    return isDurable && this.#recovery.isReady(now) && now.elapsedUs >= this.#generations.serveUs;
  }

  get #agreeing(): readonly string[] {
    return [...this.#sessions]
      .filter(([, { supportsUntilUs }]) => supportsUntilUs > this.#now.leaderUs)
      .map(([voter]) => voter);
  }

  #install(configuration: Configuration, now: Now): boolean {
    this.#candidacies.keepLeases();
    const { cluster, epoch } = this.configuration;
    if (configuration.epoch > epoch) this.change.abandon();
    if (!this.#memory.install(configuration)) {
      this.#candidacies.checkLeases(now); // sets when to check them next
      return false;
    }
    if (cluster === 0) this.#generations.begin(this.#generations.own, false, now);
    this.#reconfigure();
    this.#candidacies.forgetPromises();
    if (configuration.before === null) this.#recovery.begin(this.#config.leaseUs, now);
    this.#recovery.ask(configuration, now);
    this.isSettled = false;
    this.quorum.begin(now);
    this.#host.notify({ type: 'voters', configuration, settled: false });
    this.#wake();
    return true;
  }

  /** Keeps one session with each voter. */
  #reconfigure(): void {
    const { leaseUs, driftPpm } = this.#config;
    this.#digest = digestOf(this.configuration, leaseUs, driftPpm);
    for (const [voter, session] of this.#sessions) {
      session.reconfigure();
      if (this.configuration.voters.includes(voter)) continue;
      this.#sessions.delete(voter); // without a `bye`, so it keeps this node's names (config.L1)
      this.#candidacies.forget(voter);
    }
    for (const voter of this.configuration.voters) {
      if (this.#sessions.has(voter)) continue;
      const session = new Session({
        config: this.#config,
        random: this.#random,
        send: (message) => this.#sendTo(voter, message),
        stateOf: (name) => this.#candidacies.stateFor(name, voter),
      });
      this.#sessions.set(voter, session);
    }
  }

  #voterSessions(): VoterSessions {
    return {
      voters: () => [...this.#sessions.keys()],
      needed: () => this.needed,
      obstacle: () => this.quorum.obstacle(this.#now),
      mark: (voter, name, urgency) => {
        this.#sessions.get(voter)?.mark(name, urgency);
        this.#wake();
      },
      lastGrant: (voter) => this.#sessions.get(voter)?.lastGrant ?? 0,
      supportsUntilUs: (voter) => this.#sessions.get(voter)?.supportsUntilUs ?? -Infinity,
    };
  }

  // ── messages ──

  readonly #send = (to: Address, body: ElectionBody): void => {
    const message = this.#signed(body);
    if (to === OWN) this.#ownMail.push(message);
    else this.#host.send(to, message);
  };

  #signed(body: ElectionBody): ElectionMessage {
    const { name: from, boot } = this.#self;
    return { kind: ELECTION_KIND, from, boot, digest: this.#digest, ...body };
  }

  #sendTo(voter: string, body: ElectionBody): void {
    const address = this.#addressOf(voter);
    if (address !== null) this.#send(address, body);
  }

  #addressOf(voter: string): Address | null {
    return voter === this.#self.name ? OWN : (this.#members.get(voter)?.address ?? null);
  }

  #isGone(name: string, boot: number): boolean {
    const member = this.#members.get(name);
    return member?.boot === boot && (member.state === 'failed' || member.state === 'left');
  }

  #dispatch(from: Address, message: ElectionMessage, now: Now): void {
    this.#sessions.get(message.from)?.receivedFrom(message.boot);
    switch (message.type) {
      case 'voters':
        return this.#onVoters(from, message, now);
      case 'register':
        this.#learn([{ voter: message.from, generation: message.generation }]);
        if (!this.#memory.setStarts(this.#generations.all)) return;
        return this.#send(from, {
          type: 'registered',
          generation: this.#generations.of(message.from),
        });
      case 'registered':
        return this.#generations.registered(message, now);
      case 'recall':
        return this.#onRecall(from, message);
      case 'recalled':
        return this.#recovery.recalled(message, now);
      case 'bye':
        return this.#voter.bye(message, now);
      case 'gone':
        return this.#onGone(message);
    }
    if (message.digest !== this.#digest) {
      this.counters.otherConfiguration += 1;
      return this.#sendVoters(from); // a message under other voters does not count (config.P5)
    }
    switch (message.type) {
      case 'hello':
        this.#recovery.isNeeded = true;
        if (this.isServing(now)) this.#voter.hello(from, message, now);
        else if (this.#mayVote || this.#wouldServe(now))
          this.#send(from, { type: 'wait', forMs: Math.ceil(this.waitsUs(now) / 1_000) });
        return;
      case 'packet':
        if (this.isServing(now)) this.#voter.packet(from, message, now);
        return;
      case 'wait':
        if (message.forMs === 0) this.change.ready(message.from, now);
        return this.#sessions.get(message.from)?.wait(message, now);
      case 'offer':
        return this.#onOffer(message.from, message, now);
      case 'answer': {
        const { from: name, boot, clockMs, generations } = message;
        const session = this.#sessions.get(name);
        if (session?.has(message.id) !== true) return;
        this.#rates.record({ name, boot }, clockMs, now.elapsedUs);
        const { voters } = this.configuration;
        this.#learn(generations.map((generation, i) => ({ voter: voters[i] ?? '', generation })));
        for (const state of session.answered(message, now) ?? [])
          this.#candidacies.onVoterState(name, state);
      }
    }
  }

  /**
   * If the voter was started again, leases still end at the same time: the voter has waited for one
   * lease, or keeps this node's names for one. If it is the same process, it has ended a session
   * that this node relies on. Then this node's clocks have stood still, as in a frozen guest.
   */
  #onGone({ from, id, boot }: ElectionMessage & Body<'gone'>): void {
    const session = this.#sessions.get(from); // only that voter can know that the session is gone
    if (session?.has(id) !== true) return;
    this.#candidacies.keepLeases(session.voterBoot !== boot);
    this.#giveUp(from, session);
  }

  #onOffer(voter: string, offer: ElectionMessage & Body<'offer'>, now: Now): void {
    // All voters may have forgotten what this node knows of them, and taken lower generations.
    if (!this.#mayVote && ![...this.#sessions.values()].some(({ isOpen }) => isOpen))
      this.#generations.forget();
    const session = this.#sessions.get(voter);
    if (session === undefined || offer.generation < this.#generations.of(voter)) return;
    if (!session.offered(offer, now)) return;
    for (const name of this.#candidacies.names) session.mark(name, Urgency.bid);
  }

  #onRecall(from: Address, { nonce, after }: Body<'recall'>): void {
    const { remembers } = this.#recovery;
    const { epoch, term: listTerm, version } = this.configuration;
    const { all: generations } = this.#generations;
    const nothing = { after, highest: 0, records: [], isLast: true };
    const same = { nonce, epoch, listTerm, version, remembers, generations };
    for (const part of remembers ? this.#voter.recall(after) : [nothing])
      this.#send(from, { type: 'recalled', ...same, ...part });
  }

  #sendVoters(to: Address): void {
    const { leaseUs, driftPpm } = this.#config;
    this.#send(to, { type: 'voters', ...this.configuration, leaseMs: leaseUs / 1_000, driftPpm });
  }

  /** The older side takes the newer configuration. If the times differ, both sides only warn. */
  #onVoters(from: Address, message: ElectionMessage & Body<'voters'>, now: Now): void {
    const { cluster, epoch, term, version, voters, before, leaseMs, driftPpm } = message;
    const theirs: Configuration = { cluster, epoch, term, version, voters, before };
    const own = this.configuration;
    const isOther = own.cluster !== 0 && cluster !== 0 && cluster !== own.cluster;
    if (isOther || leaseMs * 1_000 !== this.#config.leaseUs || driftPpm !== this.#config.driftPpm) {
      if (now.elapsedUs < this.#mismatchUs + WARN_AGAIN_US) return;
      this.#mismatchUs = now.elapsedUs;
      return this.#warn('config-mismatch', {
        peer: message.from,
        leaseMs,
        ourLeaseMs: this.#config.leaseUs / 1_000,
        driftPpm,
        ourDriftPpm: this.#config.driftPpm,
        voters: voters.join(', '),
      });
    }
    if (cluster !== 0 && (own.cluster === 0 || isNewer(theirs, own))) this.#install(theirs, now);
    else if (own.cluster !== 0 && (cluster === 0 || isNewer(own, theirs))) this.#sendVoters(from);
  }

  /** Gives up sessions with earlier processes of a voter (restart.R6). */
  #learn(generations: Body<'recalled'>['generations']): void {
    for (const { voter, generation } of generations) {
      const latest = this.#generations.learn(voter, generation);
      const session = this.#sessions.get(voter);
      if (session?.isOpen !== true || session.generation >= latest) continue;
      this.#candidacies.keepLeases(); // the later process waits until they are over
      this.#giveUp(voter, session);
    }
  }

  // ── time ──

  /** Makes the driver call `advance`, because there is something to send. */
  #wake(): void {
    if (this.#isOpen) this.nextDeadlineUs = -Infinity;
  }

  /** Ends what is over. This comes first in each step, because the process may have been paused. */
  #expire(now: Now): void {
    this.#now = now;
    this.#candidacies.checkLeases(now);
    for (const [voter, session] of this.#sessions)
      if (session.isOpen && now.leaderUs >= session.untilUs) this.#giveUp(voter, session);
    this.#voter.expire(now);
  }

  #giveUp(voter: string, session: Session): void {
    this.counters.sessionsEnded += 1;
    const leads = this.#candidacies.isAtWork || this.#candidacies.termOf(VOTERS) > 0;
    session.end(leads ? this.#config.leaseUs / 1_000 : 0);
    this.#candidacies.forget(voter);
  }

  /** @returns When to call again. */
  #advanceVoter(now: Now): number {
    if (!this.#mayVote && !this.#config.isDurable) return Infinity;
    if (this.#generations.hasOutlivedSuccessor(now)) {
      this.#generations.begin(this.#generations.of(this.#self.name), false, now);
      this.#recovery.begin(this.#config.leaseUs, now);
      this.#recovery.remembers = false;
      this.#recovery.ask(this.configuration, now);
    }
    this.#recovery.isNeeded ||= this.#mayVote;
    const nextUs = Math.min(this.#recovery.advance(now), this.#generations.advance(now));
    if (!this.#mayVote) return nextUs;
    const isServing = this.isServing(now);
    if (isServing !== this.#wasServing) {
      const { isRegistered } = this.#generations;
      this.#host.notify({ type: 'voter', isServing, isRegistered });
    }
    this.#wasServing = isServing;
    if (isServing) return Math.min(nextUs, this.#voter.flush(now));
    const { serveUs } = this.#generations;
    return Math.min(nextUs, serveUs > now.elapsedUs ? serveUs : Infinity);
  }

  #checkVoters(now: Now): void {
    if (!this.isSettled && this.#agreeing.length >= this.needed) {
      this.isSettled = true;
      this.#host.notify({ type: 'voters', configuration: this.configuration, settled: true });
    }
    if (this.quorum.check(now)) this.#candidacies.setQuorum(this.quorum.isHeld && !this.#isRetired);
  }

  #warn(code: ElectionWarning, details: Readonly<Record<string, string | number | boolean>>): void {
    this.#host.notify({ type: 'warning', code, details });
  }
}
