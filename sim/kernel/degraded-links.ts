import { Domain, chance, keyed } from './keyed-random.ts';

/** What a bad link does to each datagram in one direction, on top of what the network does. */
export interface Degradation {
  readonly delayUs: number;
  readonly lossPpm: number;
}

/** The longest delay that users may give a link. No lease of a preset survives a tenth of it. */
export const LINK_DELAY_MAX_MS = 60_000;

/**
 * The degradations in force, by the number of their directed link. Those of one link act one after
 * the other, as two bad hops do: the delays add up, and each may lose the datagram.
 */
export class DegradedLinks {
  readonly #seed: number;
  readonly #byLink = new Map<number, Degradation[]>();

  constructor(seed: number) {
    this.#seed = seed;
  }

  get isEmpty(): boolean {
    return this.#byLink.size === 0;
  }

  add(link: number, degradation: Degradation): void {
    this.#byLink.set(link, [...(this.#byLink.get(link) ?? []), degradation]);
  }

  remove(link: number, degradation: Degradation): void {
    const all = this.#byLink.get(link) ?? [];
    // A step that repeats adds the same object again, so only one of them goes.
    const index = all.indexOf(degradation);
    if (index >= 0) all.splice(index, 1);
    if (all.length === 0) this.#byLink.delete(link);
  }

  clear(): void {
    this.#byLink.clear();
  }

  delayUs(link: number): number {
    return this.#byLink.get(link)?.reduce((sum, { delayUs }) => sum + delayUs, 0) ?? 0;
  }

  losesAll(link: number): boolean {
    return this.#byLink.get(link)?.some(({ lossPpm }) => lossPpm >= 1_000_000) === true;
  }

  /** @param sequence A number that differs for each datagram on the link. */
  loses(link: number, sequence: number): boolean {
    const isLostAt = ({ lossPpm }: Degradation, hop: number): boolean =>
      chance(keyed(this.#seed + hop, Domain.degraded, link, sequence), lossPpm);
    return this.#byLink.get(link)?.some(isLostAt) === true;
  }
}
