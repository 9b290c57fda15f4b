import type { Address } from '../../common/address.ts';
import { assert } from '../../common/assert.ts';
import { type Now, ms, us } from '../../common/clocks.ts';
import { BellwetherError } from '../../common/errors.ts';
import { GuardedLogger, type Logger } from '../../common/logger.ts';
import type { Member } from '../../common/member.ts';
import type { Runtime } from '../../common/runtime.ts';
import type { Write } from '../../election/persistence.ts';
import type { Election } from '../../election/election.ts';
import type { ElectionChange } from '../../election/host.ts';
import { ELECTION_KIND, type ElectionMessage } from '../../election/messages.ts';
import type { SeedOrigin } from '../../membership/context.ts';
import type { Membership } from '../../membership/membership.ts';
import { Kind, type MembershipMessage } from '../../membership/wire/messages.ts';
import { Arguments } from '../options/arguments.ts';
import type { NodeSettings } from '../options/options.ts';
import type { PartitionElection } from '../../election/per-partition/partition-election.ts';
import {
  type Message,
  type MessageTransport,
  type MessageHandlers,
  datagramOf,
} from '../../transport/message-transport.ts';
import type { ChangeObserver } from './change-observer.ts';
import { type Cores, createCores } from './cores.ts';
import { Dispatch } from './dispatch.ts';
import { Events } from '../events/events.ts';
import { Backlog } from './backlog.ts';
import { OldPeers } from './old-peers.ts';
import { Overload } from './overload.ts';
import { PendingChanges } from './pending-changes.ts';
import { SendFailures } from './send-failures.ts';
import { SlowHostWatch } from './slow-host-watch.ts';
import { NodeTags } from './tags.ts';
import { Timers } from './timers.ts';
import { isVisitor } from '../../common/names/visitors.ts';
import { Exchange } from '../../exchange/exchange.ts';
import { EXCHANGE_KIND } from '../../exchange/messages.ts';
import { Verdicts } from './verdicts.ts';

export type LeaseLoss = Extract<ElectionChange, { readonly type: 'lost' | 'ended' }>;

/**
 * Runs the protocol cores of one node. Every datagram, every call of the application and the one
 * timer pass through `run`. Call the cores only inside of it:
 * `driver.run(() => driver.election.withdraw(name))`.
 *
 * All of it is synchronous. The simulator runs this very class.
 */
export class NodeDriver {
  readonly settings: NodeSettings;
  readonly runtime: Runtime;
  readonly logger: GuardedLogger;
  readonly check: Arguments;
  readonly wire: MessageTransport;
  readonly events: Events;
  readonly tags: NodeTags;
  readonly dispatch: Dispatch;
  readonly exchange: Exchange;
  readonly verdicts: Verdicts;
  readonly sendFailures: SendFailures;
  readonly oldPeers = new OldPeers();
  /** Aborts when the node begins to close, after it has resigned its leases. */
  readonly closing = new AbortController();
  /** Tells the seeds that a user gave from those that may lead to another cluster. */
  originOf = (_address: Address): SeedOrigin => 'given';
  /** Decides which messages are read at all; null: every one. */
  admits: ((message: Message, from: Address) => boolean) | null = null;
  /** Called when the timer is more than a lease late. */
  onFrozen = (_forMs: number): void => {};
  /** How many messages have arrived. The wire also counts unreadable ones, if it counts at all. */
  received = 0;
  /** Pass these to `wire.open`. */
  readonly handlers: MessageHandlers = {
    onMessage: (message, from) => this.#receive(message, from),
    addressOf: (member) => this.#cores?.membership.members.get(member)?.address,
    onSendFailure: (to, failure, error) =>
      this.run(({ elapsedUs }) => {
        if (failure === 'unreachable') this.sendFailures.record(to, error, ms(elapsedUs));
        this.#cores?.membership.sendFailed(to, failure, elapsedUs);
      }),
    onUnreadable: (reason, from) => {
      if (!this.#isClosed) this.dispatch.foreign.datagram(reason, from);
    },
  };
  /**
   * Called inside the transition in which a lease is lost or ends, before any message can free its
   * name. It must not call the node.
   */
  beforeLoss: ((change: LeaseLoss) => void) | null = null;
  /** Called inside the transition in which a member changes or is forgotten. */
  onMemberChange: ((name: string) => void) | null = null;
  /** See `ElectionHost.onNameChange`. */
  onNameChange: ((name: string) => void) | null = null;
  /**
   * Obeys the orders of an application in another thread. The node calls this before it answers a
   * ping or a request, whose sender may know of them already.
   */
  takeOrders: (() => void) | null = null;
  readonly #write: Write;
  readonly #observer: ChangeObserver | null;
  readonly #timers = new Timers();
  readonly #pending = new PendingChanges();
  readonly #slowHost: SlowHostWatch;
  readonly #overload: Overload;
  readonly #backlog: Backlog;
  readonly #afterRun = new Set<() => void>();
  readonly #afterAdvance = new Set<() => void>();
  /** A step has run that the callbacks of `afterAdvance` have not seen. */
  #isAdvanceDue = false;
  /** How many steps of the election in a row have left work for the next, since the last order. */
  #stepsBehind = 0;
  /** Null until the node is open. */
  #cores: Cores | null = null;
  #members: readonly Member[] | null = null;
  /** The time for which the timer is set. */
  #wakeAtUs = Infinity;
  /** How overdue the timer was when a datagram or a call set it anew. */
  #lateUs = 0;
  #isClosed = false;

  /** @param write Only a node with a state directory writes. */
  constructor(
    settings: NodeSettings,
    wire: MessageTransport,
    runtime: Runtime,
    logger: Logger,
    write: Write = () => {},
    observer: ChangeObserver | null = null,
  ) {
    this.settings = settings;
    this.wire = wire;
    this.runtime = runtime;
    this.logger = GuardedLogger.of(logger);
    this.#write = write;
    this.#observer = observer;
    this.events = new Events(this.logger, runtime, this);
    this.exchange = new Exchange(this);
    this.verdicts = new Verdicts(this);
    this.sendFailures = new SendFailures(this.events);
    this.check = new Arguments(this.events.argumentWarning);
    this.tags = new NodeTags(settings.tags);
    this.dispatch = new Dispatch(
      settings,
      runtime,
      this.logger,
      this.events,
      this.tags,
      this.#timers,
      (members) => observer?.view?.(members) ?? members,
    );
    this.#overload = new Overload(settings.election.renewUs, {
      shortestTripUs: (peer) => this.membership.shortestTripUs(peer),
      onBegin: (stepUs) =>
        this.logger.debug(
          { node: settings.name, stepMs: Math.round(ms(stepUs)) },
          'short of CPU, or a listener is slow: sending bids and saves more slowly',
        ),
    });
    this.#backlog = new Backlog(settings.election.renewUs);
    this.#slowHost = new SlowHostWatch(settings.election, (code, details) => {
      // A visitor never leads, and its start is no news of the cluster that it reports on.
      if (!isVisitor(settings.name)) this.events.warn(code, details);
    });
  }

  /**
   * Reports leases that have run out, runs `step`, dispatches what has changed, then sets the one
   * timer.
   *
   * The leases come first. If the process or its host was paused, the application learns of a lost
   * lease before any datagram is read and before any other callback runs (leader.L1).
   *
   * @param step Gets the present time of all clocks.
   */
  run<T>(step: (now: Now) => T): T {
    this.#stepsBehind = 0;
    return this.#enter(() => step(this.runtime.now()));
  }

  /**
   * Does the same as `run`, but does not read the clocks: reading all three takes 20 µs, and most
   * steps need only the monotonic one.
   */
  #enter<T>(step: () => T, isTimer = false): T {
    if (this.#isClosed) return step();
    try {
      if (this.#cores !== null) this.#checkLeases(this.#cores);
      const result = step();
      this.#pending.dispatchAll();
      for (const callback of this.#afterRun) callback();
      this.#isAdvanceDue = this.#afterAdvance.size > 0;
      if (isTimer) this.#runAfterAdvance();
      return result;
    } finally {
      // Without its timer, a leader would never learn that its lease has ended.
      this.#setWakeUp();
    }
  }

  /** For datagrams and the timer. The application's calls are too many and too short to be timed. */
  #enterTimed(step: () => void, isTimer = false): void {
    const startUs = this.runtime.elapsedUs();
    this.#enter(step, isTimer);
    this.#overload.recordStep(startUs, this.runtime.elapsedUs());
  }

  #checkLeases({ election }: Cores): void {
    const { nextLeaseUs } = election;
    if (nextLeaseUs === Infinity) return; // this node leads nothing
    const now = this.runtime.now();
    if (now.leaderUs < nextLeaseUs) return;
    election.advance(now);
    this.#pending.dispatchAll();
  }

  #receive(message: Message, from: Address): void {
    if (message.kind === Kind.ping || message.kind === EXCHANGE_KIND) this.sendOrdered();
    if (this.#isClosed || this.#cores === null) return;
    if (this.admits !== null && !this.admits(message, from)) return;
    const { membership, election } = this.#cores;
    const { runtime } = this;
    if (message.kind === ELECTION_KIND && this.#isOfOldPeer(message as ElectionMessage))
      return this.dispatch.foreign.datagram('version', from);
    this.#enterTimed(() => {
      const nowUs = runtime.elapsedUs();
      this.dispatch.overruns.turnedUs = nowUs;
      this.received += 1;
      if (message.kind !== ELECTION_KIND && message.kind !== EXCHANGE_KIND)
        return membership.receive(from, message as MembershipMessage, nowUs);
      const bytes = (): number => datagramOf(message, 0).length;
      const read = (): void =>
        message.kind === EXCHANGE_KIND
          ? this.exchange.receive(message, from)
          : election.receive(from, message as ElectionMessage, runtime.now());
      membership.receiveOther(from, message, bytes, read, nowUs);
    });
  }

  /** Sends what the application has ordered so far. `SecondLooks` and `subscribe` rely on that. */
  sendOrdered(): void {
    if (this.takeOrders === null || this.#cores === null) return;
    this.takeOrders();
    const { election } = this.#cores;
    // An election with a backlog is always due, and a step for each ping would delay the renewals
    // that are read after them. A single step that leaves work is no backlog: every win does that.
    if (this.#stepsBehind > 1) return;
    if (!this.#isClosed && election.nextDeadlineUs === -Infinity)
      this.#enterTimed(() => this.#advanceElection());
  }

  #advanceElection(): void {
    const { election } = this;
    election.advance(this.runtime.now());
    this.#stepsBehind = election.nextDeadlineUs === -Infinity ? this.#stepsBehind + 1 : 0;
  }

  #isOfOldPeer(message: ElectionMessage): boolean {
    const sender = this.membership.members.get(message.from);
    const isVoter = this.election.configuration.voters.includes(message.from);
    return this.oldPeers.refuses(message, sender, isVoter);
  }

  readonly #onTimer = (): void => {
    const { membership, election, partition } = this.#cores!;
    this.#enterTimed(() => {
      const elapsedUs = this.runtime.elapsedUs();
      this.dispatch.overruns.turnedUs = elapsedUs;
      const lateUs = Math.max(this.#lateUs, elapsedUs - this.#wakeAtUs);
      this.#lateUs = 0;
      this.#wakeAtUs = elapsedUs;
      if (lateUs > this.settings.election.leaseUs) this.onFrozen(ms(lateUs));
      if (lateUs > this.settings.election.renewUs)
        this.dispatch.onNotification?.({ type: 'paused' });
      this.#backlog.onTimer(elapsedUs, lateUs, this.runtime.hasIdled?.() ?? true);
      this.#slowHost.record(lateUs, elapsedUs, election, (voter) =>
        voter === this.settings.name ? 0 : membership.roundTripUs(voter),
      );
      if (election.nextDeadlineUs <= elapsedUs) this.#advanceElection();
      if (membership.nextDeadlineUs <= elapsedUs) membership.advance(elapsedUs);
      if (partition.nextDeadlineUs <= elapsedUs) partition.advance(this.runtime.now());
      // After a stall, a verdict and a timer are due together. The timer would see the cores in
      // their new state, but not the changes that led there (member.D15).
      this.#pending.dispatchAll();
      this.#timers.advance(elapsedUs);
    }, true);
  };

  #setWakeUp(): void {
    if (this.#isClosed || this.#cores === null) return;
    const { membership, election, partition } = this.#cores;
    const nextUs = Math.min(
      this.#pending.isAbandoned || this.#isAdvanceDue ? -Infinity : Infinity,
      membership.nextDeadlineUs,
      election.nextDeadlineUs,
      partition.nextDeadlineUs,
      this.#timers.nextDeadlineUs,
    );
    const elapsedUs = this.runtime.elapsedUs();
    // After a stall, waiting datagrams are often read before the timer fires.
    this.#lateUs = Math.max(this.#lateUs, elapsedUs - this.#wakeAtUs);
    this.#wakeAtUs = Math.max(nextUs, elapsedUs);
    this.runtime.wakeAt(this.#wakeAtUs, this.#onTimer);
  }

  /** @returns A function that cancels the timer. */
  setTimer(afterMs: number, callback: () => void): () => void {
    const cancel = this.#timers.set(this.runtime.elapsedUs() + us(afterMs), callback);
    this.#setWakeUp();
    return cancel;
  }

  /**
   * Calls `callback` after each step, when all changes have been dispatched.
   *
   * @returns A function that stops the calls.
   */
  afterRun(callback: () => void): () => void {
    this.#afterRun.add(callback);
    return () => void this.#afterRun.delete(callback);
  }

  /**
   * Calls `callback` soon after each step, and when the node stops. One call serves all steps in a
   * row, so thousands of callbacks do not make each of them slow.
   *
   * @returns A function that stops the calls.
   */
  afterAdvance(callback: () => void): () => void {
    this.#afterAdvance.add(callback);
    return () => void this.#afterAdvance.delete(callback);
  }

  #runAfterAdvance(): void {
    this.#isAdvanceDue = false;
    for (const callback of this.#afterAdvance) callback();
  }

  // ── opening and closing ──

  /**
   * Begins to join the cluster.
   *
   * @param address The address to which other nodes send.
   * @param unresolved Seeds whose names have no address yet.
   */
  begin(address: Address, seeds: readonly Address[], unresolved: readonly string[] = []): void {
    assert(this.#cores === null, 'BUG: a node begins once');
    const cores = createCores(this.settings, address, this.wire, this.runtime, this.tags, {
      onMembership: (change) => {
        this.#members = null;
        if (change.type === 'member') this.onMemberChange?.(change.after.name);
        if (change.type === 'forgotten') this.onMemberChange?.(change.member.name);
        this.#observer?.membership(change);
        this.#pending.push(() => this.dispatch.membership(change, cores));
      },
      onElection: (change) => {
        if (change.type === 'lost' || change.type === 'ended') this.beforeLoss?.(change);
        this.#observer?.election(change);
        this.#pending.push(() => this.dispatch.election(change, cores));
      },
      onNameChange: (name) => this.onNameChange?.(name),
      onPartition: (change) => {
        this.#observer?.partition?.(change);
        this.#pending.push(() => this.dispatch.partition(change));
      },
      windowTo: (peer, nowUs) => this.#overload.windowTo(peer, nowUs),
      isInDoubt: (member) => this.verdicts.isInDoubt(member),
      hasBacklog: () => this.#backlog.isPossible,
      persist: (change) =>
        this.#write(change, (failure) => {
          if (!this.#isClosed) this.run((now) => cores.election.persisted(failure, now));
        }),
    });
    this.#cores = cores;
    this.dispatch.begin(cores);
    this.events.emit('started', { address, incarnation: cores.membership.self.incarnation });
    this.join(seeds, unresolved);
  }

  /**
   * Looks for the cluster at these addresses. Call it again when the names of seeds resolve to
   * other addresses.
   */
  join(seeds: readonly Address[], unresolved: readonly string[] = []): void {
    if (!this.#isClosed)
      this.run((now) => this.membership.join(seeds, now.elapsedUs, unresolved, this.originOf));
  }

  /**
   * Ends everything without telling the cluster.
   *
   * @returns False if the node had ended before.
   */
  stop(): boolean {
    if (this.#isClosed) return false;
    this.#isClosed = true;
    this.closing.abort();
    this.runtime.wakeAt(Infinity, () => {});
    this.dispatch.leaders.end();
    this.#runAfterAdvance();
    return true;
  }

  get isOpen(): boolean {
    return this.#cores !== null;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  // ── the cores ──

  get #open(): Cores {
    if (this.#cores === null) throw new BellwetherError('ERR_CLOSED', 'the node is not open');
    return this.#cores;
  }

  get membership(): Membership {
    return this.#open.membership;
  }

  get election(): Election {
    return this.#open.election;
  }

  get partition(): PartitionElection {
    return this.#open.partition;
  }

  /** All known members, this node included, sorted by name. A frozen snapshot. */
  get members(): readonly Member[] {
    return (this.#members ??= Object.freeze(
      [...this.membership.members.values()].sort((a, b) => (a.name < b.name ? -1 : 1)),
    ));
  }

  /** Whether this node leads `name` now. Reads the clock, and reports a loss before it returns. */
  isHeld(name: string): boolean {
    if (this.#isClosed) return false;
    this.#enter(() => {});
    return this.election.isHeld(name, this.runtime.now().leaderUs);
  }

  /** What is left of a lease now, in milliseconds; −Infinity if this node does not lead `name`. */
  remainingMs(name: string): number {
    return ms(this.election.leaseEndUs(name) - this.runtime.now().leaderUs);
  }

  /** @param change May throw if the tags would be too long. Nothing is changed then. */
  changeTags(change: (tags: NodeTags) => void): void {
    change(this.tags);
    this.run((now) => this.membership.setTags(this.tags.all, now.elapsedUs));
  }
}
