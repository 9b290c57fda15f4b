import { MANY_MEMBERS, type Member } from '../../common/member.ts';
import type { MemberEvent } from './types.ts';

export interface MemberFacts extends Omit<Member, 'name'>, Omit<MemberEvent, 'member'> {
  readonly member: string;
  readonly memberInstance: string;
}

/** Many members have failed together, or are back. */
export interface MembersFacts {
  readonly state: 'failed' | 'alive';
  readonly members: readonly string[];
  /** Those that are back with a new process. */
  readonly restarted: readonly string[];
}

export interface MemberLines {
  /** @param isSummedUp A line about many members stands for this one. */
  one(facts: MemberFacts, isSummedUp: boolean): void;
  many(facts: MembersFacts): void;
}

/**
 * Gives members that fail together one line of the log, and one when they are back. A failure that
 * may be one of many waits for `flush`, and any other is written at once.
 */
export class MemberLog {
  readonly #lines: MemberLines;
  readonly #running = new Set<string>();
  readonly #suspects = new Set<string>();
  /** The instance of each member that has failed among many and is not back, by name. */
  readonly #lost = new Map<string, string>();
  /** The lines that wait, by member. */
  readonly #failures = new Map<string, MemberFacts>();
  readonly #returns = new Map<string, MemberFacts>();
  #hasFailureSinceFlush = false;

  constructor(lines: MemberLines) {
    this.#lines = lines;
  }

  add(facts: MemberFacts): void {
    const { member, state } = facts;
    if (this.#failures.has(member) || (this.#returns.has(member) && state !== 'alive'))
      this.flush();
    if (state === 'suspect') this.#suspects.add(member);
    else this.#suspects.delete(member);
    if (state === 'failed' && this.#running.has(member)) this.#onFailure(facts);
    else if (state === 'alive' && this.#lost.has(member) && !this.#returns.has(member)) {
      this.#returns.set(member, facts);
      if (this.#returns.size === this.#lost.size) this.#flushReturns();
    } else this.#lines.one(facts, false);
    if (state === 'alive' || state === 'suspect') this.#running.add(member);
    else this.#running.delete(member);
    if (state === 'left') this.forget(member);
  }

  forget(member: string): void {
    this.#lost.delete(member);
  }

  /** Call this when the members have settled, and when the node closes. */
  flush(): void {
    this.#flushReturns();
    const failures = [...this.#failures.values()];
    this.#failures.clear();
    this.#hasFailureSinceFlush = false;
    if (!this.#writeEach(failures)) return;
    for (const { member, memberInstance } of failures) this.#lost.set(member, memberInstance);
    this.#lines.many({ state: 'failed', members: namesOf(failures), restarted: [] });
  }

  #onFailure(facts: MemberFacts): void {
    const hasCompany =
      facts.mayBeCutOff === true || this.#suspects.size > 0 || this.#hasFailureSinceFlush;
    this.#hasFailureSinceFlush = true;
    if (hasCompany && this.#running.size + this.#failures.size >= MANY_MEMBERS)
      this.#failures.set(facts.member, facts);
    else this.#lines.one(facts, false);
  }

  #flushReturns(): void {
    const returns = [...this.#returns.values()];
    const restarted = returns.filter((one) => this.#lost.get(one.member) !== one.memberInstance);
    this.#returns.clear();
    for (const { member } of returns) this.forget(member);
    if (!this.#writeEach(returns)) return;
    this.#lines.many({ state: 'alive', members: namesOf(returns), restarted: namesOf(restarted) });
  }

  /** @returns Whether they are many. */
  #writeEach(all: readonly MemberFacts[]): boolean {
    const areMany = all.length >= MANY_MEMBERS;
    for (const facts of all) this.#lines.one(facts, areMany);
    return areMany;
  }
}

const namesOf = (all: readonly MemberFacts[]): string[] => all.map(({ member }) => member).sort();
