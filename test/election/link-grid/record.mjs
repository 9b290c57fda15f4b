// Adds a release's column to the table: node record.mjs VERSION BUILT_CHECKOUT
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { CELLS, nameOf, percentRunning, SEEDS, TABLE } from './grid.mjs';

const [version, checkout] = process.argv.slice(2);
const { simulate } = await import(pathToFileURL(resolve(checkout, 'dist/sim.js')).href);
const table = JSON.parse(readFileSync(TABLE, 'utf8'));
const rows = [];
for (const cell of CELLS) {
  let sum = 0;
  for (let seed = 1; seed <= SEEDS; seed += 1) sum += await percentRunning(simulate, cell, seed);
  const row = { ...table[nameOf(cell)], [version]: Math.round(sum / SEEDS) };
  rows.push(`  "${nameOf(cell)}": ${JSON.stringify(row, null, 1).replaceAll(/\s+/g, ' ')}`);
}
writeFileSync(TABLE, `{\n${rows.join(',\n')}\n}\n`);
