import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { monoMs } from '../../cli/common/output.ts';
import { countOf } from '../support/arguments.ts';
import { LAST_TITLE, lastLibrary, libraryIn } from '../support/release.ts';
import { ROOT, report } from '../support/results.ts';
import type { Row } from '../support/table.ts';
import { ITEMS, Site } from './sick/site.ts';

/**
 * The cost of one sick node, beside that of a dead one. Needs root.
 *
 * `[--settle 60] [--seconds 120] [--last]`. With `--last`, it measures the last release instead.
 */
const { values } = parseArgs({
  options: {
    settle: { type: 'string', default: '60' },
    seconds: { type: 'string', default: '120' },
    last: { type: 'boolean', default: false },
  },
});
const settleS = countOf('--settle', values.settle);
const seconds = countOf('--seconds', values.seconds);
if (values.last) console.log(LAST_TITLE);
const library = values.last ? lastLibrary() : libraryIn(ROOT);

interface Sickness {
  readonly title: string;
  /** The node is down for `badS` seconds, and then up for `goodS`, again and again. */
  readonly badS: number;
  readonly goodS: number;
  readonly fall: (site: Site) => Promise<void> | void;
  readonly rise: (site: Site) => Promise<void> | void;
}

const cut = (site: Site): Promise<void> => site.network.cut(site.sickHost);
const heal = (site: Site): Promise<void> => site.network.heal(site.sickHost);
const kill = (site: Site): void => site.signal('SIGKILL');

const SICKNESSES: readonly Sickness[] = [
  { title: 'Dead', badS: settleS + seconds, goodS: 0, fall: kill, rise: () => {} },
  { title: 'Cut off for 3 s in 10', badS: 3, goodS: 7, fall: cut, rise: heal },
  {
    title: 'Paused for 3 s in 15',
    badS: 3,
    goodS: 12,
    fall: (site) => site.signal('SIGSTOP'),
    rise: (site) => site.signal('SIGCONT'),
  },
  { title: 'Killed every 12 s', badS: 2, goodS: 10, fall: kill, rise: (site) => site.restart() },
];

async function suffer(site: Site, sickness: Sickness, endMs: number): Promise<void> {
  while (monoMs() < endMs) {
    await sickness.fall(site);
    await sleep(1_000 * sickness.badS);
    await sickness.rise(site);
    await sleep(1_000 * sickness.goodS);
  }
}

const sites = SICKNESSES.map(() => new Site(library));
await Promise.all(sites.map((site) => site.ready()));
// Otherwise the first fault would hit voters that still wait after their start.
await sleep(5_000);
const onsetMs = monoMs();
const settledMs = onsetMs + 1_000 * settleS;
const endMs = settledMs + 1_000 * seconds;
await Promise.all(sites.map((site, i) => suffer(site, SICKNESSES[i]!, endMs)));

const rowsOf = (period: string, fromMs: number, toMs: number): Row[] => [
  {
    label: `${period}: time in which the work runs`,
    cells: sites.map((site) => ({ value: site.runPercent(fromMs, toMs), unit: '%' })),
  },
  {
    label: `${period}: starts`,
    cells: sites.map((site) => ({ value: site.starts(fromMs, toMs) })),
  },
];
report([
  {
    title: 'One sick node',
    method:
      `Three voters on hosts of their own share ${ITEMS.length} items with \`distribute\`, with a ` +
      'key, state directories and the default timings. One has a higher priority, so it has all ' +
      'items and takes them back whenever it may. It then fails again and again, or dies once. ' +
      'The time is the mean of all items, and a start is one call of the job for one item. Each ' +
      'column is one run.',
    columns: SICKNESSES.map(({ title }) => title),
    rows: [
      ...rowsOf(`The first ${settleS} s`, onsetMs, settledMs),
      ...rowsOf(`The next ${seconds} s`, settledMs, endMs),
    ],
  },
]);
process.exit();
