// The README's figures. They come from the results, since the pages have rounded them once already.
import type { Result } from '../support/results.ts';
import { type Figure, type Table, formatFigure, isFigure } from '../support/table.ts';

const twoDigits = ({ value, unit = '' }: Figure): string =>
  formatFigure({ value: Number(value.toPrecision(2)), unit });

/** `summary` gives a worst case only to a median of at least three samples. */
const isMedian = (figure: Figure | null): boolean => figure?.worst !== undefined;

/** The title of a table, and a part of a row's label. */
type Place = readonly [title: string, label: string];

const PARTITION: Place = ['Partitions and mass crashes', 'the small side knows'];
const LARGE_SIDE: Place = [PARTITION[0], 'the large side knows'];
const FAILOVER: Place = ['Failover', 'Failover after a cut'];
const KILL: Place = [FAILOVER[0], 'Failover after `kill -9`'];
const LOST_HOST: Place = ['Failure detection', 'All know of a cut'];
const MEMORY: Place = ['Idle cost of a voter', 'Resident memory'];
const CPU: Place = ['Idle cost of each preset', 'CPU of the leader'];
const FAST: Place = ['The fastest settings', 'Failover after a cut'];

/** Says which releases the README's figures are of, since not every suite runs for each release. */
export function readmeReleasesOf(results: readonly Result[]): string {
  const titles = [LOST_HOST, PARTITION, FAILOVER, MEMORY, CPU, FAST].map(([title]) => title);
  const quoted = results.filter(({ tables }) => tables.some(({ title }) => titles.includes(title)));
  const releases = [...new Set(quoted.map(({ versions }) => versions['Bellwether']!))];
  const sorted = releases.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  return sorted.length === 1
    ? `All figures are of release ${sorted[0]}.`
    : `The figures are of releases ${new Intl.ListFormat('en-GB').format(sorted)}.`;
}

/** @throws If a figure is missing, or if a time is no median, as the README says that all are. */
export function readmeFiguresOf(tables: readonly Table[]): string {
  function find([title, label]: Place, column = 'Bellwether'): Figure | null {
    const table = tables.find((it) => it.title === title);
    const row = table?.rows.find((it) => it.label.includes(label));
    const cell = row?.cells[table!.columns.indexOf(column)];
    return isFigure(cell) ? cell : null;
  }
  function figure(place: Place, column = 'Bellwether'): Figure {
    const found = find(place, column);
    const name = [...place, column].join(', ');
    if (found === null) throw new Error(`no result has "${name}"`);
    if (found.unit === 'ms' && !isMedian(found)) throw new Error(`"${name}" needs three runs`);
    return found;
  }
  const text = (place: Place, column?: string): string => twoDigits(figure(place, column));
  const line = (
    label: string,
    ours: string,
    place: Place,
    peers: readonly string[],
    matched = '',
  ): string =>
    `| ${label} | ${ours} | ${matched} | ${peers.map((peer) => `${peer}: ${text(place, peer)}`).join(' · ')} |`;
  // Our defaults are quicker than Serf's, so the figure with its timings stands beside them.
  function detection(label: string, place: Place): string {
    const matched = text(place, 'Bellwether, matched');
    return line(label, text(place), place, ['Serf', 'node-discover'], matched);
  }

  const cpu = figure(CPU, '`lan`');
  const fast = text(FAST);
  return [
    "| | Bellwether | With Serf's timings | In the same run |",
    '|---|---|---|---|',
    detection('All members detect a lost host', LOST_HOST),
    // This part of the suite is slow, so it can be shortened or skipped.
    ...(isMedian(find(PARTITION))
      ? [
          detection('The small side detects a partition', PARTITION),
          detection('The large side detects it', LARGE_SIDE),
        ]
      : []),
    line('Failover after a partition', text(FAILOVER), FAILOVER, ['etcd', 'ZooKeeper']),
    line(
      'Failover after `kill -9`',
      `${text(KILL)}, or ${text(KILL, 'Bellwether, `releaseOnExit`')} with \`releaseOnExit\``,
      KILL,
      ['etcd', 'PostgreSQL lock'],
    ),
    // Every node in the README's examples is a voter.
    line(
      'Memory of an idle voter, including Node.js',
      text(MEMORY, '8 members'),
      ['Idle cost of a member', 'Resident memory, 8 members'],
      ['Serf'],
    ),
    '',
    `Three idle voters with one job use under ${Math.floor(cpu.value) + 1} % of a core each. ` +
      `The preset [\`fast\`](docs/guides/tuning.md#the-preset-fast) fails over in ${fast}, ` +
      'but uses more CPU and tolerates only short pauses.',
  ].join('\n');
}
