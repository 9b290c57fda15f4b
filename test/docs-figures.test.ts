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

/** Empty if the suite has no published result. */
const sectionOf = (heading: string): string =>
  read('docs/benchmarks.md').split(`\n### ${heading}\n`)[1]?.split('\n#')[0] ?? '';

/** A figure of the benchmarks' page, without its worst case. Of several rows, the last counts. */
function figure(heading: string, row: string, column: string): string {
  const [head, ...rows] = sectionOf(heading)
    .split('\n')
    .filter((line) => line.startsWith('|'))
    .map(cellsOf);
  const cell = rows.findLast(([label]) => label!.startsWith(row))?.[head!.indexOf(column)];
  expect(cell, `${heading}: ${row} of ${column}`).toMatch(/\d/);
  return cell!.replaceAll('*', '').replace(/ \(.*/, '');
}

/** To update the README, run `npx vitest run test/docs-figures.test.ts --update`. */
it('the README has the figures of docs/benchmarks.md', async () => {
  const line = (
    label: string,
    heading: string,
    row: string,
    peers: string[],
    ours = 'Bellwether',
  ) => {
    const others = peers.map((peer) => `${peer}: ${figure(heading, row, peer)}`);
    return `| ${label} | ${figure(heading, row, ours)} | ${others.join(' · ')} |`;
  };
  const count = (heading: string, pattern: RegExp): string => pattern.exec(sectionOf(heading))![1]!;
  const [FAST, CRON, IDLE] = [
    'The fastest settings',
    'A cron job under kills',
    'Idle cost of a member',
  ];
  const cron = (label: string, row: string): string =>
    line(label, CRON, row, ['node-cron with a lock in Redis'], 'Bellwether, `at-least-once`');
  const fast = (label: string, row: string, peers: string[]): string[] =>
    sectionOf(FAST) === '' ? [] : [line(label, FAST, row, peers)];
  const table = [
    '| | Bellwether | In the same run |',
    '|---|---|---|',
    line(
      `Partitions with two leaders at once, of ${count('Failover', /at once, of (\d+)/)}`,
      'Failover',
      'Cuts with two leaders',
      ['etcd', 'ZooKeeper', 'Redis lock', 'keepalived'],
    ),
    cron(`Cron runs missed in ${count(CRON, /is killed (\d+) times/)} kills`, 'Runs missed'),
    ...fast('Failover after a partition: `fast`, and the others tuned', 'Failover after a cut', [
      'etcd',
      'ZooKeeper',
      'keepalived',
    ]),
    line(
      'Failover after a partition, with the default lease of 2 s',
      'Failover',
      'Failover after a cut',
      ['etcd', 'ZooKeeper'],
    ),
    '| **The costs** | | |',
    cron('Cron runs completed twice in those kills', 'Runs completed twice'),
    cron('The latest cron run in those kills', 'Latest run'),
    line('Handover after SIGTERM', 'Failover', 'Failover after SIGTERM', ['etcd', 'ZooKeeper']),
    ...fast('CPU of an idle voter with `fast`', 'Idle CPU of a voter', ['etcd', 'ZooKeeper']),
    line('CPU of an idle member', IDLE, 'CPU', ['Serf']),
    line('Memory of its process, with Node.js', IDLE, 'Resident memory', ['Serf']),
  ].join('\n');
  await expect(withSection(read('README.md'), 'figures', table)).toMatchFileSnapshot(
    join(ROOT, 'README.md'),
  );
});
