import { type ChildProcess, execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { chosen } from '../support/arguments.ts';
import { ROOT, report } from '../support/results.ts';
import { atExit, temporaryFolder } from '../support/scratch.ts';
import type { Row } from '../support/table.ts';
import type { Progress } from './simulator/cluster.ts';

/**
 * Speed and memory of the simulator beside an earlier release. Needs the repository's history.
 *
 * `[--sizes 5,100,1000] [--against COMMIT]`
 */
const RELEASE_0_2 = 'efd771d';
const { values } = parseArgs({
  options: { sizes: { type: 'string' }, against: { type: 'string', default: RELEASE_0_2 } },
});

interface Size {
  readonly nodes: number;
  /** Simulated seconds before the measurement, and in each turn of it. */
  readonly warmUpSeconds: number;
  readonly turnSeconds: number;
}
const SIZES: Readonly<Record<string, Size>> = {
  5: { nodes: 5, warmUpSeconds: 1_200, turnSeconds: 480 },
  100: { nodes: 100, warmUpSeconds: 20, turnSeconds: 12 },
  1000: { nodes: 1_000, warmUpSeconds: 8, turnSeconds: 2 },
};
const TURNS = 5;
const sizes = chosen('--sizes', values.sizes, SIZES);

/** Builds a commit with the packages that are installed now. @returns Its folder. */
function build(commit: string): string {
  const folder = temporaryFolder();
  const archive = join(folder, 'source.tar');
  execFileSync('git', ['archive', '--output', archive, commit], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive], { cwd: folder });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  execFileSync('npx', ['tsc', '-p', 'tsconfig.build.json'], { cwd: folder, stdio: 'inherit' });
  return folder;
}

async function progressOf(child: ChildProcess, seconds?: number): Promise<Progress> {
  if (seconds !== undefined) child.send(seconds);
  const [progress] = (await once(child, 'message')) as [Progress];
  return progress;
}

async function start(root: string, { nodes, warmUpSeconds }: Size) {
  const program = fileURLToPath(new URL('simulator/cluster.js', import.meta.url));
  const child = fork(program, [root, String(nodes)], { execArgv: [] });
  atExit(() => child.kill());
  child.on('exit', (code) => {
    if (!child.killed) throw new Error(`the simulation of ${nodes} nodes ended with ${code}`);
  });
  const startSeconds = (await progressOf(child)).cpuSeconds;
  const { peakMib } = await progressOf(child, warmUpSeconds);
  return { child, startSeconds, peakMib, cpuSeconds: 0 };
}

async function compare(roots: readonly string[], size: Size): Promise<Row[]> {
  const runs = await Promise.all(roots.map((root) => start(root, size)));
  // The builds take turns, so that both meet the same load of the machine.
  for (let turn = 0; turn < TURNS; turn += 1)
    for (const run of runs) {
      const { cpuSeconds, peakMib } = await progressOf(run.child, size.turnSeconds);
      run.cpuSeconds += cpuSeconds;
      run.peakMib = peakMib;
    }
  for (const { child } of runs) child.kill();
  const row = (what: string, unit: string, [now = 0, before = 0]: number[]): Row => ({
    label: `${what}, ${size.nodes.toLocaleString('en-US')} nodes`,
    cells: [{ value: now, unit }, { value: before, unit }, { value: now / before }],
  });
  const speeds = runs.map(({ cpuSeconds }) => (TURNS * size.turnSeconds) / cpuSeconds);
  const starts = runs.map(({ startSeconds }) => 1_000 * startSeconds);
  const peaks = runs.map(({ peakMib }) => peakMib);
  return [
    row('Speed', '× real time', speeds),
    row('CPU time to form the cluster', 'ms', starts),
    row('Peak resident memory', 'MiB', peaks),
  ];
}

const roots = [ROOT, build(values.against)];
const rows: Row[] = [];
for (const size of sizes) rows.push(...(await compare(roots, size)));
report([
  {
    title: 'Simulator',
    method:
      'A cluster without faults, with all checks on. All nodes start within a second, all are ' +
      'candidates, and five are voters. Messages travel as objects, as in most runs. Speed is ' +
      'simulated time over CPU time, of all threads, once the cluster has formed and the engine ' +
      'has warmed up. Each build has a process of its own, and the two take turns.',
    columns: ['Now', values.against === RELEASE_0_2 ? 'Release 0.2' : values.against, 'Ratio'],
    rows,
  },
]);
