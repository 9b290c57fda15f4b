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

const PAGES = read('docs/benchmarks.md') + read('docs/internals/benchmarks.md');

/** Empty if the suite has no published result. */
const sectionOf = (heading: string): string =>
  PAGES.split(`\n### ${heading}\n`)[1]?.split('\n#')[0] ?? '';

/** A figure of the benchmarks' page, without its worst case. Of several rows, the last counts. */
function figure(heading: string, row: string, column: string): string {
  const [head, ...rows] = sectionOf(heading)
    .split('\n')
    .filter((line) => line.startsWith('|'))
    .map(cellsOf);
  const cell = rows.findLast(([label]) => label!.includes(row))?.[head!.indexOf(column)];
  expect(cell, `${heading}: ${row} of ${column}`).toMatch(/\d/);
  return cell!.replaceAll('*', '').replace(/ \(.*/, '');
}

/** To update the README, run `npm run generate`. */
it('the README has the figures of docs/benchmarks.md', async () => {
  const line = (label: string, heading: string, row: string, peers: string[], ours?: string) => {
    const others = peers.map((peer) => `${peer}: ${figure(heading, row, peer)}`);
    return `| ${label} | ${ours ?? figure(heading, row, 'Bellwether')} | ${others.join(' · ')} |`;
  };
  const FAILOVER = 'Failover';
  const STORES = ['etcd', 'ZooKeeper'];
  const cuts = /at once, of (\d+)/.exec(sectionOf(FAILOVER))![1]!;
  // Our defaults are quicker than Serf's, so the figure with its timings stands beside them.
  const detection = (label: string, heading: string, row: string): string => {
    const matched = figure(heading, row, 'Bellwether, matched');
    const ours = `${figure(heading, row, 'Bellwether')} (${matched} with Serf's timings)`;
    return line(label, heading, row, ['Serf'], ours);
  };
  // The suite can be run without this part.
  const PARTITIONS = 'Partitions and mass crashes';
  const partitions =
    sectionOf(PARTITIONS) === ''
      ? []
      : [detection('The small side detects a partition', PARTITIONS, 'the small side knows')];
  const table = [
    '| | Bellwether | In the same run |',
    '|---|---|---|',
    detection('All members detect a lost host', 'Failure detection', 'All know of a cut'),
    ...partitions,
    line('Failover after a partition', FAILOVER, 'Failover after a cut', STORES),
    line(
      `Partitions in which two clients said they led, of ${cuts}`,
      FAILOVER,
      'Cuts with two',
      STORES,
    ),
    // Every node in the README's examples is a voter.
    line(
      'Memory of an idle voter, including Node.js',
      'Idle cost of a member',
      'Resident memory, 8 members',
      ['Serf'],
      figure('Idle cost of a voter', 'Resident memory', '8 members'),
    ),
  ].join('\n');
  const cpu = figure('Idle cost of each preset', 'CPU of the leader', '`lan`');
  const fast = (row: string): string => figure('The fastest settings', row, 'Bellwether');
  const costs =
    `Three idle voters with one job use up to ${cpu} of a core each. ` +
    `The preset [\`fast\`](docs/guides/tuning.md#the-preset-fast) fails over in ${fast('Failover after a cut')}, but uses more CPU and tolerates only short pauses.`;
  const readme = withSection(read('README.md'), 'figures', `${table}\n\n${costs}`);
  await expect(readme).toMatchFileSnapshot(join(ROOT, 'README.md'));
});

it('the README names a number of candidates that was measured', () => {
  const [size] = /\d+ candidates/.exec(read('README.md'))!;
  expect(sectionOf('Load of a voter')).toContain(`| ${size} |`);
});
