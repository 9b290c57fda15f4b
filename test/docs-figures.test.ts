import { join } from 'node:path';
import { expect, it } from 'vitest';
import { read } from './support/manual.ts';
import { withSection } from './support/protocol-page.ts';
import { ROOT } from './support/source.ts';

const cellsOf = (line: string): string[] =>
  line
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim());

/** A figure of the benchmarks' page, without its worst case. Of several rows, the last counts. */
function figure(heading: string, row: string, column: string): string {
  const section = read('docs/benchmarks.md').split(`\n### ${heading}\n`)[1]!.split('\n#')[0]!;
  const [head, ...rows] = section
    .split('\n')
    .filter((line) => line.startsWith('|'))
    .map(cellsOf);
  const cell = rows.findLast(([label]) => label!.startsWith(row))?.[head!.indexOf(column)];
  expect(cell, `${heading}: ${row} of ${column}`).toMatch(/\d/);
  return cell!.replaceAll('*', '').replace(/ \(.*/, '');
}

/** To update the README, run `npx vitest run test/docs-figures.test.ts --update`. */
it('the README has the figures of docs/benchmarks.md', async () => {
  const line = (label: string, heading: string, row: string, peer: string): string =>
    `| ${label} | ${figure(heading, row, 'Bellwether')} | ${peer}: ${figure(heading, row, peer)} |`;
  const table = [
    '| | Bellwether | In the same run |',
    '|---|---|---|',
    line(
      'Failover after `kill -9`, with a lease of 2 s',
      'Failover',
      'Failover after `kill',
      'etcd',
    ),
    line('Failover after a partition', 'Failover', 'Failover after a cut', 'etcd'),
    line('Failover after SIGTERM', 'Failover', 'Failover after SIGTERM', 'etcd'),
    line(
      'All members know of a killed process',
      'Failure detection',
      'All know of a `kill',
      'Serf',
    ),
    line('CPU of an idle member', 'Idle cost of a member', 'CPU', 'Serf'),
    line('Memory of its process', 'Idle cost of a member', 'Resident memory', 'Serf'),
  ].join('\n');
  await expect(withSection(read('README.md'), 'figures', table)).toMatchFileSnapshot(
    join(ROOT, 'README.md'),
  );
});
