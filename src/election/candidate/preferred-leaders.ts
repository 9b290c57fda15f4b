import { type Now, us } from '../../common/clocks.ts';
import type { Member } from '../../common/member.ts';
import type { LeaderBelief } from './beliefs.ts';
import type { Candidacy } from './candidacy.ts';
import type { Comeback } from '../session/outages.ts';

/** A leader's process. All names that it leads share this object, so its leave updates them all. */
interface Leader {
  hasLeft: boolean;
}

/** What this node knew about the leader of a worker or an item before the quorum last returned. */
interface Memory {
  /** How often the quorum had returned when this entry was last updated. */
  comebacks: number;
  isPreferred: boolean;
  /** The last known leader; null if none was known. */
  leader: Leader | null;
  term: number;
  /** When this node last won the name, and with which term; null once a later leader is known. */
  won: { readonly term: number; readonly atUs: number; isBrief: boolean } | null;
}

/** A placeholder for a leader that has resigned or left. No node waits for it to return. */
const RELEASED: Leader = { hasLeft: true };

/**
 * Decides in which elections of workers and items this node gives way to the preferred leader after
 * an outage or a start (candidate.C6, C7). The preferred leader is the last known leader, or the
 * next in line if that has a higher priority. The voters have no bids at such a time, so the first
 * node to reach them would otherwise win every job.
 *
 * This class only ranks bids lower and delays wins, as a slow network could. No lease relies on it.
 */
export class PreferredLeaders {
  readonly #renewUs: number;
  readonly #memories = new Map<string, Memory>();
  readonly #leaders = new Map<string, Leader>();
  /** The names whose commit is delayed, and which must be checked again when the wait is over. */
  #delayed = new Set<string>();
  #members: ReadonlyMap<string, Member> = new Map();
  #comebacks = 0;
  /** What `#comebacks` was after the last outage, and after the one before it. */
  #lastOutage = 0;
  #previousOutage = 0;
  #wait: { readonly untilUs: number; readonly isStart: boolean } | null = null;

  constructor(renewUs: number) {
    this.#renewUs = renewUs;
  }

  /** Starts to track the leader of `name`. Call it for each bid for a worker or an item. */
  add(name: string): void {
    if (this.#memories.has(name)) return;
    const comebacks = this.#comebacks;
    this.#memories.set(name, { comebacks, isPreferred: false, leader: null, term: 0, won: null });
  }

  delete(name: string): void {
    this.#memories.delete(name);
  }

  onView(members: ReadonlyMap<string, Member>): void {
    this.#members = members;
    for (const [name, leader] of this.#leaders) {
      leader.hasLeft = members.get(name)?.state === 'left';
      if (leader.hasLeft || !members.has(name)) this.#leaders.delete(name);
    }
  }

  /** Begins the wait for preferred leaders when the quorum returns, unless one is under way. */
  onComeback({ waitUs, isStart }: Comeback, { elapsedUs }: Now): void {
    if (this.#members.size < 2 || elapsedUs < (this.#wait?.untilUs ?? -Infinity)) return;
    this.#comebacks += 1;
    this.#wait = { untilUs: elapsedUs + waitUs, isStart };
    if (!isStart) [this.#previousOutage, this.#lastOutage] = [this.#lastOutage, this.#comebacks];
  }

  /** When to call `takeDue`, on the monotonic clock. */
  get nextUs(): number {
    return this.#delayed.size > 0 ? this.#wait!.untilUs : Infinity;
  }

  /** Ends the wait for preferred leaders if it is over. @returns The names that it delayed. */
  takeDue({ elapsedUs }: Now): Iterable<string> {
    if (this.#wait === null || elapsedUs < this.#wait.untilUs) return [];
    const names = this.#delayed;
    this.#delayed = new Set();
    this.#wait = null;
    return names;
  }

  /**
   * Whether this node's bid ranks last among equal priorities, to let the preferred leader win.
   * That lasts beyond the wait for the preferred leader. Otherwise, if that leader has died, the
   * node whose wait ends first would get all its jobs.
   */
  yields(name: string): boolean {
    const memory = this.#memories.get(name);
    return memory !== undefined && memory.comebacks < this.#comebacks && !memory.isPreferred;
  }

  onWon({ name, term }: Candidacy, { elapsedUs }: Now): void {
    const memory = this.#memories.get(name);
    if (memory !== undefined) memory.won = { term, atUs: elapsedUs, isBrief: false };
  }

  onResign(name: string, { elapsedUs }: Now): void {
    const won = this.#memories.get(name)?.won ?? null;
    if (won !== null && elapsedUs < won.atUs + this.#renewUs) won.isBrief = true;
  }

  /**
   * Whether this node resigned just after it won, so that its bid ranks even behind those that
   * yield. The other nodes may never hear of so brief a leadership (link.K12), and would then go on
   * yielding to a node that resigns again and again.
   */
  hasLedBriefly(name: string): boolean {
    return this.#memories.get(name)?.won?.isBrief === true;
  }

  /** Whether this node must wait for the preferred leader. `takeDue` reports when the wait ends. */
  delays(candidacy: Candidacy, needed: number): boolean {
    const memory = this.#memories.get(candidacy.name);
    if (memory === undefined || candidacy.leads) return false;
    if (memory.leader !== RELEASED && this.#isReleased(candidacy, needed)) memory.leader = RELEASED;
    if (!this.#isWaiting(memory)) return false;
    this.#delayed.add(candidacy.name);
    return true;
  }

  /**
   * Remembers who leads an election, and whether this node is its preferred leader.
   *
   * @returns Whether this node's bid no longer ranks last, and so must be sent again.
   */
  note(candidacy: Candidacy, { leader, term }: LeaderBelief, needed: number): boolean {
    const memory = this.#memories.get(candidacy.name);
    if (memory === undefined) return false;
    if (leader === null || !candidacy.isWanted) {
      if (!candidacy.isWanted && memory.comebacks === this.#comebacks) memory.isPreferred = false;
      return false;
    }
    // After a short outage, the voters may still report the former leader although it has lost its
    // lease. So a report without a new term does not end the wait.
    if (term <= memory.term && this.#wait !== null && memory.comebacks < this.#comebacks) {
      this.#delayed.add(candidacy.name);
      return false;
    }
    const isLater = memory.won !== null && term > memory.won.term;
    const hasYielded =
      this.yields(candidacy.name) || (isLater && this.hasLedBriefly(candidacy.name));
    if (isLater) memory.won = null;
    memory.comebacks = this.#comebacks;
    memory.isPreferred = isPreferred(candidacy, needed);
    memory.leader = this.#leaderCalled(leader);
    memory.term = term;
    return hasYielded && !candidacy.leads;
  }

  #isWaiting({ comebacks, isPreferred, leader }: Memory): boolean {
    if (this.#wait === null || comebacks === this.#comebacks) return false;
    if (this.#wait.isStart) return true;
    // This node waits for a preferred leader only after the first outage since it last saw a
    // leader. Otherwise a flapping network could keep the job from ever running.
    return comebacks >= this.#previousOutage && !isPreferred && leader?.hasLeft !== true;
  }

  /**
   * Whether the last leader released the name within the last renewal interval. A leader whose
   * session ran out does not count, because it was last heard a whole lease ago.
   */
  #isReleased(candidacy: Candidacy, needed: number): boolean {
    const isFresh = candidacy.agreed(
      needed,
      ({ vacantMs }) => (vacantMs > 0 && us(vacantMs) <= this.#renewUs) || null,
    );
    return isFresh === true;
  }

  #leaderCalled(name: string): Leader {
    if (this.#members.get(name)?.state === 'left') return RELEASED;
    return this.#leaders.getOrInsert(name, { hasLeft: false });
  }
}

/**
 * Whether this node is the preferred leader, which should lead after an outage. That is the current
 * leader, unless the node next in line has a higher priority. That node needs a majority of the
 * voters to say so, because when an outage begins, its own voter stops hearing better candidates.
 */
function isPreferred({ answers, intent, leads }: Candidacy, needed: number): boolean {
  return leads
    ? !answers.some(([, { next, nextPriority }]) => next !== '' && nextPriority > intent.priority)
    : answers.filter(([, { grant, outranked }]) => grant === 0 && outranked).length >= needed;
}
