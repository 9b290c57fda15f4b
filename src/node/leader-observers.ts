import type { Member } from '../common/member.ts';
import type { Election } from '../election/election.ts';
import type { ElectionChange } from '../election/host.ts';
import type { Now } from '../common/clocks.ts';
import type { LeaderEvent } from './events.ts';
import type { LeaderInfo } from './leader-info.ts';
import { payloadOf } from './tags.ts';

/**
 * For how many elections the leader is remembered. This is enough for all that a node can follow,
 * lead or be a candidate for.
 */
export const BELIEFS_MAX = 8_192;

/** Who leads each election, as far as this node knows. */
export class LeaderObservers {
  readonly #beliefs = new Map<string, LeaderInfo>();
  readonly #followed = new Set<string>();
  /** Gets each change of a name that is followed. */
  onChange: (name: string, leader: LeaderInfo) => void = () => {};
  /**
   * True once there were too many names. The node reports this once and follows no further names.
   */
  #isFull = false;

  /**
   * Makes this node follow the leader of `name`.
   *
   * @param watch Tells the election to follow the name. Returns false if there are too many names.
   * @returns False if there are too many names and this was not reported before.
   */
  follow(name: string, watch: () => boolean): boolean {
    if (this.#isFull || this.#followed.has(name)) return true;
    // First, because `watch` may call a listener that asks again.
    this.#followed.add(name);
    if (watch()) return true;
    this.#isFull = true;
    this.#followed.delete(name);
    return false;
  }

  /** How many names are followed. */
  get followed(): number {
    return this.#followed.size;
  }

  isFollowed(name: string): boolean {
    return this.#followed.has(name);
  }

  /** @returns The event for the listeners of `leader`. */
  onLeader(
    change: ElectionChange & { readonly type: 'leader' },
    members: ReadonlyMap<string, Member>,
    wallMs: number,
  ): LeaderEvent {
    const { name: election, leader, term, reason } = change;
    const previous = this.#beliefs.get(election)?.name ?? null;
    this.#notify(election, {
      known: leader !== null,
      name: leader,
      term,
      since: wallMs,
      ...saidBy(leader, election, term, members),
      reason,
    });
    return { election, leader, previous, term, reason };
  }

  /** Updates what is known about a leader if its address or payload has changed. */
  onMember(before: Member | null, after: Member): void {
    if (before === null || (before.address === after.address && before.tags === after.tags)) return;
    for (const [election, belief] of this.#beliefs) {
      if (belief.name !== after.name) continue;
      const said = {
        address: after.address,
        payload: payloadOf(after.tags, election, belief.term),
      };
      if (said.address !== belief.address || said.payload !== belief.payload)
        this.#notify(election, { ...belief, ...said });
    }
  }

  beliefOf(
    name: string,
    election: Election,
    members: ReadonlyMap<string, Member>,
    now: Now,
  ): LeaderInfo {
    const { leader, term, reason } = election.leaderOf(name);
    return {
      known: leader !== null,
      name: leader,
      term,
      since: this.#beliefs.get(name)?.since ?? now.wallMs,
      ...saidBy(leader, name, term, members),
      reason,
    };
  }

  #notify(name: string, belief: LeaderInfo): void {
    if (this.#beliefs.size >= BELIEFS_MAX && !this.#beliefs.has(name))
      this.#beliefs.delete(this.#beliefs.keys().next().value!);
    this.#beliefs.set(name, belief);
    if (this.#followed.has(name)) this.onChange(name, belief);
  }

  /** The elections that the application has asked about or taken part in. */
  get names(): Set<string> {
    return new Set([...this.#followed, ...this.#beliefs.keys()]);
  }

  end(): void {
    this.onChange = () => {};
  }
}

function saidBy(
  leader: string | null,
  election: string,
  term: number,
  members: ReadonlyMap<string, Member>,
): Pick<LeaderInfo, 'address' | 'payload'> {
  const member = leader === null ? undefined : members.get(leader);
  return member === undefined
    ? { address: null, payload: null }
    : { address: member.address, payload: payloadOf(member.tags, election, term) };
}
