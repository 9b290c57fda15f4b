/** A line of job.sh. All holders share the guest's clock. */
export interface Beat {
  readonly atS: number;
  readonly holder: string;
  readonly term: number;
}

const isSameTenure = (a: Beat, b: Beat): boolean => a.holder === b.holder && a.term === b.term;
const describe = ({ atS, holder, term }: Beat): string => `${holder} in term ${term} at ${atS}`;

/** The job's own output. The nodes' reports about each other prove nothing. */
export class Work {
  readonly #seen = new Set<string>();
  readonly #beats: Beat[] = [];

  get last(): Beat | undefined {
    return this.#beats.at(-1);
  }

  /**
   * Takes lines in any order, with any prefix, and more than once.
   *
   * @throws If the work passes on without a higher term, as it must when two work side by side.
   */
  add(output: string): void {
    for (const [line, atS, holder, term] of output.matchAll(/\bwork ([\d.]+) (\S+) (\d+)$/gm)) {
      if (this.#seen.has(line)) continue;
      this.#seen.add(line);
      this.#beats.push({ atS: Number(atS), holder: holder!, term: Number(term) });
    }
    this.#beats.sort((a, b) => a.atS - b.atS);
    for (const [i, beat] of this.#beats.entries()) {
      const before = this.#beats[i - 1] ?? beat;
      if (!isSameTenure(before, beat) && beat.term <= before.term)
        throw new Error(`two holders or a stale term: ${describe(before)}, then ${describe(beat)}`);
    }
  }

  /** For how long the latest holder has worked in its term, after `fromS`. */
  steadyS(fromS: number): number {
    const first = this.#beats.find((beat) => beat.atS >= fromS && isSameTenure(beat, this.last!));
    return first === undefined ? 0 : this.last!.atS - first.atS;
  }

  /** The number of tenures after `fromS`, and the longest time between two lines. */
  since(fromS: number): { readonly tenures: number; readonly pauseS: number } {
    const beats = this.#beats.filter(({ atS }) => atS >= fromS);
    const pauses = beats.map(({ atS }, i) => atS - (beats[i - 1]?.atS ?? fromS));
    return { tenures: new Set(beats.map(({ term }) => term)).size, pauseS: Math.max(0, ...pauses) };
  }
}
