import { hash32 } from '../../common/hash.ts';
import type { Context, SeedOrigin } from '../context.ts';
import { memberHash } from '../dissemination/digest.ts';
import type { SyncReply, SyncRequest } from '../wire/messages.ts';

/** Clusters whose ages differ by less count as equally old, because an age takes time to arrive. */
const SAME_AGE_MS = 1_000;
/**
 * For this long after it joined, a node still leaves when it meets an older cluster with other
 * voters.
 */
const STARTING_US = 60_000_000;

/** What a node tells others about its cluster. */
export interface Founding {
  /** The voters that the cluster was created with, as text; '' if the node does not know any. */
  readonly voters: string;
  /** How long ago the cluster was created; 0 while the node is still joining. */
  readonly ageMs: number;
  /** A hash of the voters in force, as text; 0 if they are the first ones, or not known. */
  readonly presentHash: number;
}

interface OtherCluster extends Founding {
  readonly from: string;
  /** The sender is the only running member. */
  readonly isAlone: boolean;
}

/** What a message says about its sender's cluster. */
export function clusterOf(message: SyncRequest | SyncReply): OtherCluster {
  const { from, boot, incarnation, digest, voters, ageMs, presentHash } = message;
  const isAlone = digest === memberHash({ name: from, boot, incarnation });
  return { voters: voters ?? '', ageMs, presentHash, from, isAlone };
}

/** What a node does when it meets a cluster with other first voters. */
export type Verdict =
  | 'ask-again' // this node has taken over the other cluster's voters, and may join it
  | 'wait' // the other node is still joining, too, but has precedence
  | 'apart' // one cluster was founded twice, which this class has reported
  | 'leave' // the other cluster is older
  | 'stay'; // this node's cluster is older, both have existed for long, or they met by chance

/** The voters of a list, or the founder of a cluster that `init` has created. */
const namesIn = (voters: string): readonly string[] => voters.split(/[, ]/);

/**
 * Keeps clusters with different first voters apart (member.J3). Majorities of two different lists
 * may have no voter in common, so two leaders would be possible. The older cluster stays, and a
 * node that has just started leaves. Nodes without voters of their own learn the list and pass it
 * on. So does a node that was given the voters that are in force now (member.J5).
 *
 * This class only compares the lists, as text.
 */
export class FirstVoters {
  readonly #ctx: Context;
  /** The list that this node was started with; '' for none. */
  #configured: string;
  #voters: string;
  /** The voters in force; '' if this node does not know them. */
  #present = '';
  /** The election goes by voters of this cluster, so this node cannot belong to another one. */
  #isKept = false;
  /** The list came from a node that was still joining, and that the cluster may refuse. */
  #isTentative = false;
  #foundedUs = Infinity;
  #joinedUs = Infinity;
  /** The age of the oldest cluster that refused this node while it was joining. */
  #refusedByAgeMs = 0;

  constructor(ctx: Context, configured: string) {
    this.#ctx = ctx;
    this.#configured = configured;
    this.#voters = configured;
    this.#publishHash();
  }

  get voters(): string {
    return this.#voters;
  }

  /** What this node tells others. The age is 0 until it has joined. */
  get founding(): Founding {
    const isChanged = this.#present !== '' && this.#present !== this.#voters;
    const presentHash = isChanged ? hash32(this.#present) : 0;
    return { voters: this.#voters, ageMs: this.#ageMs, presentHash };
  }

  setPresent(voters: string): void {
    this.#present = voters;
  }

  /** Whether this node's cluster began with the voters that are in force in the other one. */
  continues(theirs: Founding): boolean {
    return this.differFrom(theirs) && theirs.presentHash === hash32(this.#voters);
  }

  /**
   * Joins a cluster that this one `continues`. That is safe while both have the same voters, because
   * their majorities then overlap (member.J5).
   *
   * @returns False if this one has changed its voters since.
   */
  adopt({ voters, from: by }: OtherCluster): boolean {
    const { host } = this.#ctx;
    const ours = this.#voters;
    if (host.hasFirstVoters?.() !== true) {
      host.notify({ type: 'founded-twice', by, voters: ours, isLater: true });
      return false;
    }
    if (this.#configured !== '') this.#configured = voters;
    this.#present = ours; // so the members of this node follow it
    this.#foundedUs = this.#ctx.nowUs;
    this.#refusedByAgeMs = 0;
    this.#take(voters, false);
    host.notify({ type: 'present-voters', ours });
    return true;
  }

  /** Whether the other node's cluster was created with other voters. */
  differFrom({ voters }: Founding): boolean {
    return voters !== '' && this.#voters !== '' && voters !== this.#voters;
  }

  /** Whether a member with this hash has another list. */
  isOther(hash: number): boolean {
    return hash !== 0 && hash !== this.#ctx.votersHash;
  }

  /** Forgets the cluster, because this node joins again, perhaps another one. */
  reset(): void {
    this.#take(this.#configured, false);
    this.#foundedUs = Infinity;
    this.#refusedByAgeMs = 0;
  }

  /** Call this when the election has learned who votes. */
  keep(): void {
    this.#isKept = true;
  }

  joined(): void {
    this.#joinedUs = this.#ctx.nowUs;
    this.#foundedUs = Math.min(this.#foundedUs, this.#ctx.nowUs);
  }

  /**
   * Called when the other node has become a member. The united cluster is as old as its oldest
   * part.
   */
  unite({ voters, ageMs }: Founding): void {
    if (this.#voters === '' && voters !== '')
      this.#take(voters, ageMs === 0 && this.#ctx.lifecycle === 'joining');
    else if (ageMs > 0) this.#isTentative = false;
    this.#foundedUs = Math.min(this.#foundedUs, this.#ctx.nowUs - ageMs * 1_000);
  }

  /** Whether an older cluster than the given one has refused this node while it was joining. */
  isRefusedBefore({ ageMs }: Founding): boolean {
    return this.#ctx.lifecycle === 'joining' && this.#refusedByAgeMs > ageMs;
  }

  /**
   * Whether this node must ask the sender about its cluster, because that cluster is older. A
   * single node cannot make a whole cluster ask.
   */
  mustAsk(theirs: OtherCluster): boolean {
    return (this.#isNew || !theirs.isAlone) && this.#yieldsTo(theirs);
  }

  #yieldsTo(theirs: OtherCluster): boolean {
    // A new node with the present list may have waited for longer than this one has run.
    if (theirs.voters === this.#present) return false;
    const isStarting = this.#isNew || this.#ctx.nowUs - this.#joinedUs < STARTING_US;
    return this.#configured !== '' && isStarting && this.#isYoungerThan(theirs);
  }

  /** Whether a cluster that was met in this way is the one that this node was meant to join. */
  #isMeant({ voters }: Founding, origin: SeedOrigin): boolean {
    if (origin !== 'discovered') return origin === 'given';
    // A second `init` names nobody of the first. A mistaken list has a voter of the right one.
    if (this.#voters.startsWith('#')) return true;
    const ours = namesIn(this.#voters);
    return namesIn(voters).some((name) => ours.includes(name));
  }

  judge(theirs: OtherCluster, origin: SeedOrigin = 'given'): Verdict {
    if (this.continues(theirs) && !this.adopt(theirs)) return 'apart';
    if (!this.differFrom(theirs) || this.#mayFollow(theirs)) {
      if (this.#voters !== theirs.voters) {
        this.#foundedUs = this.#ctx.nowUs;
        this.#take(theirs.voters, theirs.ageMs === 0);
      }
      return 'ask-again';
    }
    if (theirs.voters === this.#present && theirs.presentHash !== 0) {
      const { from: by, voters } = theirs;
      this.#ctx.host.notify({ type: 'founded-twice', by, voters, isLater: false });
      return 'apart';
    }
    if (!this.#yieldsTo(theirs) || !this.#isMeant(theirs, origin)) return 'stay';
    if (theirs.ageMs === 0) return 'wait';
    this.#refusedByAgeMs = Math.max(this.#refusedByAgeMs, theirs.ageMs);
    return 'leave';
  }

  #take(voters: string, isTentative: boolean): void {
    this.#voters = voters;
    this.#isTentative = isTentative;
    this.#publishHash();
    // The other members notice the new hash, and ask for the list.
    if (this.#ctx.lifecycle === 'joined') this.#ctx.spread(this.#ctx.own, null);
  }

  #publishHash(): void {
    this.#ctx.votersHash = this.#voters === '' ? 0 : hash32(this.#voters);
  }

  /**
   * A node without voters of its own may change its list until it has joined, and again when it is
   * alone.
   */
  #mayFollow(theirs: Founding): boolean {
    const { lifecycle, table } = this.#ctx;
    return (
      this.#configured === '' &&
      !this.#isKept &&
      (lifecycle === 'joining' ? this.#isTentative && theirs.ageMs > 0 : table.active.length === 0)
    );
  }

  /** Whether this node has never had another member. */
  get #isNew(): boolean {
    return this.#ctx.lifecycle === 'joining' || !this.#ctx.hasHadMembers;
  }

  get #ageMs(): number {
    if (this.#ctx.lifecycle === 'joining' || this.#isTentative) return 0;
    const ageMs = Math.floor((this.#ctx.nowUs - this.#foundedUs) / 1_000);
    return Math.min(0xffff_ffff, Math.max(1, ageMs));
  }

  /**
   * Between clusters that are equally old, a single node gives way to several. If that does not
   * decide, the longer list stays, since more nodes are likely to have it.
   */
  #isYoungerThan({ voters, ageMs, isAlone }: OtherCluster): boolean {
    const ours = this.#ageMs;
    const isJoining = ours === 0 || ageMs === 0;
    if (isJoining ? ours !== ageMs : Math.abs(ours - ageMs) > SAME_AGE_MS) return ours < ageMs;
    const areWeAlone = this.#ctx.table.active.length === 0;
    if (areWeAlone !== isAlone) return areWeAlone;
    return this.#voters.length === voters.length
      ? this.#voters > voters
      : this.#voters.length < voters.length;
  }
}
