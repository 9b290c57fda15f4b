import { randomBytes } from 'node:crypto';
import {
  existsSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { PRESETS } from '../../src/index.ts';
import { Lan } from '../../test/support/hosts.ts';
import { program } from '../support/program.ts';
import { Pm2Host } from './pm2/pm2-host.ts';
import { report } from '../support/results.ts';
import { summary } from '../support/statistics.ts';
import { refuse } from '../support/arguments.ts';

/**
 * Reloads and kills workers under pm2, on three hosts with four workers each. It reloads the
 * leader's host, kills the leader, and restarts and scales a host. The exit code is 1 if two
 * workers ever worked at once, or if a gap was above 1 s for a reload or two leases for a kill.
 *
 * `[--pm2 PATH] [--rounds 30]`. Needs Linux, root, iproute2, and pm2 on the PATH or as `--pm2`.
 */
const { values } = parseArgs({
  options: { pm2: { type: 'string' }, rounds: { type: 'string', default: '30' } },
});
const onPath = (process.env['PATH'] ?? '').split(':').map((folder) => join(folder, 'pm2'));
const pm2 = values.pm2 ?? onPath.find(existsSync) ?? refuse('Install pm2, or give --pm2 PATH.');
const ROUNDS = Number(values.rounds);
const NAMES = ['app-1', 'app-2', 'app-3'];
const WORKERS = 4;
const { leaseMs } = PRESETS.lan;
const LIMITS_MS: Readonly<Record<string, number>> = { reload: 1_000, kill: 2 * leaseMs };

const folder = mkdtempSync(join(tmpdir(), 'pm2-'));
const record = join(folder, 'work.log');
writeFileSync(record, '');

const worker = readFileSync(program(import.meta.resolve('./pm2/worker.ts')), 'utf8');

interface Work {
  readonly atMs: number;
  readonly pid: number;
  readonly name: string;
}

const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;

function workSoFar(): readonly Work[] {
  const lines = readFileSync(record, 'utf8').split('\n').slice(0, -1);
  return lines
    .map((line) => line.split(' '))
    .map(([atMs, pid, name]) => ({ atMs: Number(atMs), pid: Number(pid), name: name! }));
}

async function until(what: string, isSo: () => boolean): Promise<void> {
  for (const endMs = nowMs() + 120_000; !isSo(); await sleep(250))
    if (nowMs() > endMs) throw new Error(`waited in vain until ${what}; see ${folder}`);
}

const lan = new Lan();
const key = randomBytes(32).toString('base64url');
const onLan = NAMES.map((name, i) => lan.host(name, i + 1));
const hosts = onLan.map((host) => {
  host.writeHostsFile(onLan.map(({ address, name }) => `${address} ${name}`));
  return new Pm2Host(host, join(folder, host.name), resolve(pm2), worker, key);
});

/** Waits until every worker has its node, each machine votes again, and somebody works. */
async function calm(): Promise<void> {
  await until('all workers run', () => hosts.every((host) => host.isComplete));
  await sleep(leaseMs);
  const sinceMs = nowMs();
  await until('somebody works', () => (workSoFar().at(-1)?.atMs ?? 0) > sinceMs);
}

const gapsMs = new Map<string, number[]>();

/** Does something to the leader's host, and records the longest time without work. */
async function measure(
  kind: string,
  act: (host: Pm2Host, leader: Work) => Promise<void> | void,
): Promise<void> {
  const before = workSoFar();
  const leader = before.at(-1)!;
  await act(
    hosts.find(({ name }) => leader.name.startsWith(name))!,
    leader,
  );
  await calm();
  const work = workSoFar().slice(before.length - 1);
  const gapMs = Math.max(...work.slice(1).map(({ atMs }, i) => atMs - work[i]!.atMs));
  gapsMs.set(kind, [...(gapsMs.get(kind) ?? []), gapMs]);
  const after = `${leader.name} → ${work.at(-1)!.name}`;
  console.log(`${kind}: ${after}, gap ${gapMs.toFixed(0)} ms`);
}

/** How often a worker went on after another had begun. Each leads once: it ends only by our hand. */
function overlaps(): number {
  const turns = workSoFar().filter(({ pid }, i, all) => pid !== all[i - 1]?.pid);
  return turns.length - new Set(turns.map(({ pid }) => pid)).size;
}

// The daemons of pm2 would outlive this process, so Ctrl-C ends only the rounds.
let isStopped = false;
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => (isStopped = true));

try {
  for (const host of hosts) await host.start(WORKERS, [record, ...NAMES]);
  await calm();
  for (let round = 0; round < ROUNDS; round += 1) {
    if (isStopped) break;
    await measure('reload', (host) => host.pm2('reload', 'worker'));
    await measure('kill', async (host, { pid }) => {
      // Every other time, the machine's vote dies together with the leader.
      const voter = round % 2 === 1 ? host.portHolder : null;
      await host.kill(new Set([pid, voter ?? pid]));
    });
  }
  await measure('restart', (host) => host.pm2('restart', 'worker'));
  await measure('scale', async (host) => {
    for (const workers of [WORKERS + 2, 1, WORKERS]) await host.scale(workers);
  });
} finally {
  for (const host of hosts) await host.pm2('kill');
  lan.remove();
}

const aboveLimit = (kind: string): number =>
  gapsMs.get(kind)!.filter((gapMs) => gapMs > (LIMITS_MS[kind] ?? Infinity)).length;
const isMissed = overlaps() > 0 || [...gapsMs.keys()].some((kind) => aboveLimit(kind) > 0);
const manifest = readFileSync(join(realpathSync(pm2), '../../package.json'), 'utf8');
report(
  [
    {
      title: 'Reloads and kills under pm2',
      method:
        `Three hosts run ${WORKERS} workers each in pm2's cluster mode, with a key, state ` +
        "directories and a lease of 2 s. Each round reloads the leader's host, and then kills " +
        'the leader. Every other kill also ends the process that votes for that host. A gap is ' +
        'the longest time in which no worker wrote a line; the leader writes one every 20 ms. ' +
        `Two workers were at work at once ${overlaps()} times.`,
      columns: ['Times', 'Gap'],
      rows: [...gapsMs].map(([kind, gaps]) => ({
        label: kind === 'kill' ? '`kill -9`' : `\`pm2 ${kind}\``,
        cells: [{ value: gaps.length }, summary(gaps, 'ms')],
      })),
    },
  ],
  { versions: { pm2: (JSON.parse(manifest) as { version: string }).version } },
);
if (isMissed) console.log(`the logs are in ${folder}`);
else rmSync(folder, { recursive: true });
process.exitCode = isMissed ? 1 : 0;
