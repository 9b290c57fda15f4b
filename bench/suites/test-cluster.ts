import { parseArgs } from 'node:util';
import { byReference } from '../../sim/run/transports.ts';
import { Machines } from '../../sim/testing/machines.ts';
import { MachineClock } from '../../sim/world/clock.ts';
import type { LocalNode } from '../../src/node/local-node.ts';
import { settingsOf } from '../../src/options/options.ts';
import { chosen } from '../support/arguments.ts';
import { report } from '../support/results.ts';
import type { Row } from '../support/table.ts';

/**
 * CPU time per datagram in the test cluster, with 100 and with 1,000 nodes.
 *
 * `[--sizes 100,1000]`
 */
const { values } = parseArgs({ options: { sizes: { type: 'string' } } });
const sizes = chosen('--sizes', values.sizes, { 100: 100, 1000: 1_000 });

const VOTERS = ['n0', 'n1', 'n2'];
const FORM_MAX_MS = 120_000;
const WARM_UP_MS = 10_000;
/** Simulated seconds times nodes, so that each size has about as many events. */
const NODE_SECONDS = 20_000;

const addressOf = (i: number): string => `10.0.${i >> 8}.${i & 255}:7946`;

function startNode(machines: Machines, i: number): LocalNode {
  const [name, address] = [`n${i}`, addressOf(i)];
  const settings = settingsOf({ name, voters: VOTERS }, name, address, address);
  const machine = machines.add({
    label: name,
    address,
    cluster: '',
    clock: new MachineClock(0, 0, false),
    boot: i + 1,
    seed: i + 1,
    settings,
    wireOf: (port) => byReference.wire(port),
  });
  machine.begin([addressOf(0)]);
  return machine.local;
}

async function cpuSecondsOf(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1e6;
}

async function measure(size: number): Promise<Row> {
  const machines = new Machines();
  const pass = (ms: number): Promise<unknown> => machines.find(() => null, ms);
  const formSeconds = await cpuSecondsOf(async () => {
    const nodes = Array.from({ length: size }, (_, i) => startNode(machines, i));
    while (nodes.some(({ driver }) => driver.membership.members.size < size)) {
      if (machines.nowUs > FORM_MAX_MS * 1_000) throw new Error('the cluster did not form');
      await pass(500);
    }
  });
  await pass(WARM_UP_MS);
  let datagrams = 0;
  machines.link = () => (datagrams += 1) > 0;
  const seconds = NODE_SECONDS / size;
  const cpuSeconds = await cpuSecondsOf(() => pass(seconds * 1_000));
  return {
    label: `${size.toLocaleString('en-US')} nodes`,
    cells: [
      { value: formSeconds, unit: 's' },
      { value: (1e6 * cpuSeconds) / datagrams, unit: 'µs' },
      { value: seconds / cpuSeconds, unit: '× real time' },
    ],
  };
}

const rows: Row[] = [];
for (const size of sizes) rows.push(await measure(size));
report([
  {
    title: 'Test cluster',
    method:
      'Whole nodes on the virtual machines of `bellwether/testing`, with the preset `lan`, three ' +
      'voters and no faults. All start at once. Times are CPU time of all threads. The last two ' +
      'columns are measured from ten simulated seconds after all nodes know each other.',
    columns: ['To form the cluster', 'For each datagram', 'Speed'],
    rows,
  },
]);
