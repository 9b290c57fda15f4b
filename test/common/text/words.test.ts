import { expect, it } from 'vitest';
import { duration } from '../../../src/common/text/words.ts';

it.each([
  [0, '0 ms'],
  [0.025, '0.025 ms'],
  [0.74, '0.7 ms'],
  [3, '3 ms'],
  [80.4, '80 ms'],
  [999.6, '1.0 s'],
  [2_140, '2.1 s'],
  [119_000, '119.0 s'],
  [200_000, '3 min 20 s'],
  [599_800, '10 min'],
  [3_599_800, '1 h'],
  [5_400_000, '1 h 30 min'],
])('%d ms are written as %s', (ms, text) => expect(duration(ms)).toBe(text));
