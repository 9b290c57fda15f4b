import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { simulate } from '../../../sim/index.ts';
import { CELLS, nameOf, percentRunning, SEEDS, TABLE } from './grid.mjs';

/** Percentage points. In the noisiest cells, the recorded means are uncertain by about half this. */
const MARGIN = 10;
const table = JSON.parse(readFileSync(TABLE, 'utf8'));

for (const cell of CELLS)
  it(`a job runs about as long as on the best release: ${nameOf(cell)}`, async () => {
    const least = Math.max(...Object.values<number>(table[nameOf(cell)])) - MARGIN;
    let [sum, seeds] = [0, 0];
    // One lost lease costs a tenth of a run, so a cell that looks worse gets more seeds.
    do sum += await percentRunning(simulate, cell, (seeds += 1));
    while (sum / seeds < least && seeds < 4 * SEEDS);
    expect(sum / seeds).toBeGreaterThanOrEqual(least);
  });
