import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { chosen, countOf } from '../support/arguments.ts';
import { bundleLikeRelease } from '../support/bundle.ts';
import { NodeProcess } from '../support/node-process.ts';
import { cpuMs, droppedByKernel, peakMemoryMb } from '../support/process-figures.ts';
import { unpackRelease } from '../support/release.ts';
import { report } from '../support/results.ts';
import { temporaryFolder, writeKeyFile } from '../support/scratch.ts';
import { median, sum, summary } from '../support/statistics.ts';
import { type Cell, type Row, type Table, formatNumber } from '../support/table.ts';
import { ATTACKER_PORTS, flood, recorded } from './flood/attacker.ts';
import type { Setup, VoterReport } from './flood/flooded-voter.ts';

/**
 * Three voters under a flood of replayed and forged datagrams, beside 0.5 and a bare socket.
 *
 * The attacker has recorded everything that they and their former instances sent. It sends these
 * datagrams, altered ones and forged ones. A run takes about 25 s for each side.
 *
 * `[COUNT [PER_SECOND]] [no-key] [--runs 10] [--sides now,0.5,bare]`
 */
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { runs: { type: 'string', default: '10' }, sides: { type: 'string' } },
});
const hasKey = !positionals.includes('no-key');
const [count = 1_000_000, perSecond = 50_000] = positionals
  .filter((argument) => argument !== 'no-key')
  .map((argument) => countOf('COUNT and PER_SECOND', argument));
const runCount = countOf('--runs', values.runs);
const FORMER_INSTANCES = 3;
const INSTANCE_MS = 4_000;
const AFTERWARDS_MS = 2_000;
const PORTS = [27_946, 27_947, 27_948];
const NAMES = ['n1', 'n2', 'n3'];

interface Side extends Pick<Setup, 'library'> {
  readonly title: string;
  readonly program: 'flooded-voter' | 'bare-socket';
}

interface Run {
  readonly rate: number;
  readonly cpu: number;
  readonly eachUs: number;
  readonly overflowed: number;
  readonly peakMb: number;
  /** Bare sockets give none. */
  readonly reports: readonly VoterReport[];
}

type Voter = NodeProcess<{ report: () => VoterReport | null }>;

const NOW: Side = { title: 'Now', program: 'flooded-voter', library: bundleLikeRelease() };
const sides = chosen<Side>('--sides', values.sides, {
  now: NOW,
  '0.5': { ...NOW, title: '0.5', library: unpackRelease('0.5') },
  bare: { title: 'A bare socket', program: 'bare-socket', library: null },
});
const seeds = PORTS.map((port) => `127.0.0.1:${port}`);
const shared = {
  voters: NAMES,
  seeds,
  ...(hasKey && { keyFile: writeKeyFile(temporaryFolder()) }),
};

function start({ program, library }: Side): readonly Voter[] {
  const file = fileURLToPath(new URL(`flood/${program}.js`, import.meta.url));
  const command = [file, JSON.stringify({ library, ...ATTACKER_PORTS } satisfies Setup)];
  return NAMES.map(
    (name, i) => new NodeProcess(name, { ...shared, name, bind: seeds[i]! }, [], command),
  );
}

const kill = (voters: readonly Voter[]): Promise<unknown> =>
  Promise.all(voters.map(({ child }) => (child.kill('SIGKILL'), once(child, 'exit'))));

const reportsOf = async (voters: readonly Voter[]): Promise<VoterReport[]> =>
  (await Promise.all(voters.map((voter) => voter.ask('report')))).filter((one) => one !== null);

const hasNoLeader = ({ leader }: VoterReport): boolean => leader === null;

for (let instance = 0; instance < FORMER_INSTANCES; instance += 1) {
  const voters = start(NOW);
  await Promise.all([reportsOf(voters), delay(INSTANCE_MS)]);
  await kill(voters);
}
const former = recorded.length;

async function run(side: Side): Promise<Run> {
  recorded.length = former;
  const voters = start(side);
  while ((await reportsOf(voters)).some(hasNoLeader)) await delay(200);
  const pids = voters.map(({ child }) => child.pid!);
  const usedMs = (): number => sum(pids.map(cpuMs));
  const beforeMs = usedMs();
  const seconds = await flood(PORTS, count, perSecond);
  const floodMs = usedMs() - beforeMs;
  await delay(AFTERWARDS_MS);
  const overflowed = sum(PORTS.map(droppedByKernel));
  const figures = {
    rate: count / seconds,
    cpu: floodMs / seconds / 10 / voters.length,
    eachUs: (1_000 * floodMs) / (count - overflowed),
    overflowed,
    peakMb: Math.max(...pids.map(peakMemoryMb)),
  };
  const reports = await reportsOf(voters);
  await kill(voters);
  const dropped = Object.entries(reports[0]?.counters ?? {})
    .filter(([name]) => name.startsWith('wire.dropped.'))
    .map(([name, times]) => `, ${times} ${name.slice('wire.dropped.'.length)}`);
  const lost = sum(reports.map((one) => one.lost));
  console.log(`${side.title}: ${formatNumber(figures.eachUs)} µs, ${lost} lost${dropped.join('')}`);
  return { ...figures, reports };
}

async function compare(): Promise<Table> {
  const runs = sides.map((): Run[] => []);
  for (let round = 0; round < runCount; round += 1)
    for (const [i, side] of sides.entries()) runs[i]!.push(await run(side));
  const row = (label: string, cellOf: (all: readonly Run[]) => Cell): Row => ({
    label,
    cells: runs.map(cellOf),
  });
  const figure = (label: string, of: Exclude<keyof Run, 'reports'>, unit: string): Row =>
    row(label, (all) =>
      summary(
        all.map((one) => one[of]),
        unit,
      ),
    );
  const runsWith = (label: string, isMet: (report: VoterReport) => boolean): Row =>
    row(label, (all) => {
      const met = all.filter(({ reports }) => reports.some(isMet));
      return all[0]!.reports.length === 0 ? null : `${met.length} of ${all.length}`;
    });
  return {
    title: `A flood ${hasKey ? 'with' : 'without'} a key`,
    method:
      `An attacker has recorded ${formatNumber(former)} datagrams of three voters before their ` +
      `restarts, and goes on recording. In each run it sends them ${formatNumber(count)} ` +
      'datagrams from one address: a third as recorded, a third with one bit changed, and a ' +
      'third with forged content. The bare socket is a `node:dgram` program with an empty ' +
      "listener. All run on loopback, in turns. CPU includes the voters' own work. Figures are " +
      'medians of the runs, with the highest in brackets.',
    columns: sides.map(({ title }) => title),
    rows: [
      row('Datagrams sent', (all) => ({ value: median(all.map(({ rate }) => rate)), unit: '/s' })),
      runsWith('Runs with a lost lease', ({ lost }) => lost > 0),
      runsWith('Runs with a member reported as failed', ({ failed }) => failed > 0),
      runsWith(`Runs without a leader ${AFTERWARDS_MS / 1_000} s afterwards`, hasNoLeader),
      figure('Lost in a full receive buffer', 'overflowed', ''),
      figure('CPU of a voter', 'cpu', '%'),
      figure('CPU for each datagram', 'eachUs', 'µs'),
      figure('Peak memory of a voter', 'peakMb', 'MB'),
    ],
  };
}

async function audit(): Promise<Table> {
  const { reports } = await run({ ...NOW, title: 'With taps', library: null });
  const labels = [
    ['twice', 'Accepted twice'],
    ['forFormerInstance', 'Accepted, though meant for a former instance'],
    ['asCopy', 'Accepted as a copy, before or without its original'],
  ] as const;
  return {
    title: 'What flooded voters accept',
    method: 'One more such run, with taps before and after the decryption.',
    columns: NAMES.map((_, i) => `Voter ${i + 1}`),
    rows: labels.map(([kind, label]) => ({
      label,
      cells: reports.map(({ accepted }) => ({ value: accepted![kind] })),
    })),
  };
}

if (hasKey) report([await compare(), await audit()]);
else report([await compare()], { name: 'flood-no-key' });
