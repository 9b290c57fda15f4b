import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SEAL_BYTES } from '../../src/transport/sealing/seal.ts';
import { sleep } from '../support/agents.ts';
import { datagramCostUs } from './sealing/datagram-cost.ts';
import { Voters } from './sealing/voters.ts';
import { report } from '../support/results.ts';
import { median, summary } from '../support/statistics.ts';
import type { Figure } from '../support/table.ts';

/**
 * The cost of a shared key.
 *
 * Two clusters of three voters run at the same time, one of them with a key. Default timings.
 * `npm run bench -- sealing [TAKEOVERS [IDLE_SECONDS]]`.
 */
const [takeovers = 15, idleSeconds = 40] = process.argv.slice(2).map(Number);
const DATAGRAMS = 40_000;
const ROUNDS = 5;

const folder = mkdtempSync(join(tmpdir(), 'bellwether-'));
process.on('exit', () => rmSync(folder, { recursive: true }));
const secret = randomBytes(32);
const keyFile = join(folder, 'key');
writeFileSync(keyFile, secret.toString('base64url'), { mode: 0o600 });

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

const figures = (values: readonly number[], unit: string): Figure[] =>
  values.map((value) => ({ value, unit }));
const cpu = idle.map(({ processorPct }) => processorPct);
const traffic = idle.map(({ bytesPerSecond }) => bytesPerSecond);
report([
  {
    title: 'The cost of a key',
    method:
      'Two clusters of three voters run at once on loopback, with the default timings. They are ' +
      `idle for ${idleSeconds} s, and then the leader is killed ${takeovers} times. A voter's ` +
      'CPU is that of its main thread.',
    columns: ['Without a key', 'With a key'],
    rows: [
      {
        label: 'CPU time to send and receive a datagram',
        cells: figures([plainUs, sealedUs].map(median), 'µs'),
      },
      { label: 'CPU of an idle voter', cells: figures(cpu, '%') },
      { label: 'Bytes sent by an idle voter', cells: figures(traffic, 'B/s') },
      { label: 'Failover after `kill -9`', cells: times.map((ms) => summary(ms, 'ms')) },
    ],
  },
]);
process.exit(0);
