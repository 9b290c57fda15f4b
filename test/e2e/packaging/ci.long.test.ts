import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { ROOT } from '../../support/source.ts';

beforeEach(({ skip }) => skip(process.platform !== 'linux', 'CI needs Linux'));

let cwd: string;
beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'ci-'));
  // Above the project, so that its vitest keeps a cache of its own.
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  mkdirSync((cwd = join(folder, 'project')));
  return () => rmSync(folder, { recursive: true });
});

function write(file: string, text: string): void {
  mkdirSync(dirname(join(cwd, file)), { recursive: true });
  writeFileSync(join(cwd, file), text, { mode: 0o755 });
}

function bash(args: string[], env = {}) {
  const { status, stdout } = spawnSync('bash', args, {
    cwd,
    env: { ...process.env, ...env },
    encoding: 'utf8',
  });
  return { status, stdout, last: stdout.trimEnd().split('\n').at(-1) };
}

const steps = (script: string) => bash(['-c', `source "$0"; ${script}`, `${ROOT}/.ci/steps.sh`]);

/** Runs these test files with our own settings of vitest, and then the steps of `after`. */
function tests(files: Record<string, string>, after = '', counted = 'counted', flag = '') {
  write('test/support/build.ts', 'export default () => {};');
  for (const [file, text] of Object.entries(files))
    write(`test/e2e/${file}`, `import { beforeAll, expect, it } from 'vitest';\n${text}`);
  return steps(
    `step tests ${counted} node ../node_modules/vitest/vitest.mjs run --root . --config "${ROOT}/vitest.config.ts" ${flag}; ${after}`,
  );
}

const FAILS_ONCE = '() => expect((globalThis.tries = (globalThis.tries ?? 0) + 1)).toBe(2)';

it('counts the tests, allows the named skips, and prints the times', () => {
  const run = tests({
    'a.test.ts': "it('one', () => {}); it('two', () => {});",
    'cli/windows.long.test.ts': "it.skip('needs Wine', () => {});",
  });
  expect(run).toMatchObject({ status: 0, last: '2 passed, 0 failed, 1 skipped' });
  expect(run.stdout).toMatch(/\d:\d\d {2}tests\n[^]*\d:\d\d {2}e2e test\/e2e\/a\.test\.ts\n/);
});

it('gives no test a second try, and counts a file that does not load', () => {
  const run = tests({
    'a.test.ts': `it('one holder', ${FAILS_ONCE});`,
    'b.long.test.ts': `it('one holder', ${FAILS_ONCE});`,
    'c.test.ts': "throw new Error('broken');",
  });
  expect(run).toMatchObject({ status: 1, last: '0 passed, 3 failed, 0 skipped' });
  expect(run.stdout).not.toContain('second try');
});

it('fails every other kind of skip, and a test that asks for a second try itself', () => {
  const run = tests(
    {
      'a.test.ts': `
        it('passes', () => {});
        it.skipIf(true)('before', () => {});
        it('within', ({ skip }) => skip('needs a tool'));
        it.todo('later');
        it('again', { retry: 1 }, ${FAILS_ONCE});`,
    },
    'step next true',
  );
  expect(run).toMatchObject({ status: 1, last: '1 passed, 4 failed, 0 skipped' });
  expect(run.stdout).toContain('a.test.ts > within (was skipped: needs a tool)');
  expect(run.stdout).not.toContain('== next');
});

it('leaves a test with the tag `release` to the run for a release, which may not skip it', () => {
  const files = {
    'a.test.ts': `
      it('passes', () => {});
      it('fails', { tags: 'release' }, () => expect(1).toBe(2));
      it('skips', { tags: 'release' }, ({ skip }) => skip());`,
  };
  const usual = tests(files, '', 'counted_without_release');
  expect(usual).toMatchObject({ status: 0, last: '1 passed, 0 failed, 0 skipped' });
  expect(usual.stdout).toContain('only .ci/run --release runs: 2\n');
  expect(tests(files)).toMatchObject({ status: 1, last: '1 passed, 2 failed, 0 skipped' });
});

it('counts a quick and a slow test once each, and lets neither skip', () => {
  const files = {
    'a.test.ts': `
      it('quick', () => {});
      it('slow', { tags: 'slow' }, () => {});
      it('skips', { tags: 'slow' }, ({ skip }) => skip());`,
  };
  expect(tests(files, '', 'counted', '--tags-filter=!slow').last).toMatch(/^1 passed, 0 failed/);
  expect(tests(files, '', 'counted', '--tags-filter=slow').last).toMatch(/^1 passed, 1 failed/);
});

it('fails if a step in the background fails', () => {
  const run = steps(
    'work() { step swarm false; step more true; }; in_background work; step wait await_background',
  );
  expect(run).toMatchObject({ status: 1, last: '0 passed, 1 failed, 0 skipped' });
  expect(run.stdout).toContain('FAILED: swarm\n0 passed');
});

it('ends the background if another step fails', async () => {
  const run = steps(`
    work() { sleep 100 & echo $! >new; mv new pid; wait; }
    in_background work
    until [ -e pid ]; do sleep 0.05; done
    step lint false`);
  expect(run.status).toBe(1);
  const pid = readFileSync(join(cwd, 'pid'), 'utf8').trim();
  const state = () => spawnSync('cat', [`/proc/${pid}/stat`], { encoding: 'utf8' }).stdout;
  await expect.poll(state, { timeout: 20_000 }).toMatch(/^$|\) Z/);
});

it('fails if no test ran', () => {
  expect(steps('step lint true')).toMatchObject({
    status: 1,
    stdout: expect.stringContaining('FAILED: no test ran'),
  });
});

it('fails if a missing tool cannot be installed', () => {
  write('bin/apt-get', '#!/bin/sh\nexit 100');
  const env = { PATH: `${cwd}/bin:${process.env['PATH']}`, CHROMIUM: join(cwd, 'no-browser') };
  const run = bash([join(ROOT, '.ci/run'), 'no-such-test'], env);
  expect(run.status).toBe(1);
  expect(run.stdout).toContain('FAILED: tools for tests\n0 passed, 1 failed');
});
