/**
 * examples/edge-service under kills and partitions, with requests running. Needs root, iproute2 and
 * nftables. Takes about three minutes.
 *
 * --faults N    in all (default: 100)
 * --clusters N  that share the faults, side by side (default: 5)
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { monoMs } from '../../cli/common/output.ts';
import { PRESETS } from '../../src/node/options/presets.ts';
import { onSwitch, partition } from '../../test/support/address-lan.ts';
import { countOf } from '../support/arguments.ts';
import { type Host, Network } from '../support/network.ts';
import { Program, waitFor } from '../support/processes.ts';
import { program } from '../support/program.ts';
import { ROOT, report, versionOf } from '../support/results.ts';
import { temporaryFolder, writeKeyFile } from '../support/scratch.ts';
import { sum, summary } from '../support/statistics.ts';
import type { Cell } from '../support/table.ts';
import type { Answer } from './edge/client.ts';

const EXAMPLE = join(ROOT, 'examples/edge-service');
const { SENSORS } = (await import(`${EXAMPLE}/service.mjs`)) as { SENSORS: readonly string[] };
const { leaseMs } = PRESETS.lan;
const LIMIT_MS = 60_000;
/** A restarted voter sits out a lease. Sharing the sensors out has taken a second of that. */
const SETTLE_MS = leaseMs - 500;
/** After a third fault, a box would stand back, and take no sensors for ten minutes. */
const FAULTS_PER_BOX = 2;

const { values } = parseArgs({
  options: {
    faults: { type: 'string', default: '100' },
    clusters: { type: 'string', default: '5' },
  },
});
const faults = countOf('--faults', values.faults, 2);
const clusters = countOf('--clusters', values.clusters);

interface Trial {
  readonly isKill: boolean;
  /** For each sensor that the box had: from the fault to the first answer of another box. */
  readonly gapsMs: readonly number[];
  readonly served: number;
  readonly withoutLease: number;
}

class Boxes {
  readonly #network = new Network(3);
  readonly #folder = temporaryFolder();
  readonly #keyFile = writeKeyFile(this.#folder);
  readonly #programs = new Map<Host, Program>();
  #answers: Answer[] = [];
  /** The answer with the highest term of each sensor, and when that term was first seen. */
  readonly #latest = new Map<string, Answer>();
  #withoutLease = 0;
  #faults = 0;

  constructor() {
    const { lan, hosts } = this.#network;
    onSwitch(lan, 'ip address add 10.77.0.254/24 dev lan');
    for (const host of hosts) this.#boot(host);
    const client = program(import.meta.resolve('./edge/client.ts'));
    const words = [client, '5001', SENSORS.join(), ...hosts.map(({ address }) => address)];
    const command = ['ip', 'netns', 'exec', lan.switchNamespace, process.execPath, ...words];
    new Program(command, null, (line) => this.#take(JSON.parse(line) as Answer));
  }

  /** Resolves when each box has two sensors. */
  async balanced(): Promise<void> {
    const shareOf = ({ name }: Host): number => this.#sensorsOf(name).length;
    const isEven = (): boolean => this.#network.hosts.every((host) => shareOf(host) === 2);
    await this.#need(isEven, 'the sensors are shared evenly');
  }

  async trial(number: number): Promise<Trial> {
    const { lan, hosts } = this.#network;
    const isKill = number % 2 === 0;
    if (this.#faults === FAULTS_PER_BOX * hosts.length) await this.#restartAll();
    const host = hosts[this.#faults++ % hosts.length]!;
    await sleep(Math.random() * PRESETS.lan.renewMs);
    const sensors = this.#sensorsOf(host.name);
    if (isKill) this.#programs.get(host)!.kill('SIGKILL');
    else partition(lan, host);
    const fromMs = monoMs();
    const next = (sensor: string): Answer | undefined =>
      this.#answers.find(
        (one) => one.sensor === sensor && one.box !== host.name && one.answeredMs > fromMs,
      );
    await this.#need(() => sensors.every(next), 'each sensor answers again');
    const gapsMs = sensors.map((sensor) => next(sensor)!.answeredMs - fromMs);
    await sleep(600); // a box that is cut off is asked once more for each sensor
    const mendedMs = monoMs();
    if (isKill) this.#boot(host);
    else partition(lan, null);
    await this.balanced();
    await sleep(SETTLE_MS);
    const late = this.#answers.filter(
      ({ box, sentMs, answeredMs }) =>
        box === host.name && sentMs > fromMs + leaseMs && answeredMs < mendedMs,
    );
    const counts = { served: this.#answers.length, withoutLease: this.#withoutLease + late.length };
    this.#answers = [];
    this.#withoutLease = 0;
    return { isKill, gapsMs, ...counts };
  }

  /** The boxes count each other's faults in memory, so they forget them when all are down. */
  async #restartAll(): Promise<void> {
    const programs = [...this.#programs.values()];
    for (const program of programs) program.kill('SIGKILL');
    await Promise.all(programs.map(({ ended }) => ended));
    const stoppedMs = monoMs();
    for (const host of this.#network.hosts) this.#boot(host);
    const isBack = (sensor: string): boolean => this.#latest.get(sensor)!.sentMs > stoppedMs;
    await this.#need(() => SENSORS.every(isBack), 'each sensor answers after the restart');
    await this.balanced();
    await sleep(SETTLE_MS);
    this.#faults = 0;
  }

  /** An answer is wrong if another box had its term, or had answered in a later one before. */
  #take(answer: Answer): void {
    this.#answers.push(answer);
    const latest = this.#latest.get(answer.sensor);
    if (latest === undefined || answer.term > latest.term) this.#latest.set(answer.sensor, answer);
    else if (
      answer.term === latest.term ? answer.box !== latest.box : answer.sentMs > latest.answeredMs
    )
      this.#withoutLease += 1;
  }

  #sensorsOf(box: string): string[] {
    return SENSORS.filter((sensor) => this.#latest.get(sensor)?.box === box);
  }

  #boot(host: Host): void {
    const boxes = this.#network.hosts.map(({ name, address }) => `${name}=${address}:4001`);
    const command = [
      ...['env', `BOXES=${boxes.join()}`, `KEY_FILE=${this.#keyFile}`],
      `STATE_DIRECTORY=${join(this.#folder, host.name)}`,
      ...[process.execPath, join(EXAMPLE, 'server.mjs'), host.name],
    ];
    this.#programs.set(host, new Program(command, host));
  }

  async #need(isMet: () => boolean, what: string): Promise<void> {
    if (await waitFor(isMet, LIMIT_MS)) return;
    const tails = [...this.#programs].map(([{ name }, { tail }]) => `${name}:\n${tail}`);
    throw new Error([`waited in vain until ${what}`, ...tails].join('\n'));
  }
}

const all = Array.from({ length: clusters }, () => new Boxes());
await Promise.all(all.map((boxes) => boxes.balanced()));
const trials: Trial[] = [];
let begun = 0;
await Promise.all(
  all.map(async (boxes, i) => {
    await sleep(i * 1_000); // so that the clusters do not restart their boxes together
    while (begun < faults) trials.push(await boxes.trial(begun++));
  }),
);

const kinds = [true, false].map((isKill) => trials.filter((trial) => trial.isKill === isKill));
const row = (label: string, cellOf: (some: Trial[]) => Cell) => ({
  label,
  cells: kinds.map(cellOf),
});
const gapsOf = (some: readonly Trial[]): number[] => some.flatMap(({ gapsMs }) => gapsMs);
report(
  [
    {
      title: 'The edge service under faults',
      method:
        'Three boxes run `examples/edge-service` with a key and state directories. A client asks ' +
        'for each of six sensors five times a second, at the boxes in turn, and also reaches a box ' +
        'that is cut off from the others. An answer counts as without a lease if another box had ' +
        'its term, if a later term had answered before it was asked for, or if its box had been cut ' +
        `off for longer than a lease. ${clusters} clusters share the faults. A cluster is ` +
        'restarted before any of its boxes would have its third fault, and so stand back.',
      columns: ['SIGKILL', 'Partition'],
      rows: [
        row('Faults', (some) => ({ value: some.length })),
        row('Requests served', (some) => ({ value: sum(some.map(({ served }) => served)) })),
        row('Served without the lease', (some) => ({
          value: sum(some.map(({ withoutLease }) => withoutLease)),
        })),
        row("Until the box's sensors answer again", (some) => summary(gapsOf(some), 'ms')),
        row('Sensors that took longer than the lease and one second', (some) => ({
          value: gapsOf(some).filter((gapMs) => gapMs > leaseMs + 1_000).length,
        })),
      ],
    },
  ],
  { versions: { Fastify: versionOf('node_modules/fastify') } },
);
process.exit(0);
