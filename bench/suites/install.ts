import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { report } from '../support/results.ts';
import { median } from '../support/statistics.ts';
import type { Row } from '../support/table.ts';

/**
 * Installed size and import time, beside node-discover and etcd3.
 *
 * Measures what a service pays for a library before it uses it: the size of the installation, and
 * the processor time of the import. Each import runs in a process of its own, and the libraries
 * take turns. Processor time is used because a busy machine changes it least.
 */
const LIBRARIES = ['bellwether', 'node-discover', 'etcd3'] as const;
const RUNS = 15;

const dir = mkdtempSync(join(tmpdir(), 'install-'));
process.on('exit', () => rmSync(dir, { recursive: true }));
const npm = (cwd: string, ...args: string[]): string =>
  execFileSync('npm', args, { cwd, encoding: 'utf8' }).trim();

const packed = join(
  dir,
  npm('.', 'pack', '--silent', '--ignore-scripts', '--pack-destination', dir),
);
for (const library of LIBRARIES) {
  mkdirSync(join(dir, library));
  writeFileSync(join(dir, library, 'package.json'), '{ "private": true, "type": "module" }');
  const wanted = library === 'bellwether' ? packed : library;
  npm(join(dir, library), 'install', '--silent', '--no-audit', '--no-fund', wanted);
}

function bytesBelow(folder: string): number {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, entry) => sum + statSync(join(entry.parentPath, entry.name)).size, 0);
}

/** Processor time in ms of `import` in a new process. */
function importMs(library: string): number {
  const script = `const before = process.cpuUsage();
    await import('${library}');
    const { user, system } = process.cpuUsage(before);
    console.log((user + system) / 1_000);`;
  const args = ['--input-type=module', '--eval', script];
  const cwd = join(dir, library);
  return Number(execFileSync(process.execPath, args, { cwd, encoding: 'utf8' }));
}

const times = new Map<string, number[]>(LIBRARIES.map((library) => [library, []]));
for (let run = 0; run < RUNS; run += 1)
  for (const library of LIBRARIES) times.get(library)!.push(importMs(library));

const row = (label: string, unit: string, of: (library: string) => number): Row => ({
  label,
  cells: LIBRARIES.map((library) => ({ value: of(library), unit })),
  better: 'lower',
});
const modulesOf = (library: string): string => join(dir, library, 'node_modules');

function installedVersion(library: string): string {
  const text = readFileSync(join(modulesOf(library), library, 'package.json'), 'utf8');
  return (JSON.parse(text) as { version: string }).version;
}

const peers = LIBRARIES.slice(1);
report(
  [
    {
      title: 'Installation',
      method:
        'Each package is installed into an empty folder, and imported in a new process. The time ' +
        `is the median of ${RUNS} imports. Bellwether's size includes its command line and its ` +
        'simulator. etcd3 is only a client, and needs etcd beside it.',
      columns: ['Bellwether', ...peers],
      rows: [
        row('Size with dependencies', 'MB', (library) => bytesBelow(modulesOf(library)) / 1e6),
        row('CPU time of the import', 'ms', (library) => median(times.get(library)!)),
      ],
    },
  ],
  { versions: Object.fromEntries(peers.map((peer) => [peer, installedVersion(peer)])) },
);
