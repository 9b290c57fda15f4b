import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { medianOf } from '../../sim/runner/score.ts';
import { PRESETS } from '../../src/index.ts';
import { Lan } from '../../test/support/hosts.ts';
import { Pm2Host } from './pm2/pm2-host.ts';

/**
 * Runs the manual's worker under pm2 on three hosts, with four workers each. It reloads the leader's
 * host, kills the leader, and restarts and scales each host. The exit code is 1 if two workers ever
 * worked at once, or if a gap was above 1 s for a reload or two leases for a kill.
 *
 * `npm run bench:pm2 -- --pm2 PATH/node_modules/.bin/pm2 [--rounds 30]`. Needs Linux, root and
 * iproute2. Run it in the repository's root, after `npm run build`.
 */
const { values } = parseArgs({
  options: { pm2: { type: 'string' }, rounds: { type: 'string', default: '30' } },
});
if (values.pm2 === undefined) throw new Error('--pm2 must be the path of pm2');
const ROUNDS = Number(values.rounds);
const NAMES = ['app-1', 'app-2', 'app-3'];
const WORKERS = 4;
const { leaseMs } = PRESETS.lan;
const LIMITS_MS: Readonly<Record<string, number>> = { reload: 1_000, kill: 2 * leaseMs };

const folder = mkdtempSync(join(tmpdir(), 'pm2-'));
const record = join(folder, 'work.log');
writeFileSync(record, '');

/** The manual's worker. Its work is to append a line to one file that all hosts share. */
function workerSource(): string {
  const readme = readFileSync('docs/guides/several-processes.md', 'utf8');
  const source = /Save this as `worker\.mjs`:\n\n```js\n([\s\S]*?)```/.exec(readme)![1]!;
  const line = "[Number(process.hrtime.bigint()) / 1e6, process.pid, node.name].join(' ') + '\\n'";
  const work = `appendFileSync(${JSON.stringify(record)}, ${line})`;
  const changed = source.replace("console.log('working')", work).replace('(1_000,', '(20,');
  return `import { appendFileSync } from 'node:fs';\n${changed}`;
}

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
  return new Pm2Host(host, join(folder, host.name), resolve(values.pm2!), workerSource(), key);
});

/** Waits until every worker has its node, each machine votes again, and somebody works. */
async function calm(): Promise<void> {
  await until('all workers run', () => hosts.every((host) => host.isComplete));
  await sleep(leaseMs);
  const sinceMs = nowMs();
  await until('somebody works', () => (workSoFar().at(-1)?.atMs ?? 0) > sinceMs);
}

const gapsMs = new Map<string, number[]>();
const loads: number[] = [];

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
  loads.push(loadavg()[0]!);
  const after = `${leader.name} → ${work.at(-1)!.name}`;
  console.log(`${kind}: ${after}, gap ${gapMs.toFixed(0)} ms, load ${loads.at(-1)!.toFixed(1)}`);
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
  for (const host of hosts) await host.start(WORKERS, NAMES);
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

let isMissed = overlaps() > 0;
for (const [kind, gaps] of gapsMs) {
  const above = gaps.filter((gapMs) => gapMs > (LIMITS_MS[kind] ?? Infinity)).length;
  const figures = `median ${medianOf(gaps).toFixed(0)} ms, worst ${Math.max(...gaps).toFixed(0)} ms`;
  console.log(`${gaps.length} × ${kind}: ${figures}, ${above} above the limit`);
  isMissed ||= above > 0;
}
console.log(`two at work: ${overlaps()} times`);
console.log(`load: median ${medianOf(loads).toFixed(1)}, worst ${Math.max(...loads).toFixed(1)}`);
if (isMissed) console.log(`the logs are in ${folder}`);
else rmSync(folder, { recursive: true });
process.exitCode = isMissed ? 1 : 0;
