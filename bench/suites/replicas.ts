import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ReplicaHosts } from '../../test/support/replica-hosts.ts';
import type { Started } from '../../test/support/processes.ts';
import { sleep } from '../support/agents.ts';
import { refuse } from '../support/arguments.ts';
import { type Host, Network } from '../support/network.ts';
import { program } from '../support/program.ts';
import { ROOT, report } from '../support/results.ts';
import { atExit, writeKeyFile } from '../support/scratch.ts';

/**
 * Rolling deploys of replicas under a job that is due every second.
 *
 * Replaces one replica after another, and counts the runs that are missed and how long each stop
 * takes. It needs root. `npm run bench -- replicas [REPLACEMENTS]`.
 */
const REPLICA = program(import.meta.resolve('./replicas/replica.ts'));
const GRACE_MS = 10_000;

const count = Number(process.argv[2] ?? 30);
if (!Number.isInteger(count) || count < 1 || count > 240)
  refuse('REPLACEMENTS must be a whole number from 1 to 240.');
const folder = mkdtempSync(join(tmpdir(), 'bench-replicas-'));
const keyFile = writeKeyFile(folder);
const started: Started[] = [];
const containers = new ReplicaHosts(new Network(0).lan, folder);
atExit(() => {
  for (const each of started) each.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
});
started.push(await containers.startNameServer(join(ROOT, 'test/e2e/fixtures/name-server.mjs')));

function up(): { readonly host: Host; readonly replica: Started } {
  const host = containers.add();
  const replica = host.runNode(REPLICA, host.name, keyFile);
  started.push(replica);
  return { host, replica };
}

const running = [up(), up(), up()];
await Promise.all(running.map(({ replica }) => replica.line('ready')));
const stopsMs: number[] = [];
let killed = 0;
for (let replaced = 0; replaced < count; replaced += 1) {
  running.push(up());
  await running.at(-1)!.replica.line('ready');
  const { host, replica } = running.shift()!;
  const fromMs = performance.now();
  replica.kill('SIGTERM');
  const timer = setTimeout(() => replica.kill('SIGKILL'), GRACE_MS);
  if ((await replica.ended()).code !== 0) killed += 1;
  clearTimeout(timer);
  stopsMs.push(performance.now() - fromMs);
  containers.remove(host);
}
const endMs = Date.now();
await sleep(3_000);

const runs = started.flatMap(({ lines }) => lines.filter(({ event }) => event === 'run'));
const dueTimes = runs.map((run) => Number(run['dueMs'])).filter((dueMs) => dueMs <= endMs);
const expected = Math.floor((endMs - Math.min(...dueTimes)) / 1_000) + 1;
const distinct = new Set(dueTimes).size;
stopsMs.sort((a, b) => a - b);
const stop = { value: stopsMs[count >> 1]!, worst: stopsMs.at(-1)!, unit: 'ms' };
const latest = { value: Math.max(...runs.map((run) => Number(run['lateMs']))), unit: 'ms' };
report([
  {
    title: 'Rolling deploys of replicas',
    method:
      'Three replicas with `minReplicas: 3`, a key and a lease of 2 s run a job that is due every ' +
      'second. Each has a network namespace of its own, and one DNS name lists them. ' +
      `${count} times, a new one starts, and as soon as it is ready the oldest gets SIGTERM, ` +
      `and SIGKILL after ${GRACE_MS / 1_000} s. The longest stop is in brackets.`,
    columns: ['Bellwether'],
    rows: [
      { label: 'Runs that were due', cells: [{ value: expected }] },
      { label: 'Runs missed', cells: [{ value: expected - distinct }] },
      { label: 'Runs done twice', cells: [{ value: dueTimes.length - distinct }] },
      { label: 'Latest run', cells: [latest] },
      { label: 'Time to stop', cells: [stop] },
      { label: 'Replicas killed', cells: [{ value: killed }] },
    ],
  },
]);
process.exit();
