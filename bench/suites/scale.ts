import { parseArgs } from 'node:util';
import { countOf } from '../support/arguments.ts';
import { report } from '../support/results.ts';
import type { Cell } from '../support/table.ts';
import { Site } from './scale/site.ts';

/**
 * Forming, a join, a notice and a partition among up to 1,000 members, in virtual time.
 *
 * `[--sizes 30,100,300,1000] [--cut 4] [--seed 1]`. Other load on the machine changes no figure.
 * For 1,000 members, set `NODE_OPTIONS=--max-old-space-size=8192`.
 */
const { values } = parseArgs({
  options: {
    sizes: { type: 'string', default: '30,100,300,1000' },
    cut: { type: 'string', default: '4' },
    seed: { type: 'string', default: '1' },
  },
});
const cut = countOf('--cut', values.cut);
const sizes = values.sizes.split(',').map((size) => countOf('--sizes', size, cut + 1));
const seed = countOf('--seed', values.seed);
const TIMEOUT_S = 120;
/** Gossip goes on after all know. */
const TAIL_S = 10;
/** Lets the gossip of the start end before the next event. */
const REST_S = 10;

function heapMb(): number {
  globalThis.gc!();
  return process.memoryUsage().heapUsed / 2 ** 20;
}

/** V8 may free an earlier site late, which would hide the growth of the next. So all stay. */
const sites: Site[] = [];

/** @returns The cells of one column, by the labels of their rows. */
async function measure(size: number): Promise<Map<string, Cell>> {
  const cells = new Map<string, Cell>();
  const beforeMb = heapMb();
  const site = new Site(size + 1, seed);
  sites.push(site);
  const { machines, nodes, sent } = site;
  const run = (ms: number): Promise<unknown> => machines.find(() => null, ms);

  async function countTraffic(label: string, work: () => Promise<unknown>): Promise<void> {
    const before = { ...sent };
    await work();
    const ofEach = (what: keyof typeof sent): number => (sent[what] - before[what]) / nodes.length;
    cells.set(`${label}: packets`, { value: ofEach('packets') });
    cells.set(`${label}: kB`, { value: ofEach('bytes') / 1_000 });
  }

  const event = (
    label: string,
    cause: () => unknown,
    isOver = () => site.areViewsRight,
  ): Promise<void> =>
    countTraffic(label, async () => {
      const fromUs = machines.nowUs;
      await cause();
      const isInTime = await machines.find(() => isOver() || null, TIMEOUT_S * 1_000);
      const value = (machines.nowUs - fromUs) / 1_000;
      cells.set(label, isInTime ? { value, unit: 'ms' } : `not in ${TIMEOUT_S} s`);
      console.error(`${size} members, ${label}:`, cells.get(label), ...site.limits);
      await run(TAIL_S * 1_000);
    });

  await event('Forming', async () => {
    while (nodes.length < size) {
      site.add();
      await run(1_000 / size);
    }
  });
  await run(REST_S * 1_000);
  await countTraffic('Idle', () => run(TAIL_S * 1_000));
  await event('Join', () => site.add());
  const heard = new Set<string>();
  for (const node of nodes) node.subscribe('bench', () => heard.add(node.name));
  await event(
    'Notice',
    () => void nodes[1]!.broadcast('bench', 'hello'),
    () => heard.size === nodes.length,
  );
  await event('Partition', () => site.cutOff(cut));
  await event('Healing', () => site.cutOff(0));
  cells.set('Heap', { value: (heapMb() - beforeMb) / nodes.length, unit: 'MB' });
  cells.set('False failures', { value: site.falseFailures });
  // A leave is an ordinary event too, and must reach no limit.
  await machines.until(nodes[1]!.close(), TIMEOUT_S * 1_000);
  cells.set('Limit warnings', [...site.limits].map((it) => `\`${it}\``).join(', ') || 'none');
  return cells;
}

await measure(4 * cut); // compiles the code, which would count as the first size's heap
const measured: Map<string, Cell>[] = [];
for (const size of sizes) measured.push(await measure(size));
report([
  {
    title: 'Simulated large clusters',
    method:
      'One run of the real protocol in virtual time, with the defaults, a key, one seed and no ' +
      'voters. CPU is free, a packet takes 1 ms and is never lost, and sockets have no limits. ' +
      `All start within a second, and the partition cuts off ${cut}. Times run until all know. ` +
      `Heap and traffic are means for one member. Traffic counts until ${TAIL_S} s later, and ` +
      `includes what ${TAIL_S} idle seconds cost.`,
    columns: sizes.map((size) => `${size.toLocaleString('en')} members`),
    rows: [...measured[0]!.keys()].map((label) => ({
      label,
      cells: measured.map((cells) => cells.get(label)!),
    })),
  },
]);
