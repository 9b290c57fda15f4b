import type { Member } from '../../common/member.ts';
import type { Election } from '../../election/election.ts';
import type { ElectionChange } from '../../election/host.ts';
import type { Now } from '../../common/clocks.ts';
import { whyNobodyIsElected } from '../diagnostics/election-text.ts';
import type { LeaderEvent } from '../events/types.ts';
import type { LeaderInfo } from './leader-info.ts';
import { haveSamePayloads, payloadOf } from '../tags.ts';

/** Who leads each election, as far as this node knows. */
export class LeaderObservers {
  readonly #beliefs = new Map<string, LeaderInfo>();
  /** Gets each change. */
  onChange: (name: string, leader: LeaderInfo) => void = () => {};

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
    if (before === null) return;
    // Other tags change often, and there may be thousands of names.
    if (before.address === after.address && haveSamePayloads(before.tags, after.tags)) return;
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

  isLeader(member: string): boolean {
    for (const { name } of this.#beliefs.values()) if (name === member) return true;
    return false;
  }

  beliefOf(
    name: string,
    election: Election,
    members: ReadonlyMap<string, Member>,
    now: Now,
  ): LeaderInfo {
    const { leader, term, reason } = election.leaderOf(name);
    // Voters that cannot record a term answer, but their election never ends.
    const isBlocked = reason === 'electing' && whyNobodyIsElected(election, now) !== null;
    return {
      known: leader !== null,
      name: leader,
      term,
      since: this.#beliefs.get(name)?.since ?? now.wallMs,
      ...saidBy(leader, name, term, members),
      reason: isBlocked ? 'no-quorum' : reason,
    };
  }

  #notify(name: string, belief: LeaderInfo): void {
    this.#beliefs.set(name, belief);
    this.onChange(name, belief);
  }

  /** The elections that the application has asked about or taken part in. */
  get names(): Set<string> {
    return new Set(this.#beliefs.keys());
  }

  forget(name: string): void {
    this.#beliefs.delete(name);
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
