import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { freePorts } from '../../cli/demo/demo-processes.ts';
import { countOf } from '../support/arguments.ts';
import { ROOT, report } from '../support/results.ts';
import { temporaryFolder, writeKeyFile } from '../support/scratch.ts';
import { sum } from '../support/statistics.ts';
import type { Row } from '../support/table.ts';
import type { IdleOptions, Totals } from './schedules-idle/idle-node.ts';

/**
 * Traffic, disk writes and CPU of idle schedules, beside release 0.3.
 *
 * `[--schedules 1000] [--warm-up 30] [--seconds 60]`
 */
const { values } = parseArgs({
  options: {
    schedules: { type: 'string', default: '1000' },
    'warm-up': { type: 'string', default: '30' },
    seconds: { type: 'string', default: '60' },
  },
});
const schedules = countOf('--schedules', values.schedules);
const warmUpSeconds = countOf('--warm-up', values['warm-up']);
const seconds = countOf('--seconds', values.seconds);

const PROGRAM = fileURLToPath(new URL('schedules-idle/idle-node.js', import.meta.url));
const VOTERS = ['n1', 'n2', 'n3'];
const folder = temporaryFolder();
const keyFile = writeKeyFile(folder);

function formerRelease(): string {
  const packed = readFileSync(join(ROOT, 'test/compat/releases/0.3/library.mjs.gz'));
  writeFileSync(join(folder, 'library.mjs'), gunzipSync(packed));
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  return join(folder, 'library.mjs');
}

function startCluster(library: string, ports: readonly number[]): ChildProcess[] {
  const seeds = ports.map((port) => `127.0.0.1:${port}`);
  return VOTERS.map((name, i) => {
    const stateDir = join(folder, String(ports[i]));
    const node = { name, bind: seeds[i]!, seeds, voters: VOTERS, keyFile, stateDir };
    return fork(PROGRAM, [JSON.stringify({ library, node, schedules } satisfies IdleOptions)]);
  });
}

async function totalsOf(child: ChildProcess): Promise<Totals> {
  child.send('totals');
  return ((await once(child, 'message')) as [Totals])[0];
}

const ports = await freePorts(2 * VOTERS.length);
const clusters = [join(ROOT, 'dist/index.js'), formerRelease()].map((library, i) =>
  startCluster(library, ports.slice(i * VOTERS.length, (i + 1) * VOTERS.length)),
);
const readAll = (): Promise<Totals[][]> =>
  Promise.all(clusters.map((children) => Promise.all(children.map(totalsOf))));
await sleep(warmUpSeconds * 1_000);
const before = await readAll();
await sleep(seconds * 1_000);
const after = await readAll();
for (const child of clusters.flat()) child.disconnect();

const total = (nodes: readonly Totals[], of: keyof Totals): number =>
  sum(nodes.map((node) => node[of]));
const led = [...before, ...after].map((nodes) => total(nodes, 'leads'));
if (led.some((count) => count !== schedules))
  throw new Error(
    `of ${schedules} schedules, this release led ${led[0]} and then ${led[2]}, and 0.3 ${led[1]} and then ${led[3]}; use a quiet machine or a longer --warm-up`,
  );

function rowOf(label: string, unit: 'B/s' | '/s' | '%' | 'MB', [now, former]: number[]): Row {
  const ratio = former === 0 ? '–' : `${(now! / former!).toFixed(2)}×`;
  return { label, cells: [{ value: now!, unit }, { value: former!, unit }, ratio] };
}
const idle = (of: keyof Totals, factor = 1): number[] =>
  after.map((nodes, i) => (factor * (total(nodes, of) - total(before[i]!, of))) / seconds);
const start = (of: keyof Totals): number[] => before.map((nodes) => total(nodes, of) / 1e6);

report([
  {
    title: 'Idle schedules',
    method:
      `Three voters with state directories and a key each have ${schedules.toLocaleString('en-US')} ` +
      'schedules that are not due. Both releases run side by side on loopback. The figures are sums ' +
      `over the three processes: for ${seconds} s at rest, and for the ${warmUpSeconds} s before, in ` +
      'which they start, elect and balance. Traffic is UDP payload, and disk writes are `write_bytes` ' +
      'of the kernel.',
    columns: ['Now', 'Release 0.3', 'Ratio'],
    rows: [
      rowOf('Datagrams at rest', '/s', idle('datagrams')),
      rowOf('Traffic at rest', 'B/s', idle('bytes')),
      rowOf('Disk writes at rest', 'B/s', idle('diskBytes')),
      rowOf('CPU at rest', '%', idle('cpuMs', 0.1)),
      rowOf('Traffic of the start', 'MB', start('bytes')),
      rowOf('Disk writes of the start', 'MB', start('diskBytes')),
      {
        label: 'Schedules on each node',
        cells: [...after.map((nodes) => nodes.map(({ leads }) => leads).join(' / ')), '–'],
      },
    ],
  },
]);
