/** @module-tag release */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { build } from 'rolldown';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { type TestedMutant, applyMutant } from '../../../sim/harness/mutant.ts';
import { TESTED_MUTANTS } from '../../mutants/tested.ts';
import { ROOT } from '../../support/source.ts';

const TIMEOUT = { timeout: 240_000 };

const folder = mkdtempSync(join(tmpdir(), 'mutants-'));
const copy = join(folder, 'checkout');
beforeAll(() => {
  // Above the copy, so that its vitest keeps a cache of its own.
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  const filter = (path: string) => !['.git', 'node_modules'].includes(basename(path));
  cpSync(ROOT, copy, { recursive: true, filter });
  // Of the built files only the guard changes, and a whole build would take seconds.
  writeFileSync(join(copy, 'test/support/build.ts'), 'export default () => {};');
  // Vitest's own report leaves out the cause, which is the assertion in a failed property.
  writeFileSync(
    join(copy, 'reporter.mjs'),
    `import { writeFileSync } from 'node:fs';
    export default class {
      onTestRunEnd(modules) {
        const results = modules.flatMap((module) => [...module.children.allTests()])
          .map((test) => ({ title: test.name, ...test.result() }))
          .filter(({ state }) => state !== 'skipped')
          .map(({ title, state, errors: [error] = [] }) => ({ title, state, error: error?.cause ?? error }));
        writeFileSync('results.json', JSON.stringify(results));
      }
    }`,
  );
}, TIMEOUT.timeout);
afterAll(() => rmSync(folder, { recursive: true }));

/** Runs the tests of these mutants on the copy as it is now. */
async function resultsOf(mutants: readonly TestedMutant[]) {
  await build({
    input: join(copy, 'cli/exec/guard/guard.ts'),
    platform: 'node',
    output: { file: join(copy, 'dist/lib/guard.js') },
  });
  const files = mutants.map(({ test: [file] }) => file);
  const titles = mutants.map(({ test: [, title] }) => `${title.replace(/[^\w ]/g, '.')}$`);
  const flags = ['--maxWorkers=1', '--reporter=./reporter.mjs', '-t', titles.join('|')];
  flags.push('--project=!unit-no-thread'); // it would run some of the tests a second time
  const vitest = join(ROOT, 'node_modules/vitest/vitest.mjs');
  rmSync(join(copy, 'results.json'), { force: true });
  const child = spawn(process.execPath, [vitest, 'run', ...files, ...flags], {
    cwd: copy,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  await once(child, 'close');
  return JSON.parse(readFileSync(join(copy, 'results.json'), 'utf8'));
}

it('the tests that must find a planted bug pass without one', TIMEOUT, async () => {
  const results = await resultsOf(TESTED_MUTANTS);
  for (const { test } of TESTED_MUTANTS)
    expect(
      results.filter(({ title }) => title === test[1]),
      test[1],
    ).toEqual([{ title: test[1], state: 'passed' }]);
});

it.for(TESTED_MUTANTS)('an assertion finds $id', TIMEOUT, async (mutant) => {
  const file = join(copy, mutant.file);
  const source = readFileSync(file, 'utf8');
  onTestFinished(() => writeFileSync(file, source));
  writeFileSync(file, applyMutant(source, mutant));
  const results = await resultsOf([mutant]);
  expect(results, JSON.stringify(results)).toMatchObject([
    { title: mutant.test[1], state: 'failed', error: { name: 'AssertionError' } },
  ]);
});
