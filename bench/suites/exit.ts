import { PROGRAMS, terminated } from '../../test/support/closing-programs.ts';
import { report } from '../support/results.ts';
import { summary } from '../support/statistics.ts';
import type { Row } from '../support/table.ts';

/**
 * The time from SIGTERM to the end of a program that closes its node.
 *
 * Fails if a program takes two seconds or longer.
 */
const RUNS = 3;
const LIMIT_MS = 2_000;

const OPEN = `
  import { createNode } from 'bellwether';
  const node = await createNode({ name: 'only', bind: '127.0.0.1:0', voters: ['only'] });
  process.on('SIGTERM', () => node.close());`;

const rows: Row[] = [];
for (const [title, body] of PROGRAMS) {
  const times: number[] = [];
  for (let run = 0; run < RUNS; run += 1) {
    const { code, tookMs, stderr } = await terminated(OPEN + body);
    if (code !== 0 || tookMs >= LIMIT_MS) {
      console.error(`${title}: exit code ${code} after ${Math.round(tookMs)} ms\n${stderr}`);
      process.exitCode = 1;
    }
    times.push(tookMs);
  }
  rows.push({ label: `SIGTERM ${title}`, cells: [summary(times, 'ms')] });
}
report([
  {
    title: 'The end of a program',
    method:
      'The only voter, with the default times, closes its node on SIGTERM and does not call ' +
      `\`process.exit\`. Each program runs ${RUNS} times.`,
    columns: ['Until the process has ended'],
    rows,
  },
]);
