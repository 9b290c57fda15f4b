import { assert } from '../../common/assert.ts';
import type { Now } from '../../common/clocks.ts';
import { hash32 } from '../../common/hash.ts';
import { reachedBy } from '../../common/majority.ts';
import { Candidacy } from './candidacy.ts';
import type { ElectionConfig } from '../settings.ts';
import type { LeadershipChange, LostReason, NoLeaderReason, Takeover } from '../host.ts';
import { Urgency } from '../session/link.ts';
import type { NodeState, SavedRecord, VoterState } from '../messages.ts';
import { VOTERS } from '../reconfiguration/configuration.ts';

/** Names that a node can be a candidate for, lead or watch at one time. */
export const NAMES_MAX = 4_096;

/** The leader of a name, as this node believes. */
export interface LeaderBelief {
  readonly leader: string | null;
  readonly term: number;
  /** Why no leader is known. */
  readonly reason: NoLeaderReason | null;
}

/** What `Candidacies` needs of the node's sessions with the voters. */
export interface VoterSessions {
  voters(): readonly string[];
  /** Number of voters that make a majority. */
  needed(): number;
  mark(voter: string, name: string, urgency: Urgency): void;
  lastGrant(voter: string): number;
  /** Until when a session supports a lease, on the leader's clock. */
  supportsUntilUs(voter: string): number;
  /** Why no election is possible; null: a majority of the voters answers. */
  obstacle(): 'no-quorum' | 'recovering' | null;
}

/** All names that this node is a candidate for, leads or watches. */
export class Candidacies {
  readonly #config: ElectionConfig;
  readonly #self: string;
  readonly #sessions: VoterSessions;
  readonly #notify: (change: LeadershipChange) => void;
  readonly #candidacies = new Map<string, Candidacy>();
  /** For leaders that were told to stop: when their job must have ended, on the leader's clock. */
  readonly #drains = new Map<string, number>();
  /** Names about which something has changed. */
  readonly #touched = new Set<string>();
  readonly #beliefs = new Map<string, LeaderBelief>();
  #mayBid = false;
  /** No lease needs to be checked before this time, on the leader's clock. */
  nextLeaseUs = Infinity;

  constructor(
    config: ElectionConfig,
    self: string,
    sessions: VoterSessions,
    notify: (change: LeadershipChange) => void,
  ) {
    this.#config = config;
    this.#self = self;
    this.#sessions = sessions;
    this.#notify = notify;
  }

  get names(): Iterable<string> {
    return this.#candidacies.keys();
  }

  of(name: string): Readonly<Candidacy> | null {
    return this.#candidacies.get(name) ?? null;
  }

  // ── what the application wants ──

  /**
   * Makes this node a candidate for `name` until `withdraw`. After `ended`, call this again.
   *
   * @param priority −1,000 to 1,000; the highest goes first.
   * @param group Names of one group are led by the same node, as far as possible.
   * @returns False if the node has as many names as it can have.
   */
  campaign(name: string, priority: number, group: string): boolean {
    const candidacy = this.#open(name);
    if (candidacy === null) return false;
    assert(!candidacy.leads, 'the node leads that name already');
    candidacy.isWanted = true;
    candidacy.priority = priority;
    candidacy.order = hash32(this.#self, hash32(group === '' ? name : group));
    candidacy.successor = '';
    this.#change(candidacy, Urgency.bid);
    return true;
  }

  setPriority(name: string, priority: number): void {
    const candidacy = this.#candidacies.get(name);
    if (candidacy === undefined || candidacy.priority === priority) return;
    candidacy.priority = priority;
    this.#change(candidacy, Urgency.bid);
  }

  /** Ends the candidacy. A leader resigns instead. */
  withdraw(name: string): void {
    const candidacy = this.#candidacies.get(name);
    if (candidacy?.isWanted !== true || candidacy.leads) return;
    candidacy.isWanted = false;
    this.#release(candidacy);
  }

  /** Follows who leads `name`. @returns False if the node has as many names as it can have. */
  watch(name: string): boolean {
    const candidacy = this.#open(name);
    if (candidacy === null) return false;
    if (candidacy.isWatched) return true;
    candidacy.isWatched = true;
    this.#change(candidacy, Urgency.bid);
    return true;
  }

  /** Names the node that leads next, if it is a candidate. `nextOf` tells whether it is. */
  setSuccessor(name: string, successor: string): void {
    const candidacy = this.#candidacies.get(name);
    if (candidacy?.leads !== true || candidacy.successor === successor) return;
    candidacy.successor = successor;
    this.#change(candidacy, Urgency.now);
  }

  /** Tells the application to stop. The name is free after `jobEnded` or `drainTimeoutUs`. */
  resign(name: string, reason: LostReason, now: Now): void {
    const candidacy = this.#candidacies.get(name);
    if (candidacy?.leads === true && !this.#drains.has(name)) this.#stop(candidacy, reason, now);
  }

  /**
   * Tells the application to stop, and makes no use of later renewals: the name is free at the
   * present end of the lease, or after `jobEnded`. For an application that cannot be reached.
   */
  letRunOut(name: string, reason: LostReason, now: Now): void {
    const candidacy = this.#candidacies.get(name);
    if (candidacy?.leads !== true || this.#drains.has(name)) return;
    this.#stop(candidacy, reason, now);
    this.#drains.set(name, this.#leaseEndUs(candidacy));
  }

  /** Call this when the application's job of that term has ended. */
  jobEnded(name: string, term: number): void {
    const candidacy = this.#candidacies.get(name);
    if (candidacy?.leads === true && candidacy.term === term && this.#drains.has(name))
      this.#finish(candidacy);
  }

  /**
   * Call this when a resource has seen `term`. If this node leads with a lower one, it stops. From
   * then on it takes only higher terms (leader.L6).
   */
  requireHigherTerm(name: string, term: number, now: Now): void {
    const candidacy = this.#open(name);
    if (candidacy === null) return;
    candidacy.seenTerm = Math.max(candidacy.seenTerm, term);
    if (candidacy.term < term) this.resign(name, 'violation', now);
  }

  /** This leader's record. One that it found is saved again under its own term (record.D2). */
  load(name: string): SavedRecord {
    const candidacy = this.#leading(name);
    return candidacy.record ?? this.#save(candidacy, 0, candidacy.found.value);
  }

  /** Saves a value for the next leader (record.D1). `isSaved` tells when a majority has it. */
  save(name: string, value: Uint8Array | null): SavedRecord {
    const { version } = this.load(name);
    return this.#save(this.#leading(name), version + 1, value);
  }

  /** Whether a majority of the voters has that version of this leader's record, or a later one. */
  isSaved(name: string, version: number): boolean {
    return (this.#candidacies.get(name)?.savedAt(version) ?? 0) >= this.#sessions.needed();
  }

  // ── what is known ──

  /** The application may still work under a lease of this node. */
  get isAtWork(): boolean {
    return [...this.#candidacies.values()].some(({ leads, name }) => leads && name !== VOTERS);
  }

  /** Until when this node leads `name`, on the leader's clock; −Infinity: it does not. */
  leaseEndUs(name: string): number {
    const candidacy = this.#candidacies.get(name);
    return candidacy?.leads === true ? this.#leaseEndUs(candidacy) : -Infinity;
  }

  /** Whether the application may act as the leader at this reading of the leader's clock. */
  isHeld(name: string, leaderUs: number): boolean {
    return !this.#drains.has(name) && this.leaseEndUs(name) > leaderUs;
  }

  /** This node's term as the leader; 0: it does not lead. */
  termOf(name: string): number {
    const candidacy = this.#candidacies.get(name);
    return candidacy?.leads === true ? candidacy.term : 0;
  }

  leaderOf(name: string): LeaderBelief {
    const candidacy = this.#candidacies.get(name);
    if (candidacy === undefined) return { leader: null, term: 0, reason: 'unknown' };
    if (candidacy.leads) return { leader: this.#self, term: candidacy.term, reason: null };
    const [needed, obstacle] = [this.#sessions.needed(), this.#sessions.obstacle()];
    const leader = candidacy.agreed(needed, (state) =>
      state.grant === 0 ? state.leader || null : null,
    );
    if (leader !== null) {
      const term = Math.max(
        ...candidacy.answers.map(([, state]) => (state.leader === leader ? state.leaderTerm : 0)),
      );
      return { leader, term, reason: null };
    }
    const term = this.#beliefs.get(name)?.term ?? 0;
    if (obstacle !== null) return { leader: null, term, reason: obstacle };
    if (candidacy.answers.length < needed) return { leader: null, term, reason: 'unknown' };
    const isBidding = candidacy.isWanted || candidacy.answers.some(([, { bids }]) => bids > 0);
    return { leader: null, term, reason: isBidding ? 'electing' : 'no-candidate' };
  }

  /** The node that would follow this leader, according to a majority of the voters. */
  nextOf(name: string): { readonly name: string; readonly priority: number } | null {
    const candidacy = this.#candidacies.get(name);
    const next = candidacy?.agreed(this.#sessions.needed(), (state) => state.next || null) ?? null;
    const answer = candidacy?.answers.find(([, state]) => state.next === next);
    return next === null || answer === undefined
      ? null
      : { name: next, priority: answer[1].nextPriority };
  }

  // ── what the sessions tell ──

  stateFor(name: string, voter: string): NodeState {
    const candidacy = this.#candidacies.get(name) ?? new Candidacy(name, new Map(), () => {});
    return candidacy.stateFor(voter, this.#mayBid);
  }

  onVoterState(voter: string, state: VoterState): void {
    const candidacy = this.#candidacies.get(state.name);
    if (candidacy === undefined) {
      if (state.term > 0) this.#sessions.mark(voter, state.name, Urgency.now); // gives it up
      return;
    }
    candidacy.onVoterState(voter, state);
    this.#touched.add(state.name);
  }

  /** Call this when the session with `voter` has ended. */
  forget(voter: string): void {
    for (const candidacy of this.#candidacies.values()) {
      candidacy.forget(voter);
      this.#touched.add(candidacy.name);
    }
  }

  /** The voters have changed: earlier promises may not know the latest term (config.P7). */
  forgetPromises(): void {
    for (const candidacy of this.#candidacies.values())
      if (!candidacy.leads) candidacy.releaseAll();
  }

  /** A candidate without a majority must not keep grants that others need (candidate.C1). */
  setQuorum(hasQuorum: boolean): void {
    this.#mayBid = hasQuorum;
    for (const candidacy of this.#candidacies.values()) {
      if (hasQuorum || candidacy.leads) this.#change(candidacy, Urgency.bid);
      else this.#release(candidacy);
    }
  }

  /**
   * Call this before a voter or a configuration is replaced: leases still end at the same time (config.L1).
   *
   * @param isSafe False: this node's clocks have stood still, so no earlier end counts any more.
   */
  keepLeases(isSafe = true): void {
    for (const candidacy of this.#candidacies.values()) {
      if (candidacy.leads) candidacy.formerEndUs = isSafe ? this.#leaseEndUs(candidacy) : -Infinity;
      this.#touched.add(candidacy.name);
    }
    this.nextLeaseUs = -Infinity;
  }

  /** Checks the names about which something has changed. */
  judge(now: Now): void {
    if (this.#touched.size === 0) return this.checkLeases(now);
    const names = [...this.#touched];
    this.#touched.clear();
    for (const name of names) {
      const candidacy = this.#candidacies.get(name);
      if (candidacy === undefined) continue;
      const isHeld = candidacy.check(this.#sessions.needed(), this.#sessions.voters().length);
      if (!candidacy.leads && isHeld && candidacy.isWanted) this.#lead(candidacy, now);
      if (candidacy.leads) this.#checkLease(candidacy, now); // not all: there may be a thousand
    }
    this.checkLeases(now);
    for (const name of names) this.#notifyLeader(name);
  }

  /** Ends leases that are over, and tells applications in time that they must stop. */
  checkLeases(now: Now): void {
    if (now.leaderUs < this.nextLeaseUs) return;
    this.nextLeaseUs = Infinity;
    for (const candidacy of this.#candidacies.values())
      if (candidacy.leads) this.#checkLease(candidacy, now);
  }

  #checkLease(candidacy: Candidacy, now: Now): void {
    const leaseEndUs = this.#leaseEndUs(candidacy);
    const stopUs = leaseEndUs - this.#config.stopBeforeUs;
    if (!this.#drains.has(candidacy.name) && now.leaderUs >= stopUs) {
      const isLate = leaseEndUs > -Infinity && now.leaderUs >= leaseEndUs;
      this.#stop(candidacy, isLate ? 'suspended' : 'no-quorum', now);
    }
    const drainUs = this.#drains.get(candidacy.name) ?? Infinity;
    if (now.leaderUs >= Math.min(leaseEndUs, drainUs)) return this.#finish(candidacy);
    const nextUs = drainUs === Infinity ? stopUs : Math.min(leaseEndUs, drainUs);
    this.nextLeaseUs = Math.min(this.nextLeaseUs, nextUs);
  }

  /** A lease lasts as long as a majority of the sessions in which the name is held (leader.L1). */
  #leaseEndUs(candidacy: Candidacy): number {
    const ends = candidacy.holds.map((voter) => this.#sessions.supportsUntilUs(voter));
    return Math.max(reachedBy(this.#sessions.needed(), ends), candidacy.formerEndUs);
  }

  #lead(candidacy: Candidacy, now: Now): void {
    const { name } = candidacy;
    if (now.leaderUs >= this.#leaseEndUs(candidacy) - this.#config.stopBeforeUs)
      return void this.#touched.add(name); // too little is left: the next answer may bring more
    const takeover = takeoverOf(candidacy);
    candidacy.lead();
    this.#change(candidacy, Urgency.now); // where it has no hold, it bids as the leader now
    this.#notify({ type: 'elected', name, term: candidacy.term, takeover });
  }

  #stop(candidacy: Candidacy, reason: LostReason, now: Now): void {
    const { name, term } = candidacy;
    this.#drains.set(name, now.leaderUs + this.#config.drainTimeoutUs);
    this.nextLeaseUs = -Infinity;
    const endUs = this.#leaseEndUs(candidacy);
    const leaseEndUs = endUs === -Infinity ? now.leaderUs : endUs; // its sessions are gone
    this.#notify({ type: 'lost', name, term, reason, leaseEndUs });
  }

  /** The lease is over, and never comes back (leader.L2). */
  #finish(candidacy: Candidacy): void {
    const { name, term } = candidacy;
    this.#drains.delete(name);
    candidacy.leads = false;
    candidacy.isWanted = false;
    candidacy.record = null;
    candidacy.formerEndUs = -Infinity;
    this.#release(candidacy);
    this.#notify({ type: 'ended', name, term });
  }

  #release(candidacy: Candidacy): void {
    for (const voter of this.#sessions.voters()) candidacy.release(voter);
    this.#touched.add(candidacy.name);
  }

  #notifyLeader(name: string): void {
    const known = this.#beliefs.get(name);
    const { leader, term, reason } = this.leaderOf(name);
    if (known?.leader === leader && known.term === term && known.reason === reason) return;
    this.#beliefs.set(name, { leader, term, reason });
    this.#notify({ type: 'leader', name, leader, term, reason });
  }

  #leading(name: string): Candidacy {
    const candidacy = this.#candidacies.get(name);
    assert(candidacy?.leads === true, 'only the leader has the record');
    return candidacy;
  }

  #save(candidacy: Candidacy, version: number, value: Uint8Array | null): SavedRecord {
    candidacy.record = { term: candidacy.term, version, value };
    this.#change(candidacy, Urgency.now);
    return candidacy.record;
  }

  #open(name: string): Candidacy | null {
    const known = this.#candidacies.get(name);
    if (known !== undefined) return known;
    if (this.#candidacies.size >= NAMES_MAX) this.#prune();
    if (this.#candidacies.size >= NAMES_MAX && name !== VOTERS) return null;
    const voters = this.#sessions.voters();
    const lastGrants = new Map(voters.map((voter) => [voter, this.#sessions.lastGrant(voter)]));
    const candidacy = new Candidacy(name, lastGrants, (voter) =>
      this.#sessions.mark(voter, name, Urgency.now),
    );
    this.#candidacies.set(name, candidacy);
    return candidacy;
  }

  #prune(): void {
    for (const { name, isIdle } of this.#candidacies.values()) {
      if (!isIdle) continue;
      this.#candidacies.delete(name);
      this.#beliefs.delete(name);
    }
  }

  #change({ name }: Candidacy, urgency: Urgency): void {
    this.#touched.add(name);
    for (const voter of this.#sessions.voters()) this.#sessions.mark(voter, name, urgency);
  }
}

/** The voters' promises tell which node led last, and since when there is no leader. */
function takeoverOf({ promises }: Candidacy): Takeover {
  const former = promises.reduce((latest, state) =>
    state.leaderTerm > latest.leaderTerm ? state : latest,
  );
  const after = promises.filter(({ leaderTerm }) => leaderTerm === former.leaderTerm);
  const known = after.map(({ vacantMs }) => vacantMs).filter((vacantMs) => vacantMs > 0);
  const leaderlessUs = known.length === 0 ? null : Math.min(...known) * 1_000;
  return { former: former.leader || null, formerTerm: former.leaderTerm, leaderlessUs };
}
