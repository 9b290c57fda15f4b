import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { planOf, runPlan } from '../../sim/index.ts';

const FILE = new URL('../golden/traces.json', import.meta.url);

/**
 * After a change of the protocol or of the plans, run this test once with RENEW_GOLDEN=1. The diff
 * then shows which seeds give another run.
 */
it(
  'twenty seeds give the same runs as before, on every machine and version of Node.js',
  { tags: 'slow' },
  () => {
    const hashes = Object.fromEntries(
      Array.from({ length: 20 }, (_, i) => [i + 1, runPlan(planOf(i + 1)).traceHash]),
    );
    if (process.env['RENEW_GOLDEN'] === '1')
      writeFileSync(FILE, `${JSON.stringify(hashes, null, 2)}\n`);
    expect(hashes).toEqual(JSON.parse(readFileSync(FILE, 'utf8')));
  },
);
