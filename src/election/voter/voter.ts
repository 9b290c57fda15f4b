import type { Address } from '../../common/address.ts';
import { ms, type Now } from '../../common/clocks.ts';
import type { Random } from '../../common/random.ts';
import { StepLimit, TERM_STEP, CLOCK_TERMS_END } from '../../common/step-limit.ts';
import { Ballot, type Bidder, isLater } from './ballot.ts';
import type { ElectionConfig, Hold, PersistentState } from '../settings.ts';
import { VOTERS } from '../reconfiguration/configuration.ts';
import type { Generations } from './generations.ts';
import { Link, Urgency } from '../session/link.ts';
import type { Memory } from './durable-state.ts';
import {
  type Body,
  type Instance,
  type NodeState,
  type Received,
  type SavedRecord,
  type Send,
  type VoterState,
  voterState,
} from '../messages.ts';
import { keyOf, type Offer, Offers } from '../session/offers.ts';

/** Names that one voter keeps, besides the one for changes of the voters. */
const NAMES_MAX = 4_096;
/** For this many quarters of R, the last leader of a free name still matters (voter.V6). */
const VACANCY_CHECKS = 8;
/** Bytes of a record in a datagram, beside its name and value. */
const RECORD_BYTES = 32;
/** How many datagrams answer one question for records. */
export const RECALL_PARTS = 16;

/** One node's session. It ends at `untilUs` on the voter's monotonic clock. */
interface Session extends Bidder {
  readonly id: number;
  readonly names: Set<string>;
  /** States that could not be taken, or only in part (voter.V7, restart.R4). */
  readonly refused: Map<string, NodeState>;
  readonly link: Link<VoterState>;
  address: Address;
  isPrompt: boolean;
  untilUs: number;
  heardUs: number;
  /** Number of grants given in this session, over all names. */
  grants: number;
}

interface Options {
  readonly config: ElectionConfig;
  readonly random: Random;
  readonly memory: Memory;
  readonly generations: Generations;
  readonly send: Send;
  /** Whether this very process has failed or left, according to the membership. */
  readonly isGone: (instance: Instance) => boolean;
}

/** A voter's half of all sessions, and the names that it grants (session.S*, voter.V*). */
export class Voter {
  readonly #options: Options;
  readonly #offers: Offers;
  readonly #sessions = new Map<number, Session>();
  readonly #ofInstance = new Map<string, Session>();
  readonly #ballots = new Map<string, Ballot>();
  /** Names that were given up lately, and how many checks they have left. */
  readonly #vacated = new Map<string, number>();
  readonly #terms: StepLimit;
  /** States whose records were not written yet. They are in `refused`, too. */
  readonly #unsaved: { readonly session: Session; readonly state: NodeState }[] = [];
  #checkUs = -Infinity;
  /** The highest term that was ever recorded here, over all names. */
  highest: number;

  constructor(options: Options) {
    this.#options = options;
    this.#offers = new Offers(options.random);
    const { highest, records } = options.memory.state;
    this.highest = highest;
    this.#terms = new StepLimit(Math.max(CLOCK_TERMS_END, highest), TERM_STEP);
    for (const [name, record] of Object.entries(records)) this.#ballotFor(name)?.remember(record);
  }

  get records(): PersistentState['records'] {
    const saved = [...this.#ballots.values()].filter(({ record }) => record.term > 0);
    return Object.fromEntries(saved.map(({ name, record }) => [name, record]));
  }

  /** The holders of all names. */
  get holds(): readonly Hold[] {
    return [...this.#ballots.values()].flatMap(({ name, hold }) =>
      hold === null ? [] : [{ name, term: hold.term, instance: hold.to.instance }],
    );
  }

  // ── after a start ──

  /** Keeps names for their holders after a planned restart. `forUs`: the former lease time. */
  resume(holds: readonly Hold[], forUs: number, now: Now): void {
    const untilUs = now.elapsedUs + forUs;
    for (const { name, term, instance } of holds) {
      const offer = { instance, nonce: 0, id: -1 - this.#sessions.size, untilUs }; // not a real id
      const session = this.#ofInstance.get(keyOf(instance)) ?? this.#open(null, offer, now);
      session.untilUs = untilUs;
      session.heardUs = -Infinity; // not by this process
      this.#keep(name, session, term);
    }
  }

  /** Takes what another voter remembers. */
  remember(highest: number, records: Body<'recalled'>['records']): void {
    this.highest = Math.max(this.highest, highest);
    this.#terms.raise(highest);
    for (const { name, record } of records) this.#ballotFor(name)?.remember(record);
  }

  /** The highest term and the records of names above `after`, in parts that fit into a datagram. */
  *recall(
    after: string,
  ): Iterable<Pick<Body<'recalled'>, 'after' | 'highest' | 'records' | 'isLast'>> {
    const later = Object.entries(this.records)
      .filter(([name]) => name > after)
      .sort(([a], [b]) => (a < b ? -1 : 1));
    const [highest, budget] = [this.highest, this.#options.config.packetBudget / 2];
    let part = { after, highest, records: [] as { name: string; record: SavedRecord }[] };
    let [room, parts] = [budget, 1];
    for (const [name, record] of later) {
      const bytes = RECORD_BYTES + name.length + (record.value?.length ?? 0);
      if (bytes > room) {
        yield { ...part, isLast: false };
        if (parts === RECALL_PARTS) return;
        part = { after: part.records.at(-1)!.name, highest, records: [] };
        [room, parts] = [budget, parts + 1];
      }
      room -= bytes;
      part.records.push({ name, record });
    }
    yield { ...part, isLast: true };
  }

  // ── sessions ──

  hello(from: Address, hello: Received<'hello'>, now: Now): void {
    const { config, generations, send } = this.#options;
    const instance = { name: hello.from, boot: hello.boot };
    const former = this.#ofInstance.get(keyOf({ name: hello.from, boot: hello.former }));
    if (former !== undefined && hello.former !== hello.boot) this.#end(former);
    const { nonce, id } = this.#offers.to(instance, hello.nonce, config.leaseUs, now);
    send(from, { type: 'offer', nonce, id, generation: generations.own });
  }

  packet(from: Address, packet: Received<'packet'>, now: Now): void {
    const session = this.#sessions.get(packet.id) ?? this.#begin(from, packet.id, now);
    if (session === null) return this.#options.send(from, { type: 'gone', id: packet.id });
    if (packet.number > session.link.received) {
      session.untilUs = now.elapsedUs + this.#options.config.leaseUs;
      session.heardUs = now.elapsedUs;
      session.address = from;
    }
    session.link.oweAnswer();
    session.link.acknowledged(packet.received, packet.before, now);
    for (const state of session.link.take(packet.number, packet.states) ?? [])
      this.#take(session, state, now);
    this.#checkPromptness(session, now);
  }

  bye({ id, drainMs }: Body<'bye'>, now: Now): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    session.untilUs = Math.min(session.untilUs, now.elapsedUs + drainMs * 1_000);
    if (session.untilUs <= now.elapsedUs) this.#end(session);
  }

  /** Ends the sessions whose time is over. Call this before anything else. */
  expire(now: Now): void {
    for (const session of this.#sessions.values())
      if (now.elapsedUs >= session.untilUs) this.#end(session);
  }

  /** Sends what is owed. @returns When to call again. */
  flush(now: Now): number {
    if (this.#sessions.size === 0) return Infinity;
    this.#saveRecords(now);
    const isTime = now.elapsedUs >= this.#checkUs;
    if (isTime) {
      this.#checkUs = now.elapsedUs + this.#options.config.renewUs / 4;
      this.#forgetFormer();
    }
    let nextUs = this.#checkUs;
    for (const session of this.#sessions.values()) {
      if (isTime) {
        for (const state of [...session.refused.values()].slice(0, 64))
          this.#take(session, state, now);
        this.#checkPromptness(session, now);
      }
      if (session.id >= 0) session.link.flush(now, false, session.isPrompt);
      nextUs = Math.min(nextUs, session.untilUs, session.link.nextUs);
    }
    return nextUs;
  }

  #begin(from: Address, id: number, now: Now): Session | null {
    const offer = this.#offers.accept(id, now);
    if (offer === null) return null;
    const older = this.#ofInstance.get(keyOf(offer.instance));
    const session = this.#open(from, offer, now);
    if (older === undefined) return session;
    for (const name of older.names) {
      const { hold } = this.#ballots.get(name)!;
      if (hold?.to === older) this.#keep(name, session, hold.term);
    }
    this.#end(older);
    return session;
  }

  #keep(name: string, session: Session, term: number): void {
    session.names.add(name);
    this.#ballotFor(name)?.keepFor(session, term);
  }

  #open(from: Address | null, { id, instance }: Offer, now: Now): Session {
    const { config, memory, generations, send } = this.#options;
    const link = new Link<VoterState>({
      renewUs: config.renewUs,
      // Each answer also has the generation of every voter, which takes 9 bytes.
      budget: () => config.packetBudget - 9 * memory.state.configuration.voters.length,
      stateOf: (name, at) => this.#stateFor(session, name, at),
      sizeOf: (state) => voterState.bytesOf(state) + 1,
      send: (part) => {
        const { voters } = memory.state.configuration;
        const latest = voters.map((voter) => generations.of(voter));
        send(session.address, { type: 'answer', id, generations: latest, ...part });
      },
    });
    const session: Session = {
      id,
      instance,
      link,
      address: from ?? '',
      names: new Set(),
      refused: new Map(),
      isPrompt: true,
      untilUs: now.elapsedUs + config.leaseUs,
      heardUs: now.elapsedUs,
      grants: 0,
      nextGrant: () => (session.grants += 1),
      sendState: (name, isNews) => link.mark(name, isNews ? Urgency.news : Urgency.now),
    };
    this.#sessions.set(id, session);
    this.#ofInstance.set(keyOf(instance), session);
    return session;
  }

  #end(session: Session): void {
    this.#sessions.delete(session.id);
    session.refused.clear();
    const key = keyOf(session.instance);
    if (this.#ofInstance.get(key) === session) this.#ofInstance.delete(key);
    for (const name of session.names) {
      const ballot = this.#ballots.get(name)!;
      ballot.leave(session);
      this.#recordVacancy(ballot);
      this.#forget(ballot);
    }
  }

  // ── names ──

  #take(session: Session, state: NodeState, now: Now): void {
    if (state.role === 'none' && !this.#ballots.has(state.name))
      return void session.refused.delete(state.name);
    const ballot = this.#ballotFor(state.name, state.role === 'watch');
    const kept = ballot === null ? null : this.#kept(session, ballot, state);
    session.refused.delete(state.name);
    if (kept !== state && state.role !== 'none' && session.refused.size < NAMES_MAX)
      session.refused.set(state.name, state);
    if (ballot === null || kept === null) return;
    if (state.role === 'none') session.names.delete(state.name);
    else session.names.add(state.name);
    const term = ballot.take(session, kept, now);
    this.highest = Math.max(this.highest, term);
    this.#recordVacancy(ballot);
    this.#forget(ballot);
  }

  /** Writes all new records at once, because each write takes milliseconds (restart.R4). */
  #saveRecords(now: Now): void {
    const unsaved = this.#unsaved.splice(0).filter(({ session, state }) => {
      const ballot = this.#ballots.get(state.name); // gone if the leader has released the name
      const isPresent = session.refused.get(state.name) === state && ballot?.hold?.to === session;
      return isPresent && isLater(state.record!, ballot.record); // of the present leader (record.D1)
    });
    if (unsaved.length === 0) return;
    const records = unsaved.map(({ state: { name, record } }) => [name, record!] as const);
    if (!this.#options.memory.save(Object.fromEntries(records))) return; // tried again each R/4
    for (const { session, state } of unsaved) this.#take(session, state, now);
  }

  /** The state without a term that is too high, and without what is not on the disk. */
  #kept(session: Session, ballot: Ballot, state: NodeState): NodeState {
    const { memory } = this.#options;
    const { name, record, term } = state;
    if (term === 0) return state;
    // A node that may change the voters needs a majority that can write the next list (config.P8).
    const mustWrite = name === VOTERS && ballot.hold?.term !== term;
    if (this.#terms.filter([term], (of) => of).length === 0 || !memory.reserve(term, mustWrite))
      return { ...state, grant: 0, term: 0 };
    if (record === null || !isLater(record, ballot.record)) return state;
    if (memory.state.records[name] === record) return state;
    this.#unsaved.push({ session, state });
    return { ...state, record: null };
  }

  /** @param isWatched A node only wants to hear who leads. That takes no place from candidates. */
  #ballotFor(name: string, isWatched = false): Ballot | null {
    let ballot = this.#ballots.get(name);
    if (ballot !== undefined) return ballot;
    if (isWatched && this.#ballots.size >= NAMES_MAX / 2) return null;
    if (this.#ballots.size >= NAMES_MAX + Number(this.#ballots.has(VOTERS)) && name !== VOTERS) {
      const unused = [...this.#ballots.values()].filter(({ isIdle }) => isIdle);
      if (unused.length === 0) return null;
      const oldest = unused.reduce((a, b) => (b.record.term < a.record.term ? b : a));
      this.#ballots.delete(oldest.name);
      this.#options.memory.forget(oldest.name);
    }
    ballot = new Ballot(name);
    this.#ballots.set(name, ballot);
    return ballot;
  }

  #recordVacancy(ballot: Ballot): void {
    if (ballot.remembersFormer && !this.#vacated.has(ballot.name))
      this.#vacated.set(ballot.name, VACANCY_CHECKS);
  }

  /** What the last leader did counts for a short time only (voter.V6). */
  #forgetFormer(): void {
    for (const [name, checks] of this.#vacated) {
      const ballot = this.#ballots.get(name);
      if (checks > 0 && ballot?.remembersFormer === true) this.#vacated.set(name, checks - 1);
      else {
        this.#vacated.delete(name);
        if (ballot?.remembersFormer === true) ballot.forgetFormer();
      }
    }
  }

  #forget(ballot: Ballot): void {
    if (ballot.isIdle && ballot.record.term === 0) this.#ballots.delete(ballot.name);
  }

  #stateFor(session: Session, name: string, now: Now): VoterState {
    const ballot = this.#ballots.get(name) ?? new Ballot(name);
    const { lead, vacancy, record, bids } = ballot;
    const grant = ballot.grantOf(session);
    const state: VoterState = {
      name,
      highest: this.highest,
      grant: grant?.number ?? 0,
      term: grant?.term ?? 0,
      bids,
      leader: '',
      leaderTerm: 0,
      vacantMs: 0,
      next: '',
      outranked: false,
      nextPriority: 0,
      record: grant === null || record.term === 0 ? null : record,
    };
    if (grant === null) {
      if (lead === null) return state;
      return { ...state, leader: lead.to.instance.name, leaderTerm: lead.term };
    }
    if (grant.term === 0) {
      if (vacancy === null) return state;
      const agoMs = Math.max(1, Math.round(ms(now.elapsedUs - vacancy.sinceUs)));
      const vacantMs = agoMs === Infinity ? 0 : Math.min(agoMs, 0xffff_ffff);
      return { ...state, leader: vacancy.leader, leaderTerm: vacancy.term, vacantMs };
    }
    const next = grant.next?.instance.name ?? '';
    const nextPriority = grant.next === null ? 0 : ballot.priorityOf(grant.next);
    const known = state.record === null ? null : { ...state.record, value: null };
    return { ...state, next, outranked: grant.isOutranked, nextPriority, record: known };
  }

  /** A node that may be dead should get no promises (voter.V2). */
  #checkPromptness(session: Session, now: Now): void {
    const patienceUs = 2 * this.#options.config.renewUs;
    const isPrompt =
      now.elapsedUs - session.heardUs < patienceUs &&
      session.link.stalledUs(now) <= patienceUs &&
      !this.#options.isGone(session.instance);
    if (isPrompt === session.isPrompt) return;
    session.isPrompt = isPrompt;
    for (const name of session.names) this.#ballots.get(name)!.choose();
  }
}
