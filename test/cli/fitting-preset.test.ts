import { expect, it } from 'vitest';
import { fittingPreset } from '../../cli/demo/fitting-preset.ts';

it.each([
  [5, 1],
  [10, 2],
  [31, 8],
])('a demo of %i nodes on %i cores keeps loopback', (nodes, cores) => {
  expect(fittingPreset(nodes, cores)).toEqual({ preset: 'loopback', presetNote: null });
});

it.each([
  [11, 2, 'lan'],
  [20, 2, 'lan'],
  [30, 2, 'edge'],
  [31, 1, 'edge'],
])('a demo of %i nodes on %i cores takes %s, and says so', (nodes, cores, preset) => {
  expect(fittingPreset(nodes, cores)).toEqual({
    preset,
    presetNote: expect.stringContaining(`preset ${preset} for ${nodes} processes`),
  });
});
