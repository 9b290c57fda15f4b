/** How long a fault waits for a job to wait again, unless the job is known to be due. */
const TIMEOUT_US = 3_000_000;
/** A fault waits this long for a schedule that no fault has met yet. */
const DUE_SOON_US = 15_000_000;

/** A job that the faults of the leader aim at. A distribution is one, and so are all locks. */
export interface JobTarget {
  readonly name: string;
  readonly method: 'lead' | 'schedule' | 'distribute' | 'withLock';
  /** The election of its latest run. Null before a distribution has had one. */
  election: string | null;
  /** How often its last complete run waited; null before there was one. */
  waitsPerRun: number | null;
  /** How many faults were aimed at it, and how many of them met a run. */
  turns: number;
  hits: number;
  /** The time until a schedule is due; Infinity for other jobs. */
  dueInUs: () => number;
}

export const targetOf = (name: string, method: JobTarget['method']): JobTarget => ({
  name,
  method,
  election: method === 'distribute' ? null : name,
  waitsPerRun: null,
  turns: 0,
  hits: 0,
  dueInUs: () => Infinity,
});

/** Decides which job the next fault aims at. */
export interface Targets {
  of(election: string): JobTarget | undefined;
  /** @returns Null if there is no job yet. `timeoutUs`: then it strikes although none is at work. */
  choose(): { readonly target: JobTarget | null; readonly timeoutUs: number };
}

/** Every fault aims at one election. */
export function oneTarget(target: JobTarget, hasShortRuns: boolean): Targets {
  return {
    of: (election) => (election === target.election ? target : undefined),
    choose: () => ({ target, timeoutUs: hasShortRuns ? Infinity : TIMEOUT_US }),
  };
}

/** The jobs of a service, which become known as it starts them. The faults go to them in turn. */
export class ServiceTargets implements Targets {
  /** The elections in which a function of the service has run. */
  readonly #byElection = new Map<string, JobTarget>();
  readonly #byName = new Map<string, JobTarget>();
  readonly #wanted: readonly string[] | undefined;

  /** @param wanted The names of the jobs under test. Default: all. */
  constructor(wanted: readonly string[] | undefined) {
    this.#wanted = wanted;
  }

  /** A service may make up a lock's name for each request, so locks share one target. */
  add(name: string, method: JobTarget['method']): JobTarget {
    const key = method === 'withLock' && this.#wanted?.includes(name) !== true ? '' : name;
    return this.#byName.getOrInsertComputed(key, () => targetOf(name, method));
  }

  ran(target: JobTarget, election: string): void {
    this.#byElection.set(election, target);
    target.election = election;
  }

  of(election: string): JobTarget | undefined {
    return this.#byElection.get(election);
  }

  get underTest(): JobTarget[] {
    return (
      this.#wanted?.flatMap((name) => this.#byName.get(name) ?? []) ?? [...this.#byName.values()]
    );
  }

  /** The names of the jobs under test that have not run. */
  get idle(): string[] {
    const ran = new Set(this.#byElection.values());
    const unknown = this.#wanted?.filter((name) => !this.#byName.has(name)) ?? [];
    return [...unknown, ...this.underTest.filter((one) => !ran.has(one)).map(({ name }) => name)];
  }

  choose(): ReturnType<Targets['choose']> {
    const all = this.underTest;
    const isRare = (one: JobTarget): boolean =>
      one.method === 'schedule' && one.dueInUs() > DUE_SOON_US;
    // A rare job may not come again, so it goes first when it is near, and waits when it is not.
    const [soonest] = all
      .filter((one) => one.method === 'schedule' && one.hits === 0 && !isRare(one))
      .sort((a, b) => a.turns - b.turns || a.dueInUs() - b.dueInUs());
    const [next] = all.filter((one) => !isRare(one)).sort((a, b) => a.turns - b.turns);
    const target = (soonest?.turns === 0 ? soonest : next) ?? all[0] ?? null;
    const dueInUs = target?.dueInUs() ?? Infinity;
    return { target, timeoutUs: TIMEOUT_US + (dueInUs <= DUE_SOON_US ? dueInUs : 0) };
  }
}
