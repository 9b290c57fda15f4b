import { execSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WAIT_MS } from '../../support/wait.ts';
import { CRONTAB_LINES } from '../../support/crontab.ts';
import { MAIN, Started, endAll, run } from '../../support/processes.ts';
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
  expect(job.stderr).not.toMatch(/needs-shell/);
});

it.each([
  ['./missing &> log', '/bin/sh', 'failed'],
  ['if [[ -e env.sh ]]; then false; fi', '/bin/sh', 'failed'],
  ['shopt -q cmdhist', '/bin/bash', 'done'],
])('%s means what it does in bash, with SHELL=%s', async (line, shell, outcome) => {
  const job = exec(home(), [...AGENT, ...OFTEN, '--shell-command', line], `SHELL=${shell}`);
  await says(job, '"outcome":');
  await stop(job);
  expect(/"outcome":"(\w+)"/.exec(job.stderr)![1]).toBe(outcome);
});

it.each([
  ['rm current', 'the working directory'],
  ['rm -r releases', 'ran after the deploy'],
])('after %s, a run says: %s', async (deploy, text) => {
  const cwd = home();
  execSync('mkdir -p releases/1 && ln -s releases/1 current', { cwd });
  const line = `[ ! -e ${cwd}/deployed ] || echo ran after the deploy >&2`;
  const job = exec(join(cwd, 'current'), [...AGENT, ...OFTEN, '--shell-command', line]);
  await says(job, '"outcome":"done"');
  execSync(`${deploy} && touch deployed`, { cwd });
  await says(job, text);
  await stop(job);
});

it('a check that needs bash can fail', async () => {
  const job = exec(root, [...AGENT, '--check', 'false &> /dev/null', '--', 'sleep', '60']);
  await says(job, 'check-failed');
  await stop(job);
});

it('commands in a job reach the agent of that job', async () => {
  const leases = join(root, 'leases.sock');
  const flags = ['--lease-socket', leases, '--socket', join(root, 'b.sock'), '--cluster', 'b'];
  await new Started(['agent', '--json', ...NODE, ...flags]).line('elected');
  const inner = [process.execPath, MAIN, 'lock', 'inner', '--'];
  const show = ['sh', '-c', 'echo "in $BELLWETHER_CLUSTER" >&2'];
  const job = exec(
    root,
    ['--agent', '--', ...inner, ...inner.with(3, 'next'), ...show],
    `BELLWETHER_SOCKET=${leases}`,
  );
  expect((await job.ended()).code).toBe(0);
  expect(job.stderr).toContain('in b\n');
});

describe.each([
  ['its own node', NODE],
  ['an agent', AGENT],
])('exec with %s', (_, flags) => {
  const outcomes = (job: Started) => job.stderr.match(/(?<="outcome":")(?!skipped)\w+/g) ?? [];

  it('warns once of what may be a redirection that no shell reads', async () => {
    const job = exec(root, [...flags, ...OFTEN, '--', 'true', '>', 'out']);
    await says(job, '"outcome":"done"');
    await stop(job);
    expect(job.stderr.match(/needs-shell/g)).toHaveLength(1);
  });

  it('refuses a pipe in COMMAND', async () => {
    const job = exec(root, [...flags, ...OFTEN, '--', 'true', '|', 'zip'], 'COMMAND=true | zip');
    expect((await job.ended()).code).toBe(2);
    expect(job.stderr).toContain('rename COMMAND to BELLWETHER_SHELL_COMMAND');
  });

  it('lets a run last until its background processes have ended, but not their daemons', async () => {
    const dir = home();
    const daemon = `setsid sh -c 'until [ -e over ]; do sleep 0.1; done' <&- >&- 2>&- &`;
    const line = `(${daemon} until [ -e go ]; do sleep 0.1; done; touch finished) &`;
    const job = exec(dir, [...flags, ...OFTEN, '--shell-command', line]);
    await says(job, '"action":"background"');
    expect(outcomes(job)).toEqual([]);
    writeFileSync(join(dir, 'go'), '');
    await says(job, '"outcome":"done","reason":null');
    expect(existsSync(join(dir, 'finished'))).toBe(true);
    writeFileSync(join(dir, 'over'), '');
    await stop(job);
  });

  it('fails a run whose background processes outlast its timeout', async () => {
    const timeout = ['--timeout-ms', '1.5s'];
    const job = exec(root, [...flags, ...OFTEN, ...timeout, '--shell-command', 'sleep 600 &']);
    await says(job, '"outcome":"failed","reason":"timeout"');
    await stop(job);
    expect(outcomes(job)).not.toContain('done');
  });

  it.each([
    ['exits with 0 at SIGTERM', 'trap "exit 0" TERM; echo ready >&2; sleep 600 & wait', 'ready\n'],
    ['still works in the background', 'sleep 600 &', '"action":"background"'],
  ])('repeats a run that is stopped and %s', async (_, line, ready) => {
    const name = ['--election', `repeated${(jobs += 1)}`];
    const state = flags === NODE ? ['--state-dir', join(home(), 'state')] : [];
    const start = (command: string) =>
      new Started([
        'exec',
        '--json',
        '--drain-timeout-ms',
        '10000',
        ...name,
        ...flags,
        ...state,
        ...OFTEN,
        '--shell-command',
        command,
      ]);
    const first = start(line);
    await says(first, ready);
    await stop(first);
    expect(outcomes(first)).toEqual(['interrupted']);
    const second = start('echo "attempt $BELLWETHER_ATTEMPT" >&2');
    await says(second, 'attempt 2');
    await stop(second);
  });

  it('keeps a name with quotes that the cluster has, and refuses another', async () => {
    const state = flags === NODE ? ['--state-dir', join(home(), 'state')] : [];
    const start = (name: string) =>
      new Started(['exec', '--json', '--election', name, ...flags, ...state, '--', 'true']);
    for (const name of [`'"old"'`, '"old"']) {
      const job = start(name);
      expect((await job.ended()).code, job.stderr).toBe(0);
    }
    const refused = start('"new"');
    expect((await refused.ended()).code).toBe(2);
    expect(refused.stderr).toContain('the quotes in --election');
  });

  it.each([
    ['ln -sfn releases/2 current', 'current/app'],
    ['ln -sfn releases/2 current', 'releases/1/app'],
    ['ln -sfn releases/2 current', '.'],
    ['rm -r releases/1 && mv releases/2 releases/1', '.'],
  ])('runs and checks the new release after %s (PWD: %s)', async (deploy, typed) => {
    const cwd = home();
    execSync('mkdir -p releases/1/app releases/2/app && ln -s releases/1 current', { cwd });
    for (const release of ['1', '2'])
      writeFileSync(join(cwd, 'releases', release, 'app/version'), `release ${release}\n`);
    const checked = join(cwd, 'checked');
    const words = ['--check', `cat version >> ${checked}`, '--shell-command', 'cat version >&2'];
    const job = exec(
      join(cwd, 'current/app'),
      [...flags, ...OFTEN, ...words],
      `PWD=${join(cwd, typed)}`,
    );
    await says(job, 'release 1');
    execSync(deploy, { cwd });
    await says(job, 'release 2');
    await expect.poll(() => readFileSync(checked, 'utf8'), { timeout: WAIT_MS }).toContain('2');
    await stop(job);
  });
});
