import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { monoMs } from '../../cli/common/output.ts';
import { GossipingCluster, type Member, SEEDS } from '../adapters/gossiping-cluster.ts';
import { serf } from '../adapters/hashicorp.ts';
import { versionsOf } from '../adapters/index.ts';
import type { MembershipSystem } from '../adapters/system.ts';
import { countOf } from '../support/arguments.ts';
import { Program, waitFor } from '../support/processes.ts';
import { report } from '../support/results.ts';
import { summary } from '../support/statistics.ts';
import type { Row } from '../support/table.ts';
import { bellwetherNotices, tapped } from './notices/systems.ts';

/**
 * The time until all members have a notice, beside `serf event`. Needs root.
 *
 * `[--size 30] [--rounds 21]`
 */
const { values } = parseArgs({
  options: { size: { type: 'string', default: '30' }, rounds: { type: 'string', default: '21' } },
});
const size = countOf('--size', values.size, SEEDS);
const rounds = countOf('--rounds', values.rounds);
const versions = versionsOf([serf]);
const LOSS_PERCENTS = [0, 10];
const TIMEOUT_MS = 5_000;

interface Contender {
  readonly system: MembershipSystem;
  /** Matches the line of a member that has got a notice, and captures its id. */
  readonly heard: RegExp;
  /** @returns When it was sent; null if the sender's own line marks that. */
  send(member: Member, id: string): number | null;
}

const CONTENDERS: readonly Contender[] = [
  {
    system: bellwetherNotices,
    heard: /^heard (\S+)/,
    send({ program }, id) {
      const sentMs = monoMs();
      program.type(`send ${id}`);
      return sentMs;
    },
  },
  {
    system: serf,
    heard: /Received event: user-event: (\S+)/,
    send({ place }, id) {
      new Program(['serf', 'event', '-coalesce=false', id], place.host);
      return null;
    },
  },
];

/** @returns For each share of loss, the times of the notices that all members got. */
async function measure(contender: Contender): Promise<number[][]> {
  const arrivals = new Map<string | undefined, number[]>();
  const onLine = (line: string): unknown =>
    arrivals.get(contender.heard.exec(line)?.[1])?.push(monoMs());
  const cluster = new GossipingCluster(tapped(contender.system, onLine), size);
  await cluster.start();
  await sleep(5_000); // the gossip about the joins ends
  const all: number[][] = [];
  for (const percent of LOSS_PERCENTS) {
    await cluster.network.lose(percent);
    const timesMs: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      await sleep(800 + Math.random() * 400);
      const id = `notice-${arrivals.size}`;
      const heardMs: number[] = [];
      arrivals.set(id, heardMs);
      const sentMs = contender.send(cluster.members[round % size]!, id);
      if (await waitFor(() => heardMs.length === size, TIMEOUT_MS))
        timesMs.push(heardMs.at(-1)! - (sentMs ?? heardMs[0]!));
    }
    all.push(timesMs);
  }
  cluster.stop();
  return all;
}

const measured: number[][][] = [];
for (const contender of CONTENDERS) measured.push(await measure(contender));

const rows: Row[] = LOSS_PERCENTS.map((percent, i) => ({
  label: percent === 0 ? 'All have a notice' : `The same at ${percent} % loss`,
  cells: measured.map((times) => summary(times[i]!, 'ms')),
  better: 'lower',
}));
rows.push({
  label: `Notices that a member lacked after ${TIMEOUT_MS / 1_000} s`,
  cells: measured.map((times) => ({ value: times.length * rounds - times.flat().length })),
  better: 'lower',
});
const method =
  `Each of ${size} members is a process on a host of its own, with the defaults and a key. They ` +
  `take turns to send ${rounds} notices of a few bytes for each share of loss, with \`broadcast\` or ` +
  '`serf event -coalesce=false`. The time runs until the last member has logged it. For Serf it ' +
  'begins when the sending agent logs it, which leaves out the start of the command.';
const columns = CONTENDERS.map(({ system }) => system.title);
report([{ title: 'Notices', method, columns, rows }], { versions });
process.exit();
