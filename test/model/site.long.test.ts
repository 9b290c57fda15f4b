import fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Story, play, stories } from './site-operator.ts';

const first = Number(process.env['FUZZ_SEED'] ?? 1);
const seeds = Array.from({ length: Number(process.env['FUZZ_RUNS'] ?? 3) }, (_, i) => first + i);
const timeout = 300_000;

it.for(seeds)('a site tells the truth about its jobs (seed %i)', { timeout }, async (seed) => {
  const [story] = fc.sample(stories, { seed, numRuns: 1, unbiased: true });
  expect(await play(story!), JSON.stringify(story)).toEqual([]);
});

// A short search may miss these.
it.for<[string, Story['steps']]>([
  [
    'a crash and a deploy',
    [
      ['crash', 4],
      ['deploy', 0],
    ],
  ],
  [
    'a broken standby beside dead devices',
    [
      ['unplug', 29],
      ['break a machine', 1],
      ['reboot', 0],
      ['cordon', 0],
    ],
  ],
])('and after %s', { timeout }, async ([, steps]) => {
  expect(await play({ tagBytes: 0, onError: 'retry', steps })).toEqual([]);
});
