import { type Now, since2025Ms } from '../../common/clocks.ts';
import type { Random } from '../../common/random.ts';
import { majorityOf } from '../../common/majority.ts';
import { type Configuration, isNewer, type VoterList } from '../reconfiguration/configuration.ts';
import { TERM_STEP } from '../../common/step-limit.ts';
import type { Generations } from './generations.ts';
import type { Body, Received } from '../messages.ts';
import { drawId } from '../session/offers.ts';
import { RECALL_PARTS, type Voter } from './voter.ts';

/** Comes after all names, which consist of printable ASCII characters. */
const ALL_NAMES = '\x7f';

/** The answers of one voter so far. */
interface RecallProgress {
  /** The voter's records of names up to this one were read; `ALL_NAMES`: all. */
  after: string;
  /** The answers to the last question: after which name each begins → its last name. */
  readonly parts: Map<string, string>;
  remembers: boolean;
  /** The generation of the process that answered. */
  generation: number;
}

interface Question {
  readonly nonce: number;
  /** The voters of this list are asked, except this one. */
  readonly list: VoterList;
  readonly needed: number;
  /** After a restart without memory, the voter may go on with too few answers (restart.R3). */
  readonly isRestart: boolean;
  readonly progress: Map<string, RecallProgress>;
  /** When an answer came last, or this voter began to ask. */
  heardUs: number;
}

interface Options {
  readonly self: string;
  readonly leaseUs: number;
  readonly renewUs: number;
  readonly voter: Voter;
  readonly generations: Generations;
  readonly random: Random;
  readonly ask: (voter: string, message: Body<'recall'>) => void;
  /** Too few voters remember the last term, so terms go on from the wall clock (restart.R3). */
  readonly onForgotten: () => void;
  /** Writes down what was learned. False: that failed, and the voter may not serve. */
  readonly remember: () => boolean;
}

/**
 * What a voter does before it serves. After a start it waits until no lease can rest on what it
 * granted before (restart.R1). Then, and after each change of the voters, it asks other voters for
 * the terms and records that it may lack (restart.R2, config.P7).
 */
export class Recovery {
  readonly #options: Options;
  #waitsUntilUs = -Infinity;
  #question: Question | null = null;
  #askUs = -Infinity;
  /** This voter knows every term and record that it ever confirmed. */
  remembers: boolean;
  /** This node has a vote, or is to get one. Others ask nothing: there may be hundreds of them. */
  isNeeded = false;

  constructor(options: Options, remembers: boolean) {
    this.#options = options;
    this.remembers = remembers;
  }

  /** Whether the voter may answer, if it has a vote. */
  isReady(now: Now): boolean {
    return this.#question === null && now.elapsedUs >= this.#waitsUntilUs;
  }

  /** How much of the wait after the start is left. Microseconds. */
  waitsUs(now: Now): number {
    return Math.max(0, this.#waitsUntilUs - now.elapsedUs);
  }

  /** Begins the wait after a start. A longer wait that is under way goes on. */
  begin(waitUs: number, now: Now): void {
    this.#waitsUntilUs = Math.max(this.#waitsUntilUs, now.elapsedUs + waitUs);
  }

  /**
   * Asks for what this voter may lack. After a change of the voters, a majority of the former ones
   * must answer; after a start without memory, so many that one is in every majority.
   */
  ask(configuration: Configuration, now: Now): void {
    const { before, epoch, voters } = configuration;
    const { self, voter } = this.#options;
    // The lost voters may have recorded higher terms than any of the forced ones (config.F1).
    if (epoch > 0 && before === null)
      voter.remember(Math.max(voter.highest, since2025Ms(now)) + TERM_STEP / 2, []);
    const wasVoter = before?.voters.includes(self) === true;
    // Without its own memory, a voter of an even list might never find a majority of that list. The
    // question to the present voters then reaches a voter of every majority of either list.
    if (before !== null && (this.remembers || !wasVoter || before.voters.length % 2 === 1)) {
      const knowsItself = this.remembers && wasVoter;
      const needed = majorityOf(before.voters.length) - (knowsItself ? 1 : 0);
      this.#begin(before, needed, wasVoter && !knowsItself);
    } else if (epoch > 0 || !this.remembers) {
      // Only one of the forced voters may know the latest, so each asks all others (config.F1).
      const unasked = epoch > 0 ? 1 : majorityOf(voters.length) - 1;
      this.#begin(configuration, voters.length - unasked, true);
    }
  }

  /** @returns When to call again. */
  advance(now: Now): number {
    if (now.elapsedUs < this.#waitsUntilUs) return this.#waitsUntilUs;
    const question = this.#question;
    if (question === null || !this.isNeeded) return Infinity;
    question.heardUs = Math.min(question.heardUs, now.elapsedUs);
    this.#judge(question, now);
    if (this.#question === null) return Infinity;
    if (now.elapsedUs >= this.#askUs) {
      this.#askUs = now.elapsedUs + this.#options.renewUs / 4;
      for (const voter of this.#others(question)) this.#ask(question, voter);
    }
    return this.#askUs;
  }

  /** Takes an answer. There are several if the records do not fit into one datagram. */
  recalled(answer: Received<'recalled'>, now: Now): void {
    const question = this.#question;
    if (question === null || answer.nonce !== question.nonce) return;
    if (!question.list.voters.includes(answer.from) || isOlder(answer, question.list)) return;
    const progress = question.progress.get(answer.from) ?? {
      after: '',
      parts: new Map(),
      remembers: false,
      generation: Infinity,
    };
    question.progress.set(answer.from, progress);
    if (progress.after === ALL_NAMES) return;
    progress.remembers = answer.remembers;
    if (!answer.remembers) return;
    const { voter, generations } = this.#options;
    for (const known of answer.generations) {
      generations.learn(known.voter, known.generation);
      if (known.voter === answer.from) progress.generation = known.generation;
    }
    voter.remember(answer.highest, answer.records);
    question.heardUs = now.elapsedUs;
    const { parts } = progress;
    parts.set(answer.after, answer.isLast ? ALL_NAMES : (answer.records.at(-1)?.name ?? ''));
    for (let end = ''; (end = parts.get(progress.after) ?? '') > progress.after;)
      progress.after = end;
    if (parts.size === RECALL_PARTS) this.#ask(question, answer.from);
  }

  #begin(list: VoterList, needed: number, isRestart: boolean): void {
    this.#question = {
      nonce: drawId(this.#options.random),
      list,
      needed,
      isRestart,
      progress: new Map(),
      heardUs: Infinity,
    };
    this.#askUs = -Infinity;
  }

  #others({ list }: Question): readonly string[] {
    return list.voters.filter((name) => name !== this.#options.self);
  }

  #ask({ nonce, progress }: Question, voter: string): void {
    const known = progress.get(voter);
    if (known?.after === ALL_NAMES) return;
    known?.parts.clear();
    this.#options.ask(voter, { type: 'recall', nonce, after: known?.after ?? '' });
  }

  #judge(question: Question, now: Now): void {
    const { generations } = this.#options;
    // A process that was replaced may lack what the later one has confirmed (restart.R6).
    for (const [voter, { generation }] of question.progress)
      if (generation < generations.of(voter)) question.progress.delete(voter);
    const all = [...question.progress.values()];
    const complete = all.filter(({ after }) => after === ALL_NAMES);
    if (complete.length >= question.needed) return this.#end();
    if (!question.isRestart) return;
    // If too few voters remember, the order of terms rests on wall clocks (restart.R3).
    const answered = complete.length + all.filter(({ remembers }) => !remembers).length;
    const isLate = now.elapsedUs >= question.heardUs + this.#options.leaseUs;
    if (answered < this.#others(question).length && !isLate) return;
    this.#options.voter.remember(since2025Ms(now), []);
    this.#end();
    if (this.#question === null) this.#options.onForgotten();
  }

  #end(): void {
    if (!this.#options.remember()) return;
    this.#question = null;
    this.remembers = true;
  }
}

const isOlder = ({ epoch, listTerm: term, version }: Body<'recalled'>, list: VoterList): boolean =>
  isNewer(list, { epoch, term, version, voters: [] });
