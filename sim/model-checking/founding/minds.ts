import { type Bits, bit, subsetsOf } from './bits.ts';
import type { Answer, Founder, Memory, View } from './founder.ts';

/** All that a replica may hear at one moment. Its members are any of those in `view`. */
export interface Hearsay {
  readonly view: View;
  readonly answers: readonly Answer[];
}

/** One way in which a replica can begin a cluster. */
export interface Decision {
  readonly voters: Bits;
  readonly members: Bits;
  readonly answer: Answer | null;
  readonly mind: number;
}

interface Outlook {
  readonly mind: number;
  readonly decisions: readonly Decision[];
}

interface Result {
  readonly memory: number;
  readonly voters: Bits;
}

interface Input {
  readonly view: View;
  readonly answer: Answer | null;
  /** The same with a quick look-up and all acks. These two bear only on the decision itself. */
  readonly best: Input | null;
  /** By the number of the memory before. */
  readonly results: Result[];
}

function cached<Key, Value>(cache: Map<Key, Value>, key: Key, make: () => Value): Value {
  let value = cache.get(key);
  if (value === undefined) cache.set(key, (value = make()));
  return value;
}

/**
 * A replica's inputs concern no other process until it begins a cluster. So a state of the model
 * has a mind for each replica: all the memories that it could have by now. That is the subset
 * construction, and spares the search their product. Minds are numbered, and 0 is a new process's.
 */
export class Minds {
  readonly #founder: Founder;
  readonly #self: Bits;
  readonly #memories: Memory[] = [];
  readonly #memoryNumbers = new Map<string, number>();
  readonly #twins = new Map<string, number>();
  readonly #minds: (readonly number[])[] = [];
  readonly #mindNumbers = new Map<string, number>();
  readonly #inputs = new Map<string, Input>();
  readonly #heard = new Map<string, { inputs: Set<Input>; outlooks: Map<number, Outlook> }>();
  readonly #later = new Map<number, number>();
  readonly #laterMinds = new Map<number, number>();

  constructor(founder: Founder, actor: number) {
    this.#founder = founder;
    this.#self = bit(actor);
    this.#mindOf([this.#remember()]);
  }

  get memories(): number {
    return this.#memories.length;
  }

  includes(mind: number, part: number): boolean {
    const [all, some] = [this.#minds[mind]!, this.#minds[part]!];
    if (mind === part || some.length >= all.length) return mind === part;
    let from = 0;
    return some.every((memory) => (from = all.indexOf(memory, from)) >= 0);
  }

  afterLease(mind: number): number {
    const later = (memory: number): number =>
      cached(this.#later, memory, () => {
        this.#memories[memory]!.restore();
        this.#founder.passLease();
        return this.#remember();
      });
    return cached(this.#laterMinds, mind, () =>
      this.#mindOf(new Set(this.#minds[mind]!.map(later))),
    );
  }

  /** Lets the replica hear any of this, at least once and in any order. */
  hear(mind: number, hearsay: Hearsay): Outlook {
    const { inputs, outlooks } = cached(this.#heard, JSON.stringify(hearsay), () => ({
      inputs: new Set(this.#inputsOf(hearsay)),
      outlooks: new Map<number, Outlook>(),
    }));
    return cached(outlooks, mind, () => {
      const open = new Set(this.#minds[mind]);
      const reached = new Set<number>();
      const decisions = new Map<string, Decision>();
      for (const from of open)
        for (const input of inputs) {
          const { memory, voters } = this.#resultOf(from, input);
          if (voters === 0) {
            reached.add(memory);
            open.add(memory);
          } else {
            const { view, answer } = input;
            const made = { voters, members: view.members, answer, mind: this.#mindOf([memory]) };
            cached(decisions, [voters, view.members, answer?.took, memory].join(), () => made);
          }
        }
      return { mind: this.#mindOf(reached), decisions: [...decisions.values()] };
    });
  }

  #inputsOf({ view: widest, answers }: Hearsay): Input[] {
    return subsetsOf(widest.members & ~this.#self).flatMap((others) => {
      const view = { ...widest, members: others | this.#self };
      const own = answers.map((one) => ({ ...one, confirming: one.confirming & others }));
      return [null, ...own].map((answer) => this.#inputOf(view, answer));
    });
  }

  #inputOf(view: View, answer: Answer | null): Input {
    return cached(this.#inputs, JSON.stringify([view, answer]), () => {
      const best = answer && { ...answer, took: 0, confirming: view.members & ~this.#self };
      const isBest = JSON.stringify(best) === JSON.stringify(answer);
      return { view, answer, best: isBest ? null : this.#inputOf(view, best), results: [] };
    });
  }

  #resultOf(memory: number, input: Input): Result {
    return (input.results[memory] ??= this.#judge(memory, input));
  }

  /** Running the shipped code takes most of the time, so equal cases share one run. */
  #judge(memory: number, input: Input): Result {
    const { view, answer, best } = input;
    const twin = cached(this.#twins, this.#memories[memory]!.lasting, () => memory);
    if (answer !== null && twin !== memory) return this.#resultOf(twin, input);
    if (best !== null && this.#resultOf(memory, best).voters === 0)
      return this.#resultOf(memory, best);
    this.#memories[memory]!.restore();
    const voters = this.#founder.judge(view, answer);
    return { memory: this.#remember(), voters };
  }

  #remember(): number {
    const memory = this.#founder.remember();
    return cached(this.#memoryNumbers, memory.key, () => this.#memories.push(memory) - 1);
  }

  #mindOf(memories: Iterable<number>): number {
    const sorted = [...memories].sort((a, b) => a - b);
    return cached(this.#mindNumbers, sorted.join(), () => this.#minds.push(sorted) - 1);
  }
}
