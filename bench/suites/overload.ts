import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { chosen, countOf } from '../support/arguments.ts';
import { buildRelease } from '../support/release.ts';
import { ROOT, report } from '../support/results.ts';
import { summary } from '../support/statistics.ts';
import type { Row } from '../support/table.ts';
import * as run from './overload/situations.ts';

/**
 * Urgent calls behind bulk work, and blocks of the event loop, beside release 0.5. It takes about
 * five minutes, and needs a clone with its history.
 *
 * `[idle] [bids] [clients] [close] [lose] [--rounds 2] [--alone] [--profile FOLDER]`
 *
 * `--alone` leaves 0.5 out. `--profile` writes CPU profiles of the node under load.
 */
const PARTS: Record<string, Record<string, run.Situation>> = {
  idle: { '`lock`, idle': run.lockBehind(null), '`cordon`, idle': run.cordonBehind(null) },
  bids: {
    '`lock` behind 10,000 bids': run.lockBehind(run.bids),
    '`cordon` behind 10,000 bids': run.cordonBehind(run.bids),
  },
  clients: {
    '`lock` behind 1,000 clients': run.lockBehind(run.clients),
    '`cordon` behind 1,000 clients': run.cordonBehind(run.clients),
  },
  close: { 'Closing 1,500 schedules': run.closing },
  lose: { 'Losing 10,000 leases': run.losing },
};

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '2' },
    alone: { type: 'boolean', default: false },
    profile: { type: 'string' },
  },
});
const rounds = countOf('--rounds', values.rounds);
const parts = chosen('The list of parts', positionals.join() || undefined, PARTS);
const flags =
  values.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${values.profile}`];
const builds = [join(ROOT, 'dist'), ...(values.alone ? [] : [join(buildRelease('0.5'), 'dist')])];

const rows: Row[] = [];
for (const [title, situation] of parts.flatMap((part) => Object.entries(part))) {
  const sides = builds.map((): run.Figures[] => []);
  for (let round = 0; round < rounds; round += 1)
    for (const [i, dist] of builds.entries())
      sides[i]!.push(await run.measure(dist, situation, flags));
  for (const [figure, [, unit]] of Object.entries(sides[0]![0]!)) {
    const samples = sides.map((side) => side.map((figures) => figures[figure]![0]));
    rows.push({ label: `${title}: ${figure}`, cells: samples.map((all) => summary(all, unit)) });
  }
}
report([
  {
    title: 'Under overload',
    method:
      'Three voters run on loopback, with state directories and a key. One serves the socket of ' +
      'an agent and gets the load: 10,000 calls of `lead`, or 1,000 clients that connect at ' +
      'once and refresh each second. `lock --wait-ms 0` takes one free name after another until ' +
      'the burst is served. Times of commands include the start of their process. Under ' +
      '`cordon`, one job has a successor. The verdict comes after the work has rested for a ' +
      'renewal time. It is a refusal here, because all voters share the machine; a consent ' +
      'would take 2 s more, in which the successor is watched. The schedules share one ' +
      'expression. Leases are lost by a pause of 2.5 s, and the bare program only aborts as ' +
      'many signals. A block is the longest time between two ticks of a timer of 1 ms. ' +
      `Figures are medians of ${rounds} rounds with new processes, with the worst in brackets.`,
    columns: ['Now', 'Release 0.5'].slice(0, builds.length),
    rows,
  },
]);
