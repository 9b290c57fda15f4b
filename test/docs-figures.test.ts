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
  const line = (label: string, heading: string, row: string, peers: string[], ours?: string) => {
    const others = peers.map((peer) => `${peer}: ${figure(heading, row, peer)}`);
    return `| ${label} | ${ours ?? figure(heading, row, 'Bellwether')} | ${others.join(' · ')} |`;
  };
  const group = (title: string): string => `| **${title}** | | |`;
  const count = (heading: string, pattern: RegExp): string => pattern.exec(sectionOf(heading))![1]!;
  const [THREE, FAST] = ['Failover on three machines', 'The fastest settings'];
  const [CRON, CUT, TWO] = ['A cron job under kills', 'Failover after a cut', 'Cuts with two'];
  const STORES = ['etcd', 'ZooKeeper'];
  const twoLeaders = (heading: string): string =>
    `Partitions with two leaders at once, of ${count(heading, /at once, of (\d+)/)}`;
  const ofGuarantee = (row: string, guarantee: string): string =>
    figure(CRON, row, `Bellwether, \`${guarantee}\``);
  // The lock in Redis is at-most-once, so only that guarantee stands beside it.
  const cron = (label: string, row: string): string =>
    line(label, CRON, row, ['node-cron with a lock in Redis'], ofGuarantee(row, 'at-most-once'));
  // Every node in the README's examples is a voter.
  const idle = (label: string, row: string): string =>
    line(
      label,
      'Idle cost of a member',
      `${row}, 8 members`,
      ['Serf'],
      figure('Idle cost of a voter', row, '8 members'),
    );
  const table = [
    '| | Bellwether | In the same run |',
    '|---|---|---|',
    group('Three machines, as above, with a lease of 2 s'),
    line(twoLeaders(THREE), THREE, TWO, STORES),
    line('Failover after a partition', THREE, CUT, STORES),
    line('Handover after SIGTERM', THREE, 'Failover after SIGTERM', STORES),
    group('Voters and servers on hosts of their own'),
    line(`${twoLeaders('Failover')}, beside those without a quorum`, 'Failover', TWO, [
      'Redis lock',
      'keepalived',
    ]),
    line('Failover after those partitions, with a lease of 2 s', 'Failover', CUT, [
      'Redis lock',
      'keepalived',
    ]),
    line(
      "Failover after a partition with `fast`: a lease of 0.4 s, but etcd's shortest is 1 s",
      FAST,
      CUT,
      STORES,
    ),
    line('CPU of an idle voter or server with these leases', FAST, 'Idle CPU of a voter', STORES),
    line('CPU of an idle candidate with these leases', FAST, 'Idle CPU of a candidate', STORES),
    group(`A cron job under ${count(CRON, /is killed (\d+) times/)} kills`),
    cron('Runs missed, at most once', 'Runs missed'),
    cron('Longest delay of an at-most-once run', 'Latest run'),
    `| Runs missed, and completed twice, at least once (the default) | ${ofGuarantee('Runs missed', 'at-least-once')} and ${ofGuarantee('Runs completed twice', 'at-least-once')} | That lock never repeats a run. |`,
    group('An idle voter, beside a member of Serf, which elects nobody'),
    idle('CPU, with the defaults of each', 'CPU'),
    idle('Memory of the process, with Node.js', 'Resident memory'),
  ].join('\n');
  await expect(withSection(read('README.md'), 'figures', table)).toMatchFileSnapshot(
    join(ROOT, 'README.md'),
  );
});
