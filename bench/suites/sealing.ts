import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SEAL_BYTES } from '../../src/transport/sealing/seal.ts';
import { sleep } from '../support/agents.ts';
import { datagramCostUs } from './sealing/datagram-cost.ts';
import { Voters } from './sealing/voters.ts';

/**
 * Measures what a shared key costs. Two clusters of three voters run at the same time, one of them
 * with a key. Default timings. Prints the table of docs/benchmarks.md.
 * `npm run bench:sealing -- [TAKEOVERS [IDLE_SECONDS]]`.
 */
const [takeovers = 15, idleSeconds = 40] = process.argv.slice(2).map(Number);
const DATAGRAMS = 40_000;
const ROUNDS = 5;

const folder = mkdtempSync(join(tmpdir(), 'bellwether-'));
process.on('exit', () => rmSync(folder, { recursive: true }));
const secret = randomBytes(32);
const keyFile = join(folder, 'key');
writeFileSync(keyFile, secret.toString('base64url'), { mode: 0o600 });

const sorted = (values: readonly number[]): number[] => [...values].sort((a, b) => a - b);
const median = (values: readonly number[]): number => sorted(values)[values.length >> 1]!;

const [plainUs, sealedUs]: [number[], number[]] = [[], []];
for (let round = 0; round < ROUNDS; round += 1) {
  plainUs.push(await datagramCostUs(DATAGRAMS, null));
  sealedUs.push(await datagramCostUs(DATAGRAMS, secret));
}
const clusters = [
  new Voters('plain', [], 0),
  new Voters('sealed', ['--key-file', keyFile], SEAL_BYTES),
];
await Promise.all(clusters.map((cluster) => cluster.start()));
await sleep(5_000);
const idle = await Promise.all(clusters.map((cluster) => cluster.idle(idleSeconds)));
const times: number[][] = [[], []];
for (let i = 0; i < takeovers; i += 1)
  for (const [at, ms] of (await Promise.all(clusters.map((c) => c.takeover()))).entries())
    times[at]!.push(ms);

const row = (what: string, cells: readonly string[]): void =>
  console.log(`| ${what} | ${cells.join(' | ')} |`);
row('', ['without a key', 'with a key']);
row('---', ['---', '---']);
row(
  'processor time to send and receive one datagram',
  [plainUs, sealedUs].map((values) => `${median(values).toFixed(1)} µs`),
);
row(
  'processor time of a voter when nothing happens',
  idle.map(({ processorPct }) => `${processorPct.toFixed(2)} %`),
);
row(
  'traffic of a voter when nothing happens',
  idle.map(({ bytesPerSecond }) => `${Math.round(bytesPerSecond)} B/s`),
);
row(
  'leader killed: the next one leads',
  times.map(
    (values) =>
      `${(median(values) / 1_000).toFixed(2)} s (${(Math.max(...values) / 1_000).toFixed(2)})`,
  ),
);
process.exit(0);
