import { execFileSync } from 'node:child_process';
import { randomBytes, randomInt } from 'node:crypto';
import { createWriteStream, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { monoMs } from '../../cli/common/output.ts';
import { createRandom } from '../../src/common/random.ts';
import { PRESETS, initCluster } from '../../src/index.ts';
import { Lan } from '../../test/support/hosts.ts';
import { ELECTIONS, HostNode, type Kind } from './hosts/host-node.ts';
import { Tenures } from './hosts/tenures.ts';
import { Troubles } from './hosts/troubles.ts';
import { report as reportTables } from '../support/results.ts';
import { sum, summary } from '../support/statistics.ts';

/**
 * Random faults on six hosts, with a check for two leaders.
 *
 * Runs two clusters on six hosts for an hour: one with three named voters and no state directories,
 * and one founded by `init`. Troubles and calm take turns. The exit code is 1 if two processes ever
 * led one election at the same time, if a term was not higher than all before it, or if an election
 * had no leader in time during calm.
 *
 * `npm run bench -- hosts [--minutes 60 --seed 1]`. Needs Linux, root, iproute2 and nftables.
 * Ctrl-C ends it early.
 */
const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '60' },
    seed: { type: 'string', default: String(randomInt(1_000_000)) },
  },
});
const TROUBLES_MS = 40_000;
const CALM_MS = 12_000;
const PORT = 7946;
/** How the nodes of h1 to h6 are run. */
const CLUSTERS: Readonly<Record<string, readonly Kind[]>> = {
  named: ['program', 'agent', 'exec', 'program', 'exec', 'agent'],
  founded: ['agent', 'exec', 'program', 'agent', 'program', 'exec'],
};

/**
 * How long an election may have no leader in calm. Nodes that gave each other up are in touch again
 * after 25 probe periods at most. Voters that have just started wait for up to two leases, and an
 * election takes up to 1.3 leases if messages are lost.
 */
const { probePeriodMs, leaseMs } = PRESETS.lan;
const BOUND_MS = 25 * probePeriodMs + 3.3 * leaseMs;

/**
 * Measures how late this process was at worst since the calm began. A busy machine may keep a
 * cluster from electing a leader.
 */
const lateness = monitorEventLoopDelay({ resolution: 10 });
lateness.enable();
const lateMs = (): number => Math.round(lateness.max / 1e6);

const folder = mkdtempSync(join(tmpdir(), 'hosts-'));
const record = createWriteStream(join(folder, 'events.ndjson'));
const log = (node: string, line: object): void =>
  void record.write(`${JSON.stringify({ ...line, node, readMs: monoMs() })}\n`);
const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
const problems: string[] = [];
const report = (problem: string): void => {
  problems.push(problem);
  log('bench', { event: 'problem', problem, lateMs: lateMs() });
  console.log(`PROBLEM: ${problem}`);
};
const over = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => over.abort());

execFileSync('nft', ['--version']); // if it is missing, this must fail before anything is started
const lan = new Lan();
const hosts = [1, 2, 3, 4, 5, 6].map((last) => lan.host(`h${last}`, last));
const keyFile = join(folder, 'key');
writeFileSync(keyFile, randomBytes(32).toString('base64url'), { mode: 0o600 });
await initCluster({ stateDir: join(folder, 'h1'), name: 'h1', cluster: 'founded' });

const tenures = new Tenures();
const nodes = Object.entries(CLUSTERS).flatMap(([cluster, kinds], i) =>
  hosts.map((host, h) => {
    const port = PORT + i;
    const common = { name: host.name, cluster, keyFile, bind: `0.0.0.0:${port}` };
    const seeds = hosts.map(({ address }) => `${address}:${port}`);
    const voters =
      cluster === 'named'
        ? { voters: ['h1', 'h2', 'h3'] }
        : { stateDir: join(folder, host.name), replaceVoterAfterMs: 5_000 };
    return new HostNode(host, kinds[h]!, { ...common, seeds, ...voters }, tenures, log);
  }),
);
/**
 * How often `exec` ended because its guard got no processor for 1 s
 * (docs/reference/exec.md).
 */
let slowGuards = 0;
for (const node of nodes) {
  node.onHang = report;
  node.onCrash = (text, code) => {
    if (over.signal.aborted) return;
    if (node.kind === 'exec' && code === 137) slowGuards += 1;
    else report(text);
    node.start(); // as a supervisor does
  };
}

const elections = Object.keys(CLUSTERS).flatMap((cluster) =>
  ELECTIONS.map((election) => `${cluster}/${election}`),
);

/**
 * Waits until all nodes run, and every election has had a leader for a while.
 *
 * @returns The longest time that an election had no leader.
 */
async function calm(): Promise<number> {
  const startMs = monoMs();
  const isLate = (sinceMs: number): boolean => monoMs() > sinceMs + BOUND_MS;
  while (!nodes.every(({ isStarted }) => isStarted) && !isLate(startMs) && !over.signal.aborted)
    await sleep(20);
  for (const { label } of nodes.filter(({ isStarted }) => !isStarted))
    if (!over.signal.aborted) report(`${label} did not start within ${seconds(BOUND_MS)}`);
  const calmMs = monoMs();
  const ledMs = new Map(elections.map((election) => [election, calmMs]));
  let longestMs = 0;
  lateness.reset();
  while (!over.signal.aborted) {
    await sleep(20);
    const nowMs = monoMs();
    for (const [election, lastMs] of ledMs) {
      longestMs = Math.max(longestMs, nowMs - lastMs);
      if (tenures.leader(election, nowMs) !== undefined) ledMs.set(election, nowMs);
    }
    const missing = elections.filter((election) => isLate(ledMs.get(election)!));
    if (missing.length > 0) {
      report(
        `nobody led ${missing.join(', ')} for ${seconds(BOUND_MS)} of calm, with an event loop late by ${lateMs()} ms`,
      );
      break;
    }
    const areLed = [...ledMs.values()].every((lastMs) => lastMs === nowMs);
    if (areLed && nowMs > calmMs + CALM_MS) break;
  }
  return longestMs;
}

const calms: number[] = [];
console.log(`seed ${values.seed}; what happens is written to ${folder}/events.ndjson`);
try {
  const troubles = new Troubles(hosts, nodes, createRandom(Number(values.seed)), (line) =>
    log('bench', line),
  );
  for (const node of nodes) node.start();
  const endMs = monoMs() + Number(values.minutes) * 60_000;
  for (;;) {
    const withoutMs = await calm();
    if (!over.signal.aborted) calms.push(withoutMs);
    tenures.violations(monoMs()).forEach(report);
    console.log(
      `${new Date().toISOString().slice(11, 19)}  ${sum(troubles.counts.values())} troubles, ${tenures.count} leaders so far; in this calm nobody led for ${seconds(withoutMs)} at most; event loop late by ${lateMs()} ms; ${problems.length} problems`,
    );
    if (monoMs() > endMs || over.signal.aborted) break;
    await troubles.run(TROUBLES_MS, over.signal);
  }
  console.log('\nwhat happened:');
  const faults = sum(troubles.counts.values());
  troubles.counts.set('exec ended, because its guard was too slow', slowGuards);
  for (const [name, count] of troubles.counts)
    console.log(`  ${String(count).padStart(5)}  ${name}`);
  const problemsWith = (start: string): number =>
    problems.filter((problem) => problem.startsWith(start)).length;
  const [overlaps, lowerTerms] = [problemsWith('two leaders'), problemsWith('a term')];
  const counts = {
    Faults: faults,
    [`Leaders of ${elections.length} elections`]: tenures.count,
    'Two leaders at once': overlaps,
    'A term that was not higher than all before it': lowerTerms,
    'Crashes, hangs and late elections': problems.length - overlaps - lowerTerms,
    '`exec` ended because its guard got no CPU for 1 s': slowGuards,
  };
  reportTables([
    {
      title: 'Random faults on six hosts',
      method:
        'Two clusters with a key and a lease of 2 s run on six hosts. For 40 s at a time, ' +
        'processes are killed, stopped and restarted, and state directories are deleted. Hosts ' +
        'are cut off, hear only some of the others, lose packets or get them late. Then nothing ' +
        'fails for a while. Each leader records until when it relies on its lease, so two ' +
        'leaders are found even if neither knows of the other.',
      columns: [`${values.minutes} minutes`],
      rows: [
        ...Object.entries(counts).map(([label, value]) => ({ label, cells: [{ value }] })),
        { label: 'Without a leader after the faults have ended', cells: [summary(calms, 'ms')] },
      ],
    },
  ]);
} finally {
  over.abort();
  await Promise.all(nodes.map((node) => node.end('SIGTERM')));
  lan.remove();
  record.end();
  if (problems.length === 0) rmSync(folder, { recursive: true });
}
console.log(
  problems.length === 0 ? 'no problem' : `${problems.length} problems:\n${problems.join('\n')}`,
);
process.exitCode = problems.length === 0 ? 0 : 1;
