import { reachedBy } from '../../common/majority.ts';
import { CLOCK_TERMS_END, TERM_STEP } from '../../common/step-limit.ts';
import { isLater } from '../voter/ballot.ts';
import { type NodeState, NO_RECORD, type SavedRecord, type VoterState } from '../messages.ts';

/** This node's bid and grant for one name at one voter, in the present session. */
interface Vote {
  /** All grants up to this number are given up. */
  readonly done: number;
  readonly grant: number;
  /** What the voter said first about this grant. */
  readonly promise: VoterState | null;
  /** The term that this node has committed the grant with; 0: none. */
  term: number;
  /** What the voter said last. */
  last: VoterState | null;
}

const newVote = (done = 0, last: VoterState | null = null): Vote => ({
  done,
  grant: 0,
  promise: null,
  term: 0,
  last,
});

/** One node in one election: as a candidate, then as the leader (candidate.C*, leader.L*). */
export class Candidacy {
  readonly name: string;
  /** The application wants to lead. */
  isWanted = false;
  /** The application wants to hear who leads. */
  isWatched = false;
  leads = false;
  /** The term that this node leads with, or would lead with. */
  term = 0;
  /** A resource has seen this term, so the next one must be higher (leader.L6). */
  seenTerm = 0;
  priority = 0;
  order = 0;
  successor = '';
  /** What the next leader will find; null until this leader has used the record. */
  record: SavedRecord | null = null;
  /** The latest record at the voters that elected this leader (record.D2). */
  found = NO_RECORD;
  /** When the lease ends that was won under an earlier configuration (config.L1). */
  formerEndUs = -Infinity;
  readonly #votes = new Map<string, Vote>();
  /** Makes the session send `voter` the present state. */
  readonly #sendState: (voter: string) => void;

  /**
   * @param grants The highest grant of each voter so far, over all names. Grants up to it are
   * given up: the voter may not know yet that an earlier candidacy has ended (link.K2).
   */
  constructor(name: string, grants: ReadonlyMap<string, number>, send: (voter: string) => void) {
    this.name = name;
    this.#sendState = send;
    for (const [voter, grant] of grants) this.#votes.set(voter, newVote(grant));
  }

  /** The application no longer needs this name. */
  get isIdle(): boolean {
    return !this.isWanted && !this.isWatched && !this.leads;
  }

  /** This node's present state for `voter`. `mayBid`: a majority of the voters answers. */
  stateFor(voter: string, mayBid: boolean): NodeState {
    const { done, grant, term } = this.#votes.get(voter) ?? newVote();
    const { name, order, priority, successor } = this;
    const role = this.leads
      ? 'lead'
      : this.isWanted && mayBid
        ? 'bid'
        : this.isWanted || this.isWatched
          ? 'watch'
          : 'none';
    const committed = term > 0 ? grant : 0;
    const record = this.leads && term > 0 ? this.record : null;
    return { name, role, done, order, grant: committed, term, priority, successor, record };
  }

  /** Takes what a voter says. Call `check` afterwards. */
  onVoterState(voter: string, state: VoterState): void {
    const before = this.#votes.get(voter) ?? newVote();
    const grant = state.grant > before.done ? state.grant : 0; // 0 if it was given up already
    const isNew = grant !== before.grant;
    const promise = grant > 0 ? state : null;
    const vote = isNew ? { done: before.done, grant, promise, term: 0, last: null } : before;
    vote.last = state;
    this.#votes.set(voter, vote);
    if (!this.leads && grant > 0 && state.outranked) this.release(voter); // candidate.C4
  }

  /** Drops the vote of `voter`, because the session with it has ended. */
  forget(voter: string): void {
    this.#votes.delete(voter);
  }

  /** Gives up the grant. It stops counting now, before the voter hears of it (leader.L5). */
  release(voter: string): void {
    const { done, grant, last } = this.#votes.get(voter) ?? newVote();
    this.#votes.set(voter, newVote(Math.max(done, grant), last));
    this.#sendState(voter);
  }

  /** Gives up all grants. The bids stay. */
  releaseAll(): void {
    for (const [voter, { grant }] of this.#votes) if (grant > 0) this.release(voter);
  }

  /** The voters at which this node holds the name with its term. */
  get holds(): readonly string[] {
    const voters: string[] = [];
    for (const [voter, { grant, term, last }] of this.#votes)
      if (grant > 0 && term === this.term && last?.term === term) voters.push(voter);
    return voters;
  }

  /**
   * Commits the grants. A candidate takes a term above the `highest` that came with each promise.
   * Later values include its own term. A leader keeps its term (candidate.C2, leader.L3).
   *
   * @param needed Number of voters that make a majority of `all` voters.
   * @returns Whether this node holds the name at a majority.
   */
  check(needed: number, all: number): boolean {
    const known = this.answers.map(([, { highest }]) => highest);
    const limit = Math.max(CLOCK_TERMS_END, reachedBy(needed, known)) + TERM_STEP;
    const granted = [...this.#votes].filter(
      ([, { grant, promise }]) => grant > 0 && promise!.highest <= limit, // candidate.C5
    );
    if (!this.leads) {
      if (granted.length < needed) return false;
      const highest = Math.max(
        this.seenTerm,
        ...granted.map(([, { promise }]) => promise!.highest),
      );
      if (this.term <= highest) this.term = highest + 1;
    }
    // If this node's clocks stood still, another one may have led meanwhile (leader.L3).
    const mayCommit = !this.leads || this.holds.length > all - needed;
    for (const [voter, vote] of granted) {
      if (vote.term === this.term || (!mayCommit && vote.promise!.term !== this.term)) continue;
      vote.term = this.term;
      this.#sendState(voter);
    }
    return this.holds.length >= needed;
  }

  /** Call this when a majority of the voters has confirmed the grants. */
  lead(): void {
    this.leads = true;
    this.found = this.promises
      .map(({ record }) => record ?? NO_RECORD)
      .reduce((latest, record) => (isLater(record, latest) ? record : latest), NO_RECORD);
  }

  /** What the voters in `holds` said when they promised the name. */
  get promises(): readonly VoterState[] {
    return this.holds.map((voter) => this.#votes.get(voter)!.promise!);
  }

  /** How many voters have that version of this leader's record, or a later one. */
  savedAt(version: number): number {
    return this.holds.filter((voter) => {
      const saved = this.#votes.get(voter)!.last?.record;
      return saved?.term === this.term && saved.version >= version;
    }).length;
  }

  /** The value that `of` reads from what `needed` or more voters have said; null: none. */
  agreed<T>(needed: number, of: (state: VoterState) => T | null): T | null {
    const said: T[] = [];
    for (const { last } of this.#votes.values()) {
      const one = last === null ? null : of(last);
      if (one !== null) said.push(one);
    }
    if (said.length < needed) return null;
    return said.find((one) => said.filter((other) => other === one).length >= needed) ?? null;
  }

  /** The last answer of each voter. */
  get answers(): readonly (readonly [voter: string, state: VoterState])[] {
    return [...this.#votes].flatMap(([voter, { last }]) => (last === null ? [] : [[voter, last]]));
  }
}
