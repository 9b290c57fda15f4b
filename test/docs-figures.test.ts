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
  const cell = rows.findLast(([label]) => label!.startsWith(row))?.[head!.indexOf(column)];
  expect(cell, `${heading}: ${row} of ${column}`).toMatch(/\d/);
  return cell!.replaceAll('*', '').replace(/ \(.*/, '');
}

/** The two options for a faster failover, each with its price. */
function fasterFailover(): string {
  const KILL = 'Failover after `kill -9`';
  const released = (column: string) => figure('Failover with releaseOnExit', KILL, column);
  const fast = (row: string, column = 'Bellwether') => figure('The fastest settings', row, column);
  const beside = (row: string) =>
    `(etcd: ${fast(row, 'etcd')}, ZooKeeper: ${fast(row, 'ZooKeeper')})`;
  const [CUT, CPU, LOST] = ['Failover after a cut', 'Idle CPU of a candidate', 'Leases lost in 20'];
  return [
    `- With [\`releaseOnExit\`](docs/reference/options.md#releaseonexit), a failover after \`kill -9\` takes ${released('With `releaseOnExit`')} instead of ${released('Without')}. ` +
      'It needs a small companion process, and is safe only if no work outlives your process. It does not help in a partition.',
    `- With the preset [\`fast\`](docs/guides/tuning.md#the-preset-fast), a failover after a partition takes ${fast(CUT)} ${beside(CUT)}. The lease is then 0.4 s, and 1 s for etcd, which has no shorter one. ` +
      `An idle candidate then uses ${fast(CPU)} of a core ${beside(CPU)}, and 20 minutes of overload cost ${fast(LOST)} of its leases ${beside(LOST)}.`,
  ].join('\n');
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
  const CRON = 'A cron job under kills';
  const table = [
    '| | Bellwether | In the same run |',
    '|---|---|---|',
    line('Failover after a partition', FAILOVER, 'Failover after a cut', STORES),
    line(
      `Partitions in which two clients said they led, of ${cuts}`,
      FAILOVER,
      'Cuts with two',
      STORES,
    ),
    // The lock in Redis is at-most-once, so only that guarantee stands beside it.
    line(
      'Longest delay of an at-most-once cron job when nodes are killed',
      CRON,
      'Latest run',
      ['node-cron with a lock in Redis'],
      figure(CRON, 'Latest run', 'Bellwether, `at-most-once`'),
    ),
    // Every node in the README's examples is a voter.
    line(
      'Memory of an idle voter, including Node.js',
      'Idle cost of a member',
      'Resident memory, 8 members',
      ['Serf'],
      figure('Idle cost of a voter', 'Resident memory', '8 members'),
    ),
    line(
      'CPU of an idle voter',
      'Idle cost of a member',
      'CPU, 8 members',
      ['Serf'],
      figure('Idle cost of a voter', 'CPU', '8 members'),
    ),
  ].join('\n');
  const readme = withSection(read('README.md'), 'faster', fasterFailover());
  await expect(withSection(readme, 'figures', table)).toMatchFileSnapshot(join(ROOT, 'README.md'));
});
