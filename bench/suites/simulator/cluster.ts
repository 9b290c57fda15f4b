import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Liveness from '../../../sim/invariants/liveness.ts';
import type * as Observers from '../../../sim/invariants/observer.ts';
import type * as Traces from '../../../sim/kernel/trace.ts';
import { calmPlan } from '../../../sim/plan/calm.ts';
import type * as Transports from '../../../sim/run/transports.ts';
import type * as Nodes from '../../../sim/world/cluster-node.ts';
import type * as Worlds from '../../../sim/world/world.ts';

/*
 * Runs one simulated cluster on the build in the folder `argv[2]`. It reports when the cluster has
 * formed, and then each time it has run for as many simulated seconds as its parent asks.
 */

export interface Progress {
  readonly cpuSeconds: number;
  readonly peakMib: number;
}

const START_MAX_US = 60_000_000;
const [root = '', nodes = ''] = process.argv.slice(2);

/** Imports the first of these modules that the build has. Some have moved since 0.2. */
async function load<T>(...names: string[]): Promise<T> {
  const paths = names.map((name) => join(root, 'dist', 'sim', `${name}.js`));
  return (await import(pathToFileURL(paths.find(existsSync) ?? paths[0]!).href)) as T;
}

const { missingLeaders, missingViews } = await load<typeof Liveness>('invariants/liveness');
const { Observer } = await load<typeof Observers>('invariants/observer');
const { Trace } = await load<typeof Traces>('kernel/trace');
const { byReference } = await load<typeof Transports>('run/transports', 'transports');
const { clusterNode } = await load<typeof Nodes>('world/cluster-node');
const { World } = await load<typeof Worlds>('world/world');

const plan = calmPlan(Number(nodes));
const observer = new Observer(plan);
const world = new World({
  plan,
  node: clusterNode,
  messagePath: byReference,
  trace: new Trace(),
  observer,
});

function measure(work: () => void): void {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  const [broken] = observer.violations.list;
  if (broken !== undefined) throw new Error(`${broken.id}: ${broken.words}`);
  const peakMib = process.resourceUsage().maxRSS / 1_024;
  process.send!({ cpuSeconds: (user + system) / 1e6, peakMib } satisfies Progress);
}

measure(() => {
  do {
    if (world.nowUs > START_MAX_US) throw new Error('the cluster did not form');
    world.run(world.nowUs + 100_000);
  } while (missingLeaders(world).length > 0 || missingViews(world).length > 0);
});
process.on('message', (seconds: number) => measure(() => world.run(world.nowUs + seconds * 1e6)));
