import { parseArgs } from 'node:util';
import { countOf } from '../support/arguments.ts';
import { report } from '../support/results.ts';
import { formatFigure } from '../support/table.ts';
import { heapBytes } from './day/heap.ts';
import { CRASHES, LASTING_RECORDS, LOCKS, Service, TENANTS } from './day/service.ts';
import { Site, VOTERS } from './day/site.ts';

/**
 * Heap, disk and idle traffic over a day of deploys, tenants, locks and crashes, in virtual time.
 * It fails unless all three are level in the second half.
 *
 * `[--hours 24]`: a shorter span has the same events, with less idle time between them.
 */
const { values } = parseArgs({ options: { hours: { type: 'string', default: '24' } } });
const hours = countOf('--hours', values.hours);

const ROUNDS = 48;
const IDLE_MS = 20_000;
const QUARTER = ROUNDS / 4;
/** Each figure is the lowest of this many rounds. A leak raises the floor, and a burst does not. */
const SAMPLES = 5;
const GROWTH_MAX_PERCENT = 2;

const FIGURES = [
  { field: 'heap', label: 'Heap of all nodes, without the history', unit: 'kB' },
  { field: 'history', label: 'History in the heap', unit: 'kB' },
  { field: 'records', label: 'Records on all disks', unit: '' },
  { field: 'otherBytes', label: 'Other state on all disks', unit: 'kB' },
  { field: 'traffic', label: 'Idle traffic of all nodes', unit: 'kB/s' },
] as const;

/** These fill up to a fixed size, which they need not reach in the first half. */
const CEILINGS: Readonly<Record<string, number>> = {
  history: (VOTERS.length + 2) * 1_000,
  records: VOTERS.length * LASTING_RECORDS,
};

const empty = await heapBytes();
// With the usual day, no member would be forgotten, and a leak could hide behind those that stay.
const site = new Site((hours * 3_600_000) / 4);
const service = new Service(site);
await Promise.all(VOTERS.map((name) => site.start(name)));
await service.start();

const samples: Record<(typeof FIGURES)[number]['field'], number>[] = [];
for (let round = 1; round <= ROUNDS; round += 1) {
  await service.round();
  // The idle time ends just before the round does, and so before the schedules are due.
  const endMs = (round * hours * 3_600_000) / ROUNDS - 1_000;
  await site.pass(endMs - IDLE_MS - site.nowUs / 1_000);
  const before = site.sentBytes;
  await site.pass(IDLE_MS);
  const traffic = (site.sentBytes - before) / (IDLE_MS / 1_000);
  await site.pass(2_000);
  await service.check();
  await service.removeTenants();
  // A snapshot takes seconds.
  const { heap = Infinity, history = Infinity } = round % QUARTER === 0 ? await heapBytes() : {};
  samples.push({ heap: heap - empty.heap, history, ...site.stored, traffic });
  console.error(`round ${round} of ${ROUNDS}: ${JSON.stringify(samples.at(-1))}`);
}
if (service.runs < ROUNDS * TENANTS) throw new Error(`there were only ${service.runs} runs`);

const measures = FIGURES.map(({ field, label, unit }) => {
  const quarters = [1, 2, 3, 4].map((n) => {
    const latest = samples.slice(0, n * QUARTER).slice(-SAMPLES);
    return Math.min(...latest.map((sample) => sample[field])) / (unit === '' ? 1 : 1_000);
  });
  return { field, label, unit, quarters, growth: 100 * (quarters[3]! / quarters[1]! - 1) };
});

report([
  {
    title: 'A day of churn',
    method:
      `Three voters and two workers run for ${hours} h of virtual time. In each of ${ROUNDS} ` +
      `rounds, ${TENANTS} tenants with a schedule and an item come and go, and ` +
      `${LOCKS} locks are taken under new names. A voter and a worker are deployed, and then a ` +
      `voter and ${CRASHES} workers crash. ` +
      'One voter and one worker never restart. Workers return under ' +
      `new names, which members remember for ${hours / 4} h here, and otherwise for a day. ` +
      'Heap and disk are measured when the tenants have gone, the heap without compiled code. ' +
      'The disks are simulated, and a record is a deletion or a value of at most 256 bytes. ' +
      `Disk and traffic are the lowest of ${SAMPLES} rounds.`,
    columns: [
      ...[1, 2, 3, 4].map((n) => `After ${(n * hours) / 4} h`),
      'Growth in the second half',
    ],
    rows: measures.map(({ field, label, unit, quarters, growth }) => ({
      label:
        field in CEILINGS
          ? `${label}, of at most ${formatFigure({ value: CEILINGS[field]!, unit })}`
          : label,
      cells: [...quarters.map((value) => ({ value, unit })), { value: growth, unit: '%' }],
    })),
  },
]);
for (const { field, label, quarters, growth } of measures) {
  const isLevel =
    field in CEILINGS ? quarters[3]! <= CEILINGS[field]! : growth <= GROWTH_MAX_PERCENT;
  if (isLevel) continue;
  console.error(`Not level: ${label}`);
  process.exitCode = 1;
}
