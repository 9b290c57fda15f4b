import { combine32, mix32 } from '../../src/common/hash.ts';

const PPM = 1_000_000;

/**
 * The kinds of random decisions. Append new ones and never renumber: existing seeds would give
 * other runs.
 */
export const Domain = {
  delay: 1,
  tail: 2,
  loss: 3,
  duplicate: 4,
  reorder: 5,
  offset: 6,
  boot: 7,
  dice: 8,
  lateness: 9,
  application: 10,
  target: 11,
  plan: 12,
  burst: 13,
  damage: 14,
  lie: 15,
  ending: 16,
  phase: 17,
  disk: 40,
  records: 41,
  lease: 42,
  degraded: 60,
  dns: 90,
  dnsCache: 91,
  lookUp: 92,
} as const;
export type Domain = (typeof Domain)[keyof typeof Domain];

/**
 * A random number for one decision. It is a hash of what is decided, not the next number of a
 * stream. Removing one fault from a plan therefore changes no other decision, which makes shrinking
 * work.
 */
export function keyed(seed: number, domain: Domain, a: number, b = 0): number {
  return combine32(combine32(mix32(seed ^ Math.imul(domain, 0x9e3779b1)), a), b);
}

/** True with a probability of `ppm` parts per million. `value` is any 32-bit number. */
export function chance(value: number, ppm: number): boolean {
  return value % PPM < ppm;
}

/**
 * Random numbers for one part of a plan. Each part has a sequence of its own, so that adding a part
 * does not change the others.
 */
export class Dice {
  readonly #seed: number;
  readonly #part: number;
  #count = 0;

  constructor(seed: number, part: number) {
    this.#seed = seed;
    this.#part = part;
  }

  u32(): number {
    this.#count += 1;
    return keyed(this.#seed, Domain.plan, this.#part, this.#count);
  }

  /** A whole number from `least` to `most`, both included. */
  between(least: number, most: number): number {
    return least + (this.u32() % (most - least + 1));
  }

  chance(ppm: number): boolean {
    return chance(this.u32(), ppm);
  }

  pick<T>(items: readonly T[]): T {
    return items[this.u32() % items.length]!;
  }

  /** Picks up to `count` distinct items. They keep their order. */
  some<T>(items: readonly T[], count: number): T[] {
    const left = items.map((item, at) => ({ item, at, rank: this.u32() }));
    return left
      .sort((a, b) => a.rank - b.rank || a.at - b.at)
      .slice(0, count)
      .sort((a, b) => a.at - b.at)
      .map(({ item }) => item);
  }
}
