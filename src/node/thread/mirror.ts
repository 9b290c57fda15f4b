import { ms } from '../../common/clocks.ts';
import type { Standby } from '../../common/handover.ts';
import type { Member } from '../../common/member.ts';
import type { Runtime } from '../../common/runtime.ts';
import type { NoLeaderReason } from '../../election/host.ts';
import { readClocks } from '../../election/session/voter-clock.ts';
import type { SelfState } from '../../membership/host.ts';
import { ownerOf, saidBy } from '../driver/leader-info.ts';
import type { LeaderEvent } from '../events/types.ts';
import type { LeaderInfo, Owner, VoterClocks } from '../backend.ts';
import type { NodeSettings } from '../options/options.ts';
import type { ClusterView, NameView } from './messages.ts';

/** Members are frozen, and a clone is not. */
export const freezeMember = (member: Member): Member => (
  Object.freeze(member.tags),
  Object.freeze(member)
);

/**
 * A copy of the node's state, as of the last message that was delivered. The copy agrees with the
 * event that is being handled, and does not change within one function. Reading it never waits for
 * the node's thread.
 */
export class Mirror {
  /** The event `leader` whose listeners run now. The node may have gone on within its step. */
  leaderEvent: LeaderEvent | null = null;
  cluster: ClusterView;
  state: SelfState = 'joining';
  readonly #name: string;
  readonly #runtime: Pick<Runtime, 'now'>;
  readonly #members = new Map<string, Member>();
  readonly #names = new Map<string, NameView>();
  /** The tenures that the application has ended, until the node shows that too: election → term. */
  readonly #ended = new Map<string, number>();
  #list: readonly Member[] | null = null;

  constructor(settings: NodeSettings, runtime: Pick<Runtime, 'now' | 'boot'>) {
    const { name, bind: address, tags, election } = settings;
    this.#name = name;
    this.#runtime = runtime;
    this.setMember({ name, address, state: 'left', tags, boot: runtime.boot, incarnation: 0 });
    this.cluster = {
      voters: [],
      hasQuorum: false,
      silentVoters: [],
      obstacle: null,
      isUnelectable: false,
      longestLeaseMs: ms(election.leaseUs),
      cordonReason: null,
      clocks: new Map(),
    };
  }

  // ── reading ──

  self(): Member {
    return this.#members.get(this.#name)!;
  }

  members(): readonly Member[] {
    return (this.#list ??= Object.freeze(
      [...this.#members.values()].sort((a, b) => (a.name < b.name ? -1 : 1)),
    ));
  }

  voterClocks(): VoterClocks {
    const { voters, hasQuorum, clocks } = this.cluster;
    return { voters, hasQuorum, ...readClocks(clocks, this.#runtime.now()) };
  }

  knownLeader(name: string): LeaderInfo {
    let view = this.#names.get(name);
    if (view !== undefined && this.leaderEvent?.election === name)
      view = { ...view, ...this.leaderEvent };
    const { term = 0, since = this.#runtime.now().wallMs } = view ?? {};
    const leader = this.#ended.has(name) ? null : (view?.leader ?? null);
    const reason = leader === null ? this.#whyNobody(view) : null;
    const said = saidBy(leader, name, term, this.#members);
    return { known: leader !== null, name: leader, term, since, ...said, reason };
  }

  /** @param ownTerm The term in which this node leads `name`, if it does. */
  knownOwner(name: string, ownTerm: number | undefined): Owner | null {
    const view = this.#names.get(name);
    if (view?.isCurrent !== true || view.leader === null) return null;
    const isSelf = view.leader === this.#name;
    if (isSelf && view.term !== ownTerm) return null;
    return ownerOf(name, view.term, this.#members.get(view.leader), isSelf);
  }

  standby(name: string): Standby | null {
    return this.#names.get(name)?.standby ?? null;
  }

  /**
   * An obstacle to all elections comes and goes without a message for each of them. So the
   * cluster's view overrides the reason in `view`.
   */
  #whyNobody(view: NameView | undefined): NoLeaderReason {
    const { obstacle, isUnelectable } = this.cluster;
    if (obstacle !== null) return obstacle;
    const reason = view === undefined ? 'unknown' : (view.reason ?? 'electing');
    if (reason === 'no-quorum' || reason === 'recovering') return 'unknown';
    return reason === 'electing' && isUnelectable ? 'no-quorum' : reason;
  }

  // ── changes ──

  /** @param changes A name stands for a member that is forgotten. */
  onMembers(changes: readonly (Member | string)[], state: SelfState): void {
    this.state = state;
    for (const change of changes)
      if (typeof change !== 'string') this.setMember(change);
      else if (this.#members.delete(change)) this.#list = null;
  }

  setMember(member: Member): void {
    // A caller's own change of the tags must not come undone by an older message.
    const known = this.#members.get(member.name);
    if (member.name === this.#name && member.incarnation < (known?.incarnation ?? 0)) return;
    this.#members.set(member.name, freezeMember(member));
    this.#list = null;
  }

  /** @param view Null if the node has forgotten the name. */
  onName(name: string, view: NameView | null): void {
    if (view === null) this.#names.delete(name);
    else this.#names.set(name, view);
    if (view?.leader !== this.#name || view.term !== this.#ended.get(name))
      this.#ended.delete(name);
  }

  /** The application has released a lease, and must not find itself as the leader any more. */
  onJobEnded(name: string, term: number): void {
    const view = this.#names.get(name);
    if (view?.leader === this.#name && view.term === term) this.#ended.set(name, term);
  }

  /** The node is about to ask the voters about `name`, and forgets what they said long ago. */
  onAsked(name: string): void {
    const view = this.#names.get(name);
    if (view?.isCurrent === false)
      this.#names.set(name, { ...view, leader: null, term: 0, reason: 'unknown' });
  }

  /** Call this when the node has stopped. The members stay as they were last. */
  end(): void {
    this.cluster = { ...this.cluster, hasQuorum: false, obstacle: null };
    this.#names.clear();
  }
}
