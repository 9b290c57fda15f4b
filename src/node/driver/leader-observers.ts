import type { Member } from '../../common/member.ts';
import type { Election } from '../../election/election.ts';
import type { ElectionChange } from '../../election/host.ts';
import type { Now } from '../../common/clocks.ts';
import { whyNobodyIsElected } from './election-text.ts';
import type { LeaderEvent } from '../events/types.ts';
import { EchoBackoff, type EchoClock } from './echo-backoff.ts';
import { type LeaderInfo, saidBy } from './leader-info.ts';
import { haveSamePayloads, payloadOf } from './tags.ts';

/** Who leads each election, as far as this node knows. */
export class LeaderObservers {
  readonly #beliefs = new Map<string, LeaderInfo>();
  /** By election, for the leases of this node. */
  readonly #backoffs = new Map<string, EchoBackoff>();
  readonly #clock: EchoClock;
  /** Gets each change. */
  onChange: (name: string, leader: LeaderInfo) => void = () => {};

  constructor(clock: EchoClock) {
    this.#clock = clock;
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
    if (before === null || saysTheSame(before, after)) return;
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

  /**
   * Does the same for this node.
   *
   * @param held Its leases: election → term. A lost lease takes its payload along, and that change
   * must not name this node as the leader once more.
   */
  onSelf(before: Member | null, after: Member, held: ReadonlyMap<string, number>): void {
    if (before === null || saysTheSame(before, after)) return;
    const { name, address, tags } = after;
    for (const [election, term] of held) {
      const payload = payloadOf(tags, election, term);
      if (payload === payloadOf(before.tags, election, term) && address === before.address)
        continue;
      const backoff = this.#backoffs.getOrInsertComputed(
        election,
        () => new EchoBackoff(this.#clock),
      );
      backoff.onChange(() => {
        const belief = this.#beliefs.get(election);
        if (belief?.name === name) this.#notify(election, { ...belief, address, payload });
      });
    }
  }

  onLost(election: string): void {
    this.#backoffs.get(election)?.cancel();
    this.#backoffs.delete(election);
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

/** Other tags change often, and there may be thousands of names. */
const saysTheSame = (before: Member, after: Member): boolean =>
  before.address === after.address && haveSamePayloads(before.tags, after.tags);
