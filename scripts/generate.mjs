// npm run generate renews every file that is derived from the source. It leaves the golden traces
// and the recordings of releases alone: they exist to show that behaviour has not changed.
import { spawnSync } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { writePage } from '../bench/page/write.ts';

// The pages of benchmarks come first, because the README takes its figures from them.
writePage();

// Each other file is the snapshot of a test. They run one at a time, since some share a page.
const tests = readdirSync('test', { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.test.ts'))
  .map((name) => join('test', name))
  .filter((file) => readFileSync(file, 'utf8').includes('.toMatchFileSnapshot('));
const args = ['vitest', 'run', ...tests, '--no-file-parallelism', '--update'];
process.exitCode = spawnSync('npx', args, { stdio: 'inherit' }).status ?? 1;
