import type { BellwetherError } from '../../common/errors.ts';
import type { Logger } from '../../common/logger.ts';
import { ms, us } from '../../common/clocks.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { FLEET_TAG, LOSSY_TAG, SPARE_TAG } from '../../common/tags/reserved-tags.ts';
import type { Runtime } from '../../common/runtime.ts';
import { isVisitor } from '../../common/names/visitors.ts';
import type { ElectionChange } from '../../election/host.ts';
import type { MembershipChange } from '../../membership/host.ts';
import { describeVoters } from '../../election/reconfiguration/configuration.ts';
import { NAMES_MAX } from '../../election/settings.ts';
import type { Election } from '../../election/election.ts';
import type { NodeSettings } from '../options/options.ts';
import type { PartitionChange } from '../../election/per-partition/partition-claim.ts';
import type { Cores } from './cores.ts';
import {
  type Events,
  lostEvent,
  partitionEvent,
  takeoverRecord,
  votersEvent,
} from '../events/events.ts';
import type { VotersEvent } from '../events/types.ts';
import { ForeignNodes } from './foreign-nodes.ts';
import { LeaderObservers } from './leader-observers.ts';
import { MemberBatches } from '../events/member-batches.ts';
import { LateLosses } from './late-losses.ts';
import { joinError } from './join-errors.ts';
import { type NodeTags, votersTags } from './tags.ts';
import type { NotificationHandler } from './notification.ts';
import { RemovalWatch } from './removal.ts';
import type { Timers } from './timers.ts';

type Changed<T extends ElectionChange['type']> = ElectionChange & { readonly type: T };
type MemberTransition = MembershipChange & { readonly type: 'member' };

/** Called when a majority has a record, and when a tenure can save no more. */
export interface RecordHandlers {
  onSaved(change: Changed<'saved'>): void;
  onEnded(name: string, term: number): void;
}

/** Called when the cluster has accepted or refused this node. */
export interface AdmissionHandlers {
  accepted(): void;
  refused(error: BellwetherError): void;
}

/** Keeps names that were only looked up, and have no leader, out of the events and the log. */
export interface LeaderScreen {
  passes(name: string, leader: string | null): boolean;
  forget(name: string): void;
}

/**
 * Passes on what has changed in the protocol cores: to the other cores, to the leases, and to the
 * event listeners. Each core has one method here, and so has each change that takes more than a
 * line.
 */
export class Dispatch {
  onNotification: NotificationHandler | null = null;
  admission: AdmissionHandlers | null = null;
  records: RecordHandlers | null = null;
  screen: LeaderScreen | null = null;
  /** Called when something has changed that bears on who should vote. */
  onVotesAtStake: (() => void) | null = null;
  /** Called when this node may have given up its list of voters (member.J5). */
  onDisowned: (() => void) | null = null;
  /** Tenures that the application was told of: election → term. */
  readonly announced = new Map<string, number>();
  readonly leaders: LeaderObservers;
  readonly foreign: ForeignNodes;
  readonly overruns = new LateLosses();
  readonly #settings: NodeSettings;
  readonly #runtime: Runtime;
  readonly #logger: Logger;
  readonly #events: Events;
  readonly #tags: NodeTags;
  readonly #setTimer: (afterMs: number, callback: () => void) => () => void;
  readonly #batches: MemberBatches;
  #membership: Cores['membership'] | null = null;
  readonly #removal: RemovalWatch;
  /** False once this node was removed from the voters, or could not write to its state directory. */
  #mayBecomeVoter = true;
  #wasVoter = false;
  /** The voters that were reported last, and whether they were reported as settled. */
  #reportedVoters = { names: '', settled: true };
  /** Returns the members that the election sees. The simulator changes them. */
  readonly #viewOf: (members: ReadonlyMap<string, Member>) => ReadonlyMap<string, Member>;

  constructor(
    settings: NodeSettings,
    runtime: Runtime,
    logger: Logger,
    events: Events,
    tags: NodeTags,
    timers: Timers,
    viewOf: (members: ReadonlyMap<string, Member>) => ReadonlyMap<string, Member>,
  ) {
    this.#settings = settings;
    this.#runtime = runtime;
    this.#logger = logger;
    this.#events = events;
    this.#tags = tags;
    this.#viewOf = viewOf;
    this.#removal = new RemovalWatch(settings.name);
    this.#setTimer = (afterMs, callback) => timers.set(runtime.elapsedUs() + us(afterMs), callback);
    this.leaders = new LeaderObservers({
      elapsedUs: () => runtime.elapsedUs(),
      setTimer: this.#setTimer,
    });
    this.foreign = new ForeignNodes(events, runtime);
    this.#batches = new MemberBatches(
      ms(settings.membership.gossipTickUs),
      ms(settings.membership.pauseToleranceUs),
      this.#setTimer,
      (event) => events.emit('changed', event),
      () => this.#membership?.isProbingMassFailure === true,
    );
  }

  /** Call this when the node begins. Only changes of its first list of voters are reported. */
  begin(cores: Cores): void {
    this.#membership = cores.membership;
    this.#reportedVoters = { names: cores.election.configuration.voters.join(), settled: true };
    if (this.#settings.replicas === undefined) this.announceVoters(cores);
    else cores.membership.setTags(this.#tags.all, this.#runtime.elapsedUs());
  }

  membership(change: MembershipChange, cores: Cores): void {
    const now = this.#runtime.now();
    switch (change.type) {
      case 'member':
        return this.#onMember(change, cores);
      case 'forgotten':
        cores.election.onView({ members: this.#viewOf(cores.membership.members) });
        return this.#events.emit('forgotten', { member: change.member });
      case 'self':
        return this.#events.emit('self', { state: change.state, reasons: change.reasons });
      case 'accepted':
        cores.election.participate(now);
        cores.partition.participate(now);
        this.onVotesAtStake?.();
        return this.admission?.accepted();
      case 'refused':
        return this.admission?.refused(joinError(this.#settings.name, change));
      case 'other-voters': {
        if (change.leaves) return this.admission?.refused(joinError(this.#settings.name, change));
        const { by: member, address, ours, theirs } = change;
        return this.#events.warn('foreign-voters', { member, address, ours, theirs });
      }
      case 'present-voters':
        cores.election.disown(change.ours, now);
        this.onDisowned?.();
        this.#wasVoter = false;
        return this.#logger.debug({}, 'the given voters are the present ones of the cluster');
      case 'founded-twice':
        if (change.isLater) cores.election.doubtPast(now);
        return this.#events.warn('founded-twice', { member: change.by, voters: change.voters });
      case 'rival':
        if (change.gaveUp) cores.election.retire(now);
        return this.#events.emit('name-conflict', {
          rival: change.address,
          gaveUp: change.gaveUp,
        });
      case 'warning':
        return this.#events.warn(change.code, change.details);
    }
  }

  #onMember(change: MemberTransition, { membership, election, partition }: Cores): void {
    const now = this.#runtime.now();
    election.onView({ members: this.#viewOf(membership.members) });
    const isLeaderGone = !isRunning(change.after) && this.leaders.isLeader(change.after.name);
    if (isLeaderGone || mayChangeQuorum(change, election, membership)) election.pollVoters(now);
    partition.onMember(change.before, change.after, now);
    if (this.onVotesAtStake !== null && bearsOnVotes(change)) this.onVotesAtStake();
    const event = this.#events.emitMember(change);
    if (event === null) return;
    if (change.after.name === this.#settings.name)
      return this.leaders.onSelf(change.before, change.after, this.announced);
    if (change.after.state === 'alive' && !isRunning(change.before))
      election.onAppeared(change.after, membership.members.size);
    this.#batches.record(event, change.before, membership.others);
    this.leaders.onMember(change.before, change.after);
  }

  election(change: ElectionChange, cores: Cores): void {
    switch (change.type) {
      case 'elected':
        return this.#onElected(change, cores);
      case 'lost':
        return this.#onLost(change, cores);
      case 'saved':
        return this.records?.onSaved(change);
      case 'ended':
        this.records?.onEnded(change.name, change.term);
        return this.onNotification?.({ type: 'ended', name: change.name, term: change.term });
      case 'crashes':
      case 'too-slow':
        return this.onNotification?.(change);
      case 'dropped':
        this.screen?.forget(change.name);
        return this.leaders.forget(change.name);
      case 'refused':
        return this.#refuse(
          change.name,
          `the voters have no room for '${change.name}': a cluster can have at most ${this.#settings.election.namesMax ?? NAMES_MAX} elections at one time`,
        );
      case 'leader':
        if (this.screen?.passes(change.name, change.leader) === false) return;
        return this.#events.emit(
          'leader',
          this.leaders.onLeader(change, cores.membership.members, this.#runtime.now().wallMs),
        );
      case 'quorum': {
        const { held, reachable, needed, missing } = change;
        this.onVotesAtStake?.();
        return this.#events.emit('quorum', { held, reachable, needed, missing });
      }
      case 'voters':
        cores.membership.keepFounding();
        this.onVotesAtStake?.();
        this.announceVoters(cores);
        return this.#onVoters(votersEvent(change.configuration, change.settled));
      case 'terms-from-clock':
        if (change.isFirstStart) return this.#logger.debug({}, 'terms begin at the clock');
        return this.#logger.info(
          {},
          'too few voters remember the last term, so terms go on from the clock',
        );
      case 'voter':
        return this.#logger.debug(
          { isServing: change.isServing },
          change.isServing ? 'this node votes' : 'this node does not vote yet',
        );
      case 'warning':
        if (change.code === 'not-kept') {
          this.#mayBecomeVoter = false;
          this.announceVoters(cores);
        }
        // A visitor learns the cluster's times only by trying its own.
        if (change.code === 'config-mismatch' && isVisitor(change.details.peer)) return;
        return this.#events.warn(change.code, change.details);
    }
  }

  #onElected({ name, term, takeover }: Changed<'elected'>, { election }: Cores): void {
    // Read the clock again: the lease may have ended since it was won (candidate.C3).
    const now = this.#runtime.now();
    if (!election.isHeld(name, now.leaderUs)) return election.advance(now);
    if (election.candidacyOf(name)?.isWanted !== true)
      // The application has given up the campaign since.
      return election.resign(name, 'released', now);
    this.announced.set(name, term);
    const remainingMs = ms(election.leaseEndUs(name) - now.leaderUs);
    this.onNotification?.({ type: 'elected', name, term });
    this.#events.emit('elected', {
      election: name,
      term,
      token: `${name}@${term}`,
      remainingMs,
      takeover: takeoverRecord(takeover, election.longestLeaseUs, this.#settings.election),
    });
  }

  #onLost(change: Changed<'lost'>, { election, membership }: Cores): void {
    const { name, term, reason } = change;
    const now = this.#runtime.now();
    // The application does not know of this tenure.
    if (this.announced.get(name) !== term) return election.jobEnded(name, term);
    this.announced.delete(name);
    this.leaders.onLost(name);
    if (this.#tags.deletePayload(name)) membership.setTags(this.#tags.all, now.elapsedUs);
    const overrunMs = this.overruns.record(change.leaseEndUs, now.leaderUs);
    const { maxBlockMs, whyNoThread, election: config } = this.#settings;
    const mayBeBlocked = maxBlockMs === undefined && ['suspended', 'no-quorum'].includes(reason);
    const blockedMs = mayBeBlocked ? this.overruns.blockedMs(now.elapsedUs, config.renewUs) : 0;
    const blocked = blockedMs > 0 ? { blockedMs, ...(whyNoThread && { whyNoThread }) } : {};
    this.onNotification?.({ type: 'lost', name, term, loss: { reason, overrunMs, ...blocked } });
    const event = lostEvent(change, this.#runtime.now().leaderUs, overrunMs);
    this.#events.emit('lost', Object.assign(event, blocked));
  }

  /** Tells the application that the node cannot bid for one more name. */
  refuse(name: string, { namesMax }: Election): void {
    this.#refuse(name, `a node can be a candidate for at most ${namesMax} elections`);
  }

  #refuse(name: string, problem: string): void {
    this.onNotification?.({ type: 'refused', name, problem });
  }

  /** A new leader of the voters confirms the present list under its own term: that is no news. */
  #onVoters(event: VotersEvent): void {
    const { settled } = event;
    const names = event.voters.join();
    const last = this.#reportedVoters;
    if (names === last.names && (last.settled || !settled)) return;
    this.#reportedVoters = { names, settled };
    this.#events.emit('voters', event);
  }

  partition(change: PartitionChange): void {
    this.onNotification?.({ type: 'partition', change });
    this.#events.emit('partition', partitionEvent(change));
  }

  /**
   * Writes into this node's tags whether it is ready to become a voter. A node that was removed
   * from the voters is not, because an operator may be about to switch it off. It is
   * ready if it was replaced while it was down or cut off.
   */
  announceVoters({ election, membership }: Cores): void {
    const { role, name, replicas, isLossy, election: config } = this.#settings;
    if (replicas !== undefined) return; // a replica writes this tag itself
    membership.setPresentVoters(describeVoters(election.configuration.voters));
    const isVoter = election.configuration.voters.includes(name);
    if (this.#wasVoter && !isVoter && election.quorum.isHeld) this.#mayBecomeVoter = false;
    this.#wasVoter = isVoter;
    if (config.isDurable) this.#removal.update(election, membership.founding);
    const canBecomeVoter =
      role !== 'observer' && !isVoter && this.#mayBecomeVoter && election.isRemoved !== true;
    const tags =
      role === 'member'
        ? { [FLEET_TAG]: '1' }
        : isVoter && isLossy === true
          ? { [LOSSY_TAG]: '1' }
          : votersTags(config.isDurable && (isVoter || role !== 'observer'), canBecomeVoter);
    if (JSON.stringify(tags) === JSON.stringify(this.#tags.voters)) return;
    this.#tags.voters = tags;
    membership.setTags(this.#tags.all, this.#runtime.elapsedUs());
  }
}

const bearsOnVotes = ({ before, after }: MemberTransition): boolean =>
  before?.state !== after.state ||
  before.address !== after.address ||
  before.tags[SPARE_TAG] !== after.tags[SPARE_TAG];

/** A voter has failed or is back, or this node's own probes go unanswered (session.S10). */
function mayChangeQuorum(
  { before, after }: MemberTransition,
  election: Election,
  membership: Cores['membership'],
): boolean {
  // This node has moved or was suspected, so the voters may have called it in vain (voter.V9).
  if (after.name === membership.self.name && before?.tags === after.tags) return true;
  if (before?.state === after.state && before.boot === after.boot) return false;
  return election.configuration.voters.includes(after.name) || membership.suspects(after.name);
}
