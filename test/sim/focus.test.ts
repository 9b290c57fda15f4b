import { expect, it } from 'vitest';
import { focusedSeeds } from '../../cli/sim/focus.ts';
import { planOf } from '../../sim/plan/generate.ts';

const wanted = () => ({ nodes: 3 });

it('a focus stands for ordinary seeds whose plans have all its features', () => {
  const seeds = focusedSeeds(1, 20, 'saves, restart-chains', wanted);
  expect(new Set(seeds).size).toBe(20);
  for (const seed of seeds)
    expect(planOf(seed, wanted()).features).toEqual(
      expect.arrayContaining(['saves', 'restart-chains']),
    );
  expect(focusedSeeds(11, 20, 'saves,restart-chains', wanted)).toEqual(seeds.slice(10));
});

it('without a focus, the seeds stay', () => {
  expect(focusedSeeds(3, 5, undefined, wanted)).toEqual([3, 4, 5]);
});

it('a focus that no plan can meet is refused with its cause', { tags: 'slow' }, () => {
  expect(() => focusedSeeds(1, 1, 'save', wanted)).toThrow(/no plan has 'save'; .*, saves, /);
  expect(() => focusedSeeds(1, 1, 'overlaps,state-dirs', wanted)).toThrow(/too few plans/);
});
