import { ms } from '../../../common/clocks.ts';
import { type Member, instanceOf } from '../../../common/member.ts';
import { CRASH_LOOP, STAND_BACK_MS } from '../../../common/restarts.ts';
import { rowOf } from '../../../exchange/job-list/rows.ts';
import type { NodeBackend } from '../../../node/backend.ts';
import type { JobList } from '../job-list.ts';

interface Offer {
  readonly election: string;
  readonly term: number;
  readonly to: string;
  /** When the lease was released, on the monotonic clock. */
  readonly atMs: number;
  /** When this node saw the job without a leader, on the monotonic clock; null until then. */
  freedMs: number | null;
}

/** How many handovers of one job in a row one member's process has failed to take. */
interface Misses {
  readonly job: string;
  readonly member: string;
  readonly instance: string;
  readonly count: number;
  /** When the last miss was counted, on the monotonic clock. */
  readonly atMs: number;
  /** Until when this node offers the member no handover, as an ISO time; otherwise null. */
  readonly until: string | null;
  readonly cancelEnd: () => void;
}

/**
 * Counts the handovers that a member fails to take, so that this leader stops offering them
 * (standing.B5). A member that receives too few packets still bids but never leads, so it cannot
 * notice the fault itself.
 */
export class MissedHandovers {
  readonly #backend: NodeBackend;
  readonly #list: JobList;
  readonly #onChange: () => void;
  /**
   * For each job, the latest handover whose outcome is not known yet. All items of a distribution
   * share one entry.
   */
  readonly #offers = new Map<string, Offer>();
  /** The missed handovers, by job and member. */
  readonly #misses = new Map<string, Misses>();

  /** @param onChange Called when an answer of `passedOverUntil` may have changed. */
  constructor(backend: NodeBackend, list: JobList, onChange: () => void) {
    this.#onChange = onChange;
    this.#backend = backend;
    this.#list = list;
    backend.events.on('member', ({ member }) => this.#onMember(member));
  }

  /** Call this when a lease is released for `to`, although this node could have kept it. */
  onReleased(job: string, election: string, term: number, to: string): void {
    const atMs = this.#nowMs;
    // Forget old offers: their jobs may have ended, and would then never get a next leader.
    for (const [other, offer] of this.#offers) {
      if (offer.atMs > atMs - STAND_BACK_MS) break;
      this.#offers.delete(other);
    }
    this.#offers.delete(job);
    this.#offers.set(job, { election, term, to, atMs, freedMs: null });
  }

  onLeader(job: string, election: string, leader: string | null, term: number): void {
    const offer = this.#offers.get(job);
    if (offer?.election !== election) return;
    if (leader === null) return void (offer.freedMs ??= this.#nowMs);
    if (term <= offer.term) return;
    this.#offers.delete(job);
    const misses = this.#misses.get(keyOf(job, offer.to));
    // The member has taken the job. Forget its missed handovers, unless this offer is older than
    // the last of them.
    if (leader === offer.to && misses && offer.atMs > misses.atMs) this.#forget(misses);
    // Count no miss if the job was only briefly without a leader: the member may have taken it and
    // passed it on, unseen by this node.
    const idleMs = this.#nowMs - (offer.freedMs ?? Infinity);
    if (idleMs < ms(this.#backend.settings.election.renewUs)) return;
    // If a voter is out of this node's reach, it may elect another node than the chosen member, and
    // that is not the member's fault.
    const isOwnFault = (): boolean => this.#backend.silentVoters().some((one) => one !== offer.to);
    if (leader !== offer.to && !isOwnFault()) this.#count(job, offer);
  }

  /**
   * Until this ISO time, this node hands the job to `member` only if it must give the job up,
   * because `member` has missed earlier handovers. Null if there is no such limit.
   */
  passedOverUntil(job: string, member: string): string | null {
    return this.#misses.size === 0 ? null : (this.#misses.get(keyOf(job, member))?.until ?? null);
  }

  giveTryToAll(): void {
    for (const misses of [...this.#misses.values()]) if (misses.until !== null) this.#end(misses);
  }

  #count(job: string, offer: Offer): void {
    const taker = this.#backend.members().find(({ name }) => name === offer.to);
    const before = this.#misses.get(keyOf(job, offer.to));
    // Items that were handed over together count as one miss.
    if (taker === undefined || offer.atMs <= (before?.atMs ?? -Infinity)) return;
    const [member, count] = [taker.name, (before?.count ?? 0) + 1];
    const untilMs = Math.floor(this.#backend.runtime.now().wallMs) + STAND_BACK_MS;
    const until = count < CRASH_LOOP ? null : new Date(untilMs).toISOString();
    this.#set({ job, member, instance: instanceOf(taker), count, atMs: this.#nowMs, until });
    if (until === null) return;
    const node = this.#backend.settings.name;
    this.#backend.events.warn('handover-not-taken', { election: job, member, node, count, until });
  }

  /**
   * Called when a member's misses expire. If it was being passed over, it is offered one more
   * handover and its count stays. Otherwise the count is forgotten.
   */
  #end(misses: Misses): void {
    if (misses.until === null) this.#forget(misses);
    else this.#set({ ...misses, until: null });
  }

  /** Forgets a member's misses when it leaves or restarts, since it may have been repaired. */
  #onMember(member: Member): void {
    for (const misses of this.#misses.values()) {
      if (misses.member !== member.name) continue;
      if (member.state === 'left' || misses.instance !== instanceOf(member)) this.#forget(misses);
    }
  }

  #set(facts: Omit<Misses, 'cancelEnd'>): void {
    const key = keyOf(facts.job, facts.member);
    this.#misses.get(key)?.cancelEnd();
    const cancelEnd = this.#backend.setTimer(STAND_BACK_MS, () => this.#end(misses));
    const misses: Misses = { ...facts, cancelEnd };
    this.#misses.set(key, misses);
    this.#publish();
  }

  #forget({ job, member, cancelEnd }: Misses): void {
    cancelEnd();
    this.#misses.delete(keyOf(job, member));
    this.#publish();
  }

  #publish(): void {
    this.#onChange();
    const rows = [...this.#misses.values()].flatMap(({ job, member, count, until }) =>
      until === null ? [] : [rowOf('untaken', job, { member, count, until })],
    );
    // The job list has room for one row of missed handovers (`untaken`) per job. If several members
    // have missed handovers of one job, list the last member.
    this.#list.replace(this, [...new Map(rows.map((row) => [row.name, row])).values()]);
  }

  get #nowMs(): number {
    return ms(this.#backend.runtime.elapsedUs());
  }
}

const keyOf = (job: string, member: string): string => `${job} ${member}`;
