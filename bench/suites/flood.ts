import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { type Socket, createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { VoterOptions, VoterReport } from './flood/flooded-voter.ts';
import { droppedByKernel, memoryMb, processorMs } from '../support/process-figures.ts';
import { report as reportTables } from '../support/results.ts';
import { type Cell, formatNumber } from '../support/table.ts';

/**
 * Three voters under a flood of replayed and forged datagrams.
 *
 * The attacker has recorded everything that they and their former instances ever sent. It sends
 * these datagrams, altered ones and forged ones. Prints what the voters accept, who leads, and how
 * much memory they use. `npm run bench -- flood [COUNT [PER_SECOND]] [no-key]`.
 */
const hasKey = !process.argv.includes('no-key');
const [count = 10_000_000, perSecond = 50_000] = process.argv
  .slice(2)
  .filter((argument) => argument !== 'no-key')
  .map(Number);
const RECORDED_MAX = 50_000;
const FORMER_INSTANCES = 3;
const INSTANCE_MS = 4_000;
/** After a pause of this process, the attacker makes up for at most this much time. */
const BURST_MS = 20;
/** Where the number of a sealed datagram begins. The encrypted part follows the number. */
const NUMBER_AT = 22;
/** How many events of each kind are printed. */
const EXAMPLES = 8;
const PORTS = [27_946, 27_947, 27_948];
const NAMES = ['n1', 'n2', 'n3'];
const VOTER = fileURLToPath(new URL('flood/flooded-voter.js', import.meta.url));

async function listening(): Promise<Socket> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  return socket;
}
const [attacker, recorder] = [await listening(), await listening()];
const recorded: Buffer[] = [];
recorder.on('message', (datagram) => {
  const isFull = recorded.length === RECORDED_MAX;
  recorded[isFull ? Math.floor(Math.random() * RECORDED_MAX) : recorded.length] = datagram;
});

const { FLOOD_KEY: _, ...environment } = process.env;
const env = hasKey
  ? { ...environment, FLOOD_KEY: randomBytes(32).toString('base64url') }
  : environment;
const start = (name: string): ChildProcess => {
  const options: VoterOptions = {
    name,
    names: NAMES,
    ports: PORTS,
    attacker: attacker.address().port,
    recorder: recorder.address().port,
  };
  return fork(VOTER, [JSON.stringify(options)], { env });
};
const ask = async (voter: ChildProcess): Promise<VoterReport> => {
  voter.send('report');
  const [report] = (await once(voter, 'message')) as [VoterReport];
  return report;
};

/** In turn: a datagram as it was recorded, one with a changed bit, and one with a forged number. */
function datagram(turn: number): Buffer {
  const original = recorded[Math.floor(Math.random() * recorded.length)]!;
  if (turn % 3 === 0) return original;
  const altered = Buffer.from(original);
  if (turn % 3 === 1)
    altered[Math.floor(Math.random() * altered.length)]! ^= 1 << Math.floor(Math.random() * 8);
  else altered.fill(randomBytes(32), Math.min(NUMBER_AT, altered.length - 1));
  return altered;
}

/** @returns How long it took, in seconds. */
async function flood(datagrams: number): Promise<number> {
  const startedMs = performance.now();
  let [sent, due, lastMs] = [0, 0, startedMs];
  while (sent < datagrams) {
    const nowMs = performance.now();
    due = Math.min(datagrams, due + (Math.min(nowMs - lastMs, BURST_MS) * perSecond) / 1_000);
    lastMs = nowMs;
    for (; sent < due; sent += 1)
      attacker.send(datagram(sent), PORTS[Math.floor(sent / 3) % PORTS.length]!, '127.0.0.1');
    await delay(1);
  }
  return (performance.now() - startedMs) / 1_000;
}

let voters = NAMES.map(start);
for (let instance = 0; instance < FORMER_INSTANCES; instance += 1) {
  await delay(INSTANCE_MS);
  await Promise.all(voters.map((voter) => (voter.kill('SIGKILL'), once(voter, 'exit'))));
  voters = NAMES.map(start);
}
let reportsBefore: readonly VoterReport[];
do {
  await delay(1_000);
  reportsBefore = await Promise.all(voters.map(ask));
} while (reportsBefore.some(({ leader }) => leader === null));
const figures = () =>
  voters.map(({ pid }, i) => ({
    memory: memoryMb(pid!),
    busyMs: processorMs(pid!).busy,
    overflowed: droppedByKernel(PORTS[i]!),
  }));
const former = recorded.length;
const before = figures();
const secondsOfTenth = await flood(count / 10);
const early = figures();
const seconds = secondsOfTenth + (await flood(count * 0.9));
const after = figures();
await delay(2_000);
const reports = await Promise.all(voters.map(ask));

const rowOf = (report: VoterReport, i: number): Readonly<Record<string, Cell>> => ({
  'Received from the attacker': { value: report.fromAttacker },
  'Lost in a full receive buffer': { value: after[i]!.overflowed - before[i]!.overflowed },
  ...(hasKey && {
    'Accepted twice': { value: report.acceptedTwice },
    'Accepted, though meant for a former instance': { value: report.acceptedForFormerInstance },
    'Accepted as a copy, before or without its original': { value: report.firstAsCopy },
  }),
  'Has a leader 2 s afterwards': report.leader === null ? 'no' : 'yes',
  'Rise of the term': { value: report.term - reportsBefore[i]!.term },
  'Leases lost': { value: report.lost.length },
  'Reports of a failed member': { value: report.failed.length },
  'Memory before': { value: before[i]!.memory, unit: 'MB' },
  'Memory after a tenth': { value: early[i]!.memory, unit: 'MB' },
  'Memory after': { value: after[i]!.memory, unit: 'MB' },
  CPU: { value: (after[i]!.busyMs - before[i]!.busyMs) / seconds / 10, unit: '%' },
  'Longest pause of the event loop': { value: report.longestPauseMs, unit: 'ms' },
});
const columns = reports.map(rowOf);
const table = {
  title: `A flood ${hasKey ? 'with' : 'without'} a key`,
  method:
    `An attacker has recorded ${formatNumber(former)} datagrams of three voters, also from ` +
    `before their restarts, and goes on recording. It sends ${formatNumber(count)} datagrams to ` +
    `them, ${formatNumber(count / seconds)} a second: a third as recorded, a third with one bit ` +
    'changed, and a third with forged content. All run on loopback.',
  columns: NAMES.map((_, i) => `Voter ${i + 1}`),
  rows: Object.keys(columns[0]!).map((label) => ({
    label,
    cells: columns.map((column) => column[label]!),
  })),
};
reportTables([table], { name: hasKey ? 'flood' : 'flood-no-key' });
for (const [i, { lost, failed, counters }] of reports.entries()) {
  const dropped = Object.entries(counters)
    .filter(([name]) => name.startsWith('wire.dropped.'))
    .sort(([, a], [, b]) => b - a)
    .map(([name, times]) => `${name.slice('wire.dropped.'.length)} ${times}`);
  const first = (lines: readonly string[]): string => lines.slice(0, EXAMPLES).join(', ') || 'none';
  console.log(
    `${NAMES[i]} lost leases: ${first(lost)}; declared failed: ${first(failed)}; dropped: ${first(dropped)}`,
  );
}
for (const voter of voters) voter.kill('SIGKILL');
attacker.close();
recorder.close();
