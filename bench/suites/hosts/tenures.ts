/** The time for which one node led, on the clock that all processes of this machine share. */
interface Tenure {
  readonly election: string;
  /** The process that led. A node has several in turn. */
  readonly holder: string;
  readonly term: number;
  readonly fromMs: number;
  /** Until when it relied, or could have relied, on its lease. */
  toMs: number;
}

/** How long it may take until a line has been read. */
const READ_MS = 1_000;
/** How long a leader may be silent. A command of `exec` reports only now and then. */
const PAUSE_MS = 100;

/**
 * Records who led when, as each leader reports it. What nodes say about each other proves nothing.
 */
export class Tenures {
  readonly #all: Tenure[] = [];
  readonly #reported = new Set<Tenure>();

  get count(): number {
    return this.#all.length;
  }

  /** Records that a process led at `fromMs`, and relies on its lease until `toMs`. */
  extend(election: string, holder: string, term: number, fromMs: number, toMs: number): void {
    const tenure = this.#find(election, holder, term);
    if (tenure !== undefined) tenure.toMs = Math.max(tenure.toMs, toMs);
    else this.#all.push({ election, holder, term, fromMs, toMs });
  }

  end(election: string, holder: string, term: number, toMs: number): void {
    const tenure = this.#find(election, holder, term);
    if (tenure !== undefined) tenure.toMs = Math.min(tenure.toMs, toMs);
  }

  /** Ends the tenures of a killed process that had not said until when it relied on its leases. */
  endAll(holder: string, toMs: number): void {
    for (const tenure of this.#all)
      if (tenure.holder === holder && tenure.toMs === Infinity) tenure.toMs = toMs;
  }

  /** The process that leads now; undefined if there is none. */
  leader(election: string, nowMs: number): string | undefined {
    return this.#all.findLast(
      (tenure) => tenure.election === election && nowMs < tenure.toMs + PAUSE_MS,
    )?.holder;
  }

  /**
   * Tenures that began before another one of the same election had ended, or with a term that is
   * not higher. Each is reported only once.
   */
  violations(nowMs: number): string[] {
    const found: string[] = [];
    const last = new Map<string, { longest: Tenure; highest: Tenure }>();
    const settled = this.#all.filter(({ fromMs }) => fromMs < nowMs - READ_MS);
    for (const tenure of settled.toSorted((a, b) => a.fromMs - b.fromMs)) {
      const { longest, highest } = last.get(tenure.election) ?? { longest: null, highest: null };
      const report = (text: string): void => {
        if (!this.#reported.has(tenure)) found.push(text);
        this.#reported.add(tenure);
      };
      if (longest !== null && tenure.fromMs < longest.toMs)
        report(
          `two leaders for ${Math.ceil(Math.min(longest.toMs, tenure.toMs) - tenure.fromMs)} ms: ${describe(longest)}, and ${describe(tenure)}`,
        );
      if (highest !== null && tenure.term <= highest.term)
        report(`a term that is not higher: ${describe(highest)}, then ${describe(tenure)}`);
      last.set(tenure.election, {
        longest: longest === null || tenure.toMs > longest.toMs ? tenure : longest,
        highest: highest === null || tenure.term > highest.term ? tenure : highest,
      });
    }
    return found;
  }

  #find(election: string, holder: string, term: number): Tenure | undefined {
    return this.#all.findLast(
      (tenure) => tenure.election === election && tenure.holder === holder && tenure.term === term,
    );
  }
}

const describe = ({ election, holder, term, fromMs, toMs }: Tenure): string =>
  `${holder} led ${election} in term ${term} from ${fromMs} to ${toMs}`;
