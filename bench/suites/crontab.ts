import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { debianVersion } from '../adapters/system.ts';
import { countOf } from '../support/arguments.ts';
import { cpuMs, proportionalMemoryMb } from '../support/process-figures.ts';
import { waitFor } from '../support/processes.ts';
import { report } from '../support/results.ts';
import { temporaryFolder } from '../support/scratch.ts';
import { sum, summary } from '../support/statistics.ts';
import { type Cell, type Row, formatNumber } from '../support/table.ts';
import { type Start, debianCron, oneExec, ownNode, withAgent } from './crontab/systems.ts';

/**
 * The idle cost and the delays of `bellwether crontab`, beside Debian's cron. Needs root.
 *
 * `[--lines 10,1000]`. It takes about a quarter of an hour, because cron counts in minutes.
 */
const { values } = parseArgs({ options: { lines: { type: 'string', default: '10,1000' } } });
const sizes = values.lines.split(',').map((size) => countOf('--lines', size, 2));
const versions = { cron: debianVersion('cron') };

const MINUTE_MS = 60_000;
const SYSTEMS = {
  Bellwether: ownNode,
  'Bellwether, `--agent`': withAgent,
  cron: debianCron,
} as const;

const sleepUntil = (atMs: number): Promise<void> => sleep(Math.max(0, atMs - Date.now()));
const dailyAt = (atMs: number): string =>
  `${new Date(atMs).getMinutes()} ${new Date(atMs).getHours()} * * *`;

/** One system with one crontab. No two are due at the same time, so that none delays another. */
async function contender(start: Start, size: number, singlesMs: readonly number[], allMs: number) {
  const folder = temporaryFolder();
  const note = (file: string): string => `date +\\%s\\%3N >> ${join(folder, file)}`;
  const notedIn = (file: string): number[] =>
    existsSync(join(folder, file))
      ? readFileSync(join(folder, file), 'utf8').trim().split('\n').map(Number)
      : [];
  // Cron can only run at the start of a minute, so Bellwether's lines are due at other seconds.
  const single =
    start === debianCron ? '* * * * *' : `@every 1m from ${new Date(singlesMs[0]!).toISOString()}`;
  const lines = Array.from(
    { length: size - 1 },
    (_, i) => `${dailyAt(allMs)} ${note('all')}; : ${i}`,
  );
  writeFileSync(join(folder, 'jobs'), `${[`${single} ${note('one')}`, ...lines].join('\n')}\n`);
  const started = await start(folder);
  const delayAfter = (dueMs: number): number => notedIn('one').find((ms) => ms >= dueMs)! - dueMs;
  return {
    ...started,
    size,
    one: (): Cell => summary(singlesMs.map(delayAfter), 'ms'),
    async all(): Promise<Cell> {
      await sleepUntil(allMs);
      await waitFor(() => notedIn('all').length >= size - 1, 5 * MINUTE_MS);
      const noted = notedIn('all');
      if (noted.length !== size - 1) return `${noted.length} of ${size - 1} ran`;
      return { value: Math.max(...noted) - allMs, unit: 'ms' };
    },
  };
}

const firstMs = (Math.floor(Date.now() / MINUTE_MS) + 3) * MINUTE_MS;
const exec = await oneExec(temporaryFolder());
const contenders: Awaited<ReturnType<typeof contender>>[] = [];
let allMs = firstMs + 3 * MINUTE_MS;
for (const size of sizes)
  for (const start of Object.values(SYSTEMS)) {
    const offsetMs = start === debianCron ? 0 : 3_000 * (contenders.length + 1);
    const singlesMs = [0, 1, 2].map((i) => firstMs + i * MINUTE_MS + offsetMs);
    contenders.push(await contender(start, size, singlesMs, allMs));
    allMs += MINUTE_MS * (start === debianCron ? 1 : Math.ceil(size / 400));
  }

// The idle cost is measured between two runs of the line that is due each minute.
await sleepUntil(firstMs + 2.5 * MINUTE_MS);
const cpuOf = ({ pids }: typeof exec): number => sum(pids().map(cpuMs));
const memoryOf = ({ pids }: typeof exec): number => sum(pids().map(proportionalMemoryMb));
const cpuBefore = contenders.map(cpuOf);
await sleep(25_000);
const idle = contenders.map((one, i) => ({
  memory: { value: memoryOf(one), unit: 'MB' },
  cpu: { value: (cpuOf(one) - cpuBefore[i]!) / 250, unit: '%' },
  one: one.one(),
}));
const execMb = memoryOf(exec);
const measured: Record<'memory' | 'cpu' | 'one' | 'all', Cell>[] = [];
for (const [i, one] of contenders.entries()) measured.push({ ...idle[i]!, all: await one.all() });
console.log(`Takeovers, where 1 is none: ${contenders.map((one) => one.takeovers()).join(', ')}`);

const LABELS = { memory: 'Memory', cpu: 'CPU', one: 'One due', all: 'All due' } as const;
const rows = Object.entries(LABELS).flatMap(([field, label]) =>
  sizes.map((size): Row => {
    const ofSize = measured.filter((_, i) => contenders[i]!.size === size);
    const cells = ofSize.map((one) => one[field as keyof typeof LABELS]);
    return { label: `${label}, ${formatNumber(size)} lines`, cells, better: 'lower' };
  }),
);
const method =
  'Memory (PSS) and CPU are those of the idle active machine among three, with its agent. ' +
  `One idle \`exec\` took ${formatNumber(execMb)} MB. The delays last from the due time until ` +
  'the last command starts. Bellwether first starts a guard for each.';
report([{ title: 'A crontab', method, columns: Object.keys(SYSTEMS), rows }], { versions });
process.exit();
