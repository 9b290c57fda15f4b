import { expect, it } from 'vitest';
import { hasPromtool } from '../support/promtool.ts';
import { EVENTS, eventOf, play } from './site-small-operator.ts';

const first = Number(process.env['FUZZ_SEED'] ?? 1);
const seeds = Array.from(
  { length: Number(process.env['FUZZ_RUNS'] ?? EVENTS.length) },
  (_, i) => first + i,
);

it.for(seeds.map((seed) => [eventOf(seed), seed] as const))(
  'a small site raises the right alerts: %s (seed %i)',
  { timeout: 120_000 },
  async ([, seed], { skip }) => {
    skip(!hasPromtool(), 'needs promtool (on Debian: apt-get install prometheus)');
    expect(await play(seed)).toEqual([]);
  },
);
