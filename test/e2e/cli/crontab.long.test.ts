import { execSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WAIT_MS } from '../../support/wait.ts';
import { CRONTAB_LINES } from '../../support/crontab.ts';
import { Started, endAll, run } from '../../support/processes.ts';
import { ROOMY_FLAGS } from '../../support/roomy.ts';

const root = mkdtempSync(join(tmpdir(), 'crontab-'));
const SOCKET = ['--socket', join(root, 'agent.sock')];
const NODE = ['--name', 'a', '--voters', 'a', '--bind', '127.0.0.1:0', ...ROOMY_FLAGS];
const AGENT = ['--agent', ...SOCKET];
const OFTEN = ['--schedule', '* * * * * *'];
let jobs = 0;

beforeAll(() => new Started(['agent', '--json', ...NODE, ...SOCKET]).line('elected'));
afterAll(async () => {
  await endAll();
  rmSync(root, { recursive: true });
});

function home(): string {
  const dir = mkdtempSync(join(root, 'home-'));
  mkdirSync(join(dir, 'logs'));
  writeFileSync(join(dir, 'dump.sh'), '#!/bin/sh\necho rows $STAGE\necho note >&2\n', {
    mode: 0o755,
  });
  writeFileSync(join(dir, 'env.sh'), 'export STAGE=test\n');
  writeFileSync(join(dir, 'logs/old.log'), 'old\n');
  return dir;
}

const exec = (dir: string, args: string[], ...variables: string[]) =>
  new Started(
    ['exec', '--json', '--election', `job${(jobs += 1)}`, ...args],
    ['env', '-C', dir, `HOME=${dir}`, ...variables],
  );

const says = (started: Started, text: string) =>
  expect.poll(() => started.stderr, { timeout: WAIT_MS }).toContain(text);

async function stop(started: Started): Promise<void> {
  started.kill('SIGTERM');
  await started.ended();
}

it.each(CRONTAB_LINES)('%s does what it does under sh -c', async (line) => {
  const [ours, theirs] = [home(), home()];
  const { status } = spawnSync('sh', ['-c', line], {
    cwd: theirs,
    env: { ...process.env, HOME: theirs },
  });
  const job = exec(
    ours,
    [...AGENT, '--schedule', '0 0 29 2 *', '--'],
    `BELLWETHER_SHELL_COMMAND=${line}`,
  );
  await says(job, '"event":"schedule"');
  await run('schedule', 'run', `job${jobs}`, ...SOCKET);
  await says(job, `"outcome":"${status === 0 ? 'done' : 'failed'}","reason":null`);
  await stop(job);
  expect(spawnSync('diff', ['-r', ours, theirs]).status).toBe(0);
  expect(job.stderr).not.toMatch(/needs-shell|directory-moved/);
});

describe.each([
  ['its own node', NODE],
  ['an agent', AGENT],
])('exec with %s', (_, flags) => {
  it('warns once of a pipe that no shell reads', async () => {
    const job = exec(root, [...flags, ...OFTEN, '--', 'true', '|', 'gzip']);
    await says(job, '"outcome":"done"');
    await stop(job);
    expect(job.stderr.match(/needs-shell/g)).toHaveLength(1);
  });

  it('gives a reason to the run whose processes it stops, but not to one whose processes end', async () => {
    const line = 'if [ -e ran ]; then sleep 0.1 & else touch ran; sleep 60 & fi';
    const job = exec(home(), [...flags, ...OFTEN, '--shell-command', line]);
    await expect
      .poll(() => job.stderr, { timeout: WAIT_MS })
      .toMatch(/"done","reason":"leftovers"[^]*"done","reason":null/);
    await stop(job);
  });

  it('gives a reason to a run that exits with 0 at SIGTERM', async () => {
    const line = 'trap "exit 0" TERM; echo trapped >&2; sleep 60 & wait';
    const job = exec(root, [...flags, ...OFTEN, '--shell-command', line]);
    await says(job, 'trapped');
    await stop(job);
    expect(job.stderr).toMatch(/run-cut-short[^]*"done","reason":"stopped"/);
  });

  it.each([
    ['ln -sfn releases/2 current', true],
    ['ln -sfn releases/2 current', false],
    ['rm -r releases/1 && mv releases/2 releases/1', false],
  ])('says that it runs the old release after %s (PWD: %s)', async (deploy, hasPwd) => {
    const cwd = home();
    execSync('mkdir -p releases/1/app releases/2/app && ln -s releases/1 current', { cwd });
    const dir = join(cwd, 'current/app');
    const job = exec(dir, [...flags, ...OFTEN, '--', 'true'], `PWD=${hasPwd ? dir : '/'}`);
    await says(job, '"outcome":"done"');
    expect(job.stderr).not.toContain('directory-moved');
    execSync(deploy, { cwd });
    await says(job, `"path":"${dir}"`);
    await stop(job);
  });
});
