import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { monoMs } from '../../cli/common/output.ts';
import type * as Library from '../../src/index.ts';
import { safeDurationUs } from '../../src/election/settings.ts';
import { PRESETS } from '../../src/options/presets.ts';
import { SEAL_BYTES } from '../../src/transport/sealing/seal.ts';
import { report } from '../support/results.ts';
import { temporaryFolder, writeKeyFile } from '../support/scratch.ts';
import { median, summary } from '../support/statistics.ts';
import { type Figure, type Row, formatNumber } from '../support/table.ts';

/**
 * The cost of many elections, and their failover.
 *
 * Measures what additional election names cost, and how soon all of them have a leader again when
 * the leader of all dies. The voters are processes on loopback with the default timings. The first
 * one wins all names, because it is the only candidate. Then the others become candidates, too.
 * After a quiet time, the first one is killed with `kill -9`.
 *
 * `npm run bench -- names [--names 1,100,1000 --voters 3 --times 3 --against DIR]`. DIR is another
 * checkout of this project, which must be built. It is measured in turns with this one.
 */
/** The headers of IPv4 and UDP, and the seal. */
const OVERHEAD_BYTES = 28 + SEAL_BYTES;
const QUIET_MS = 10_000;
const LIMIT_MS = 60_000;
const { leaseMs, renewMs, driftPpm } = PRESETS.lan;
const longestLeftMs = safeDurationUs(leaseMs * 1_000, driftPpm) / 1_000;

interface Start {
  /** The path of the built library. */
  readonly library: string;
  readonly cluster: string;
  readonly name: string;
  readonly voters: readonly string[];
  readonly seeds: readonly string[];
  readonly keyFile: string;
}

interface Sample {
  readonly packets: number;
  readonly bytes: number;
  readonly cpuMs: number;
}

type Order = { readonly stand: number } | 'sample' | 'lease';
type News =
  | { readonly address: string }
  /** When this node began to lead each of the names that it has won since the last message. */
  | { readonly ledMs: readonly number[] }
  | { readonly leaseEndMs: number }
  | Sample;

/** Runs one node, which takes orders from the parent process. */
async function runNode({ library, ...options }: Start): Promise<void> {
  const tell = (news: News): void => void process.send!(news);
  const { createNode } = (await import(library)) as typeof Library;
  const node = await createNode({ ...options, bind: '127.0.0.1:0' });
  let ledMs: number[] = [];
  node.on('elected', () => {
    // One message for each name would cost more than the election.
    if (ledMs.length === 0)
      setTimeout(() => {
        tell({ ledMs });
        ledMs = [];
      }, 50);
    ledMs.push(monoMs());
  });
  process.on('disconnect', () => process.exit(0)); // the parent process is gone
  process.on('message', (order: Order) => {
    if (order === 'lease') {
      const leftMs = Math.max(...node.elections.map(({ remainingMs }) => remainingMs ?? 0));
      return tell({ leaseEndMs: monoMs() + leftMs });
    }
    if (order !== 'sample') {
      for (let i = 0; i < order.stand; i += 1) void node.campaign(`job-${i}`);
      return;
    }
    const { 'wire.sent': packets = 0, 'wire.sentBytes': bytes = 0 } = node.metrics();
    const { user, system } = process.cpuUsage();
    tell({ packets, bytes: bytes + OVERHEAD_BYTES * packets, cpuMs: (user + system) / 1_000 });
  });
  tell({ address: node.self.address });
}

class Voter {
  readonly child: ChildProcess;
  readonly ledMs: number[] = [];

  constructor(start: Start) {
    this.child = fork(fileURLToPath(import.meta.url), ['node', JSON.stringify(start)]);
    this.child.on('message', (news: News) => {
      if ('ledMs' in news) this.ledMs.push(...news.ledMs);
    });
  }

  async sample(): Promise<Sample> {
    this.child.send('sample' satisfies Order);
    for (;;) {
      const [news] = (await once(this.child, 'message')) as [News];
      if ('cpuMs' in news) return news;
    }
  }

  /** When the lease of this leader ends if it is not renewed. */
  async leaseEndMs(): Promise<number> {
    this.child.send('lease' satisfies Order);
    for (;;) {
      const [news] = (await once(this.child, 'message')) as [News];
      if ('leaseEndMs' in news) return news.leaseEndMs;
    }
  }

  stand(names: number): void {
    this.child.send({ stand: names } satisfies Order);
  }
}

interface Result {
  /** Per node and second. */
  readonly quiet: Sample;
  /** Time from the end of the lease until the last name had a leader again. */
  readonly afterLeaseMs: number;
  readonly largestShare: number;
}

async function measure(library: string, names: number, size: number): Promise<Result> {
  const voters = Array.from({ length: size }, (_, i) => `v${i + 1}`);
  const cluster = `names-${process.pid}-${monoMs()}`;
  const keyFile = writeKeyFile(temporaryFolder());
  const nodes: Voter[] = [];
  const seeds: string[] = [];
  for (const name of voters) {
    const node = new Voter({ library, cluster, name, voters, seeds, keyFile });
    nodes.push(node);
    const [news] = (await once(node.child, 'message')) as [{ readonly address: string }];
    seeds.push(news.address);
  }
  const [holder, ...others] = nodes as [Voter, ...Voter[]];
  const countOf = (among: readonly Voter[]): number =>
    among.reduce((sum, { ledMs }) => sum + ledMs.length, 0);
  const untilLed = async (among: readonly Voter[]): Promise<void> => {
    for (const startedMs = monoMs(); countOf(among) < names; await sleep(20))
      if (monoMs() > startedMs + LIMIT_MS)
        throw new Error(`${countOf(among)} of ${names} names are led after ${LIMIT_MS / 1_000} s`);
  };
  const sampleAll = (): Promise<Sample[]> => Promise.all(nodes.map((node) => node.sample()));
  try {
    holder.stand(names);
    await untilLed([holder]);
    for (const node of others) node.stand(names);
    await sleep(2.5 * leaseMs);
    const before = await sampleAll();
    await sleep(QUIET_MS);
    const after = await sampleAll();
    if (countOf(others) > 0) throw new Error('the holder lost a name before it was killed');
    let endMs: number;
    do {
      await sleep(Math.random() * renewMs); // at any time between two renewals
      endMs = await holder.leaseEndMs();
      // Not just before a renewal, which could still be sent after this answer.
    } while (endMs - monoMs() < longestLeftMs - renewMs + 50);
    holder.child.kill('SIGKILL');
    await untilLed(others);
    const perNodeAndS = (field: keyof Sample): number =>
      after.reduce((sum, sample, i) => sum + sample[field] - before[i]![field], 0) /
      size /
      (QUIET_MS / 1_000);
    return {
      quiet: {
        packets: perNodeAndS('packets'),
        bytes: perNodeAndS('bytes'),
        cpuMs: perNodeAndS('cpuMs'),
      },
      afterLeaseMs: Math.max(...others.flatMap(({ ledMs }) => ledMs)) - endMs,
      largestShare: Math.max(...others.map((node) => node.ledMs.length)) / names,
    };
  } finally {
    for (const { child } of nodes) child.kill('SIGKILL');
  }
}

function rowOf(what: string, names: number, results: readonly Result[]): Row {
  const figure = (of: (result: Result) => number, unit: string): Figure => ({
    value: median(results.map(of)),
    unit,
  });
  const afterLease = results.map(({ afterLeaseMs }) => afterLeaseMs);
  return {
    label: `${what}${formatNumber(names)} ${names === 1 ? 'election' : 'elections'}`,
    cells: [
      figure(({ quiet }) => quiet.packets, '/s'),
      figure(({ quiet }) => quiet.bytes, 'B/s'),
      figure(({ quiet }) => quiet.cpuMs / 10, '%'),
      summary(afterLease, 'ms'),
      figure(({ largestShare }) => 100 * largestShare, '%'),
    ],
  };
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      names: { type: 'string', default: '1,100,1000' },
      voters: { type: 'string', default: '3' },
      times: { type: 'string', default: '3' },
      against: { type: 'string' },
    },
  });
  const builds = [{ what: '', library: new URL('../../src/index.js', import.meta.url).href }];
  if (values.against !== undefined) {
    const path = resolve(values.against, 'dist/src/index.js');
    builds.unshift({ what: `${values.against}: `, library: pathToFileURL(path).href });
  }
  const rows: Row[] = [];
  for (const names of values.names.split(',').map(Number)) {
    const results = builds.map((): Result[] => []);
    for (let i = 0; i < Number(values.times); i += 1)
      for (const [b, { library }] of builds.entries())
        results[b]!.push(await measure(library, names, Number(values.voters)));
    for (const [b, { what }] of builds.entries()) rows.push(rowOf(what, names, results[b]!));
  }
  const method =
    `${values.voters} voters run on loopback with a key and the default timings. All are ` +
    'candidates in all elections. One leads them all, and is killed after an idle time. Traffic ' +
    "and CPU are those of one idle voter. The time counts from the end of the leader's lease by " +
    'its own clock; the voters wait longer, to allow for clock drift. The share is that of the ' +
    `survivor that won most. Each row has ${values.times} runs.`;
  const columns = ['Packets sent', 'Bytes sent', 'CPU', 'All led again after', 'Largest share'];
  report([{ title: 'Many elections', method, columns, rows }]);
}

const [mode, start] = process.argv.slice(2);
if (mode === 'node') await runNode(JSON.parse(start!) as Start);
else await main();
