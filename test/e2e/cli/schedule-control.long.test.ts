import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../support/ports.ts';
import { Started, endAll, run, socketOf } from '../../support/processes.ts';

const SOON = { timeout: 25_000, interval: 100 };
const NEVER_TODAY = '0 0 29 2 *';

afterEach(endAll);

/** Two voters, each an `exec` of the schedule 'job' or an agent with one beside it. */
async function twoMachines(withAgents: boolean, flags: string[], script: string, dir?: string) {
  const port = freePorts();
  const addresses = [0, 1].map((i) => `127.0.0.1:${port + i}`);
  const ofNode = (i: number) => [
    ...['--name', `s${port}-${i}`, '--bind', addresses[i]!, '--voters', `s${port}-0,s${port}-1`],
    ...['--join', addresses.join(), '--json'],
    ...(dir === undefined ? [] : ['--state-dir', dir]),
  ];
  const ofJob = ['--election', 'job', ...flags, '--', 'sh', '-c', script];
  const agents = (withAgents ? [0, 1] : []).map(
    (i) => new Started(['agent', ...ofNode(i), '--no-election', '--http', '127.0.0.1:0']),
  );
  const sockets = await Promise.all(agents.map(socketOf));
  const execs = [0, 1].map(
    (i) =>
      new Started([
        'exec',
        ...(withAgents ? ['--agent', '--socket', sockets[i]!, '--json'] : ofNode(i)),
        ...ofJob,
      ]),
  );
  const via = withAgents ? ['--socket', sockets[0]!] : ['--join', addresses[0]!];
  const ask = (...words: string[]) => run(...words, ...via);
  await expect.poll(async () => (await ask('status')).stdout, SOON).toContain('SCHEDULE');
  return {
    agents,
    execs,
    address: addresses[0]!,
    ask,
    /** What the program has said, each line as `MACHINE TEXT`. */
    said: () =>
      execs.flatMap(({ stderr }, i) =>
        [...stderr.matchAll(/^said (.*)$/gm)].map(([, text]) => `${i} ${text}`),
      ),
    logs: () => execs.map(({ stderr }) => stderr).join(''),
  };
}

describe.each([
  ['without an agent', false],
  ['with --agent', true],
])('exec --schedule %s', { timeout: 90_000 }, (_, withAgents) => {
  it('is paused, run by hand and resumed', async () => {
    const script = 'echo "said ${BELLWETHER_MANUAL:-regular}" >&2';
    const { ask, said } = await twoMachines(withAgents, ['--schedule', '* * * * * *'], script);
    const count = (text: string) => said().filter((line) => line.endsWith(text)).length;

    const paused = await ask('schedule', 'pause', 'job', '--reason', 'new disk', '--for', '2h');
    expect(paused).toMatchObject({ code: 0, stdout: expect.stringContaining('is paused until') });
    const status = await ask('status', '--strict');
    expect(status.stdout).toMatch(/1 schedule is paused[^]*paused \d+ s ago, until \S+: new disk/);
    expect(status.stdout).not.toContain('~controls');
    const before = count('regular');
    expect(await ask('schedule', 'run', 'job')).toMatchObject({ code: 0 });
    await expect.poll(() => count(' 1'), SOON).toBe(1);
    expect(await ask('schedule', 'run', 'jbo')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("'jbo'"),
    });
    expect(count('regular')).toBe(before);

    expect(await ask('schedule', 'resume', 'job')).toMatchObject({ code: 0 });
    await expect.poll(() => count('regular'), SOON).toBeGreaterThan(before);
  });

  it('runs for a past due time, and is cancelled', async () => {
    const flags = ['--schedule', NEVER_TODAY, '--retries', '1'];
    const script = 'echo "said $BELLWETHER_DUE $BELLWETHER_MANUAL" >&2; exec sleep 60';
    const { ask, said, logs } = await twoMachines(withAgents, flags, script);
    expect(await ask('schedule', 'run', 'job', '--due', '2024-02-28T00:00Z')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('is no due time'),
    });
    await ask('schedule', 'run', 'job', '--due', '2024-02-29T01:00+01:00');
    await expect.poll(() => said().join(), SOON).toMatch(/^\d 2024-02-29T00:00:00.000Z 1$/);
    expect(await ask('schedule', 'cancel', 'job')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('is cancelled'),
    });
    await expect.poll(logs, SOON).toContain('"reason":"cancelled"');
    const cancelled = async () => (await ask('schedule', 'cancel', 'job')).stdout;
    await expect.poll(cancelled, SOON).toContain('has no run');
    expect(said()).toHaveLength(1);
  });

  it('stops a run at its timeout, and tries it again on the other machine', async () => {
    const flags = ['--schedule', NEVER_TODAY, '--timeout-ms', '500', '--retries', '1'];
    const script = 'echo "said $BELLWETHER_ATTEMPT" >&2; sleep 60';
    const { ask, said, logs } = await twoMachines(withAgents, flags, script);
    await ask('schedule', 'run', 'job');
    await expect.poll(() => logs().match(/"reason":"timeout"/g)?.length, SOON).toBe(2);
    expect([
      ['0 1', '1 2'],
      ['0 2', '1 1'],
    ]).toContainEqual(said());
    expect(await ask('status')).toMatchObject({ code: 0 });
    expect(await ask('status', '--strict')).toMatchObject({
      code: 3,
      stdout: expect.stringContaining('run-not-done'),
    });
  });
});

it('advises commands that work as printed where no agent runs', { timeout: 60_000 }, async () => {
  const { ask } = await twoMachines(false, ['--schedule', NEVER_TODAY], 'exit 3');
  const adviceIn = ({ stdout }) =>
    [...stdout.matchAll(/`bellwether ([^`]+)`/g)].map(([, words]) => words.split(' '));
  const [status] = adviceIn(await ask('schedule', 'run', 'job'));
  await expect.poll(async () => (await run(...status)).stdout, SOON).toContain('run-not-done');
  const [again, history] = adviceIn(await run(...status));
  expect(await run(...history)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('exit code 3'),
  });
  expect(await run(...again)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("'job' runs"),
  });
  const [resume] = adviceIn(await ask('schedule', 'pause', 'job'));
  expect((await run(...resume)).stdout).toContain('goes on with its next due time');
});

it('says how to get an agent for advice about the voters', { timeout: 90_000 }, async () => {
  const dir = mkdtempSync(join(tmpdir(), 'advice-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const { ask, execs } = await twoMachines(false, ['--schedule', NEVER_TODAY], 'true', dir);
  execs[1].kill('SIGKILL');
  let text = '';
  // Until the voter counts as failed, the advice is not to force.
  await expect
    .poll(async () => (text = (await ask('status')).stdout), SOON)
    .toContain('`bellwether voters force');
  const advised = (start) => new RegExp(`\`bellwether (${start}[^\`]+)`).exec(text)[1].split(' ');
  const observer = new Started([...advised('agent'), '--json'], ['env', '-C', dir]);
  const force = [...advised('voters force'), '--socket', await socketOf(observer)];
  await expect
    .poll(() => run(...force), SOON)
    .toMatchObject({ code: 0, stderr: expect.stringContaining('an earlier list can return') });
  await expect.poll(async () => (await ask('status')).stdout, SOON).toContain('ok: 1 of 1');
});

it('removes a schedule whose programs were stopped', { timeout: 60_000 }, async () => {
  const flags = ['--schedule', NEVER_TODAY];
  const { ask, execs, address } = await twoMachines(true, flags, 'true');
  for (const exec of execs) exec.child.kill('SIGTERM');
  expect(await run('schedule', 'remove', 'job', '--join', address)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("'job' is removed"),
  });
  expect(await ask('schedule', 'remove', 'job')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('no record'),
  });
});

it("shows a client's run that hangs in its agent's metrics", { timeout: 60_000 }, async () => {
  const { agents, logs } = await twoMachines(true, ['--schedule', '* * * * * *'], 'sleep 60');
  const scrape = async (agent: Started) =>
    (await fetch(`http://${String((await agent.line('http'))['address'])}/metrics`)).text();
  const ofLeader = async () =>
    (await Promise.all(agents.map(scrape))).find((text) =>
      /^bellwether_is_leader\{election="job".* 1$/m.test(text),
    ) ?? '';
  await expect.poll(ofLeader, SOON).toContain('bellwether_schedule_overdue{election="job"} 1');
  expect(await ofLeader()).not.toContain('~controls');
  await expect.poll(logs, SOON).toContain('schedule-overdue');
});

it.each([
  [['schedule', 'halt', 'job'], 'run, cancel, pause, resume'],
  [['schedule', 'cancel', 'job', '--due', '2026-03-02T03:00Z'], '--due belongs to run'],
  [['schedule', 'run', 'job', '--due', '2026-03-02T03:00'], 'a time with its zone'],
  [['schedule', 'run', 'job', '--due', '2026-02-30T03:00Z'], 'a time with its zone'],
  [['schedule', 'run', 'job', '--for', '1h'], '--reason and --for belong to pause'],
  [['schedule', 'pause', 'job', '--for', '5'], 'a time with a unit'],
  [['exec', '--retries', '1', '--', 'true'], '--retries needs --schedule'],
  [['exec', '--schedule', '@daily', '--timeout-ms', '0', '--', 'true'], '--timeout-ms must be'],
  [['exec', '--schedule', '@daily', '--retries', '1', '--at-most-once', '--', 'true'], 'cannot be'],
])('refuses %j', async (words, problem) => {
  expect(await run(...words)).toMatchObject({ code: 2, stderr: expect.stringContaining(problem) });
});
