import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Started, addressOf, agent, endAll, run, socketOf } from '../../support/processes.ts';
import { roomyAgent } from '../../support/roomy.ts';

const WAIT = { timeout: 15_000, interval: 20 };
const ALONE = ['--name', 'a', '--voters', 'a', '--bind', '127.0.0.1:0', '--preset', 'loopback'];

let folder = '';
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'checks-'))));
afterEach(async () => {
  await endAll();
  rmSync(folder, { recursive: true });
});

const count = ({ stderr }: Started, text: string): number => stderr.split(text).length - 1;
const said = (exec: Started, text: string, times = 1) =>
  vi.waitFor(() => expect(count(exec, text), exec.stderr).toBeGreaterThanOrEqual(times), WAIT);

it('starts nothing while --check fails, and says why', async () => {
  const check = `"cat" "${join(folder, 'ready')}"`;
  const exec = new Started(['exec', ...ALONE, '--check', check, '--', 'sleep', '60']);
  await said(exec, "--check of 'leader' fails: exit code 1: cat: ");
  await new Promise((resolve) => setTimeout(resolve, 1_000));
  expect([count(exec, 'runs the program'), count(exec, 'fails')]).toEqual([0, 1]);
  writeFileSync(join(folder, 'ready'), '');
  await said(exec, 'runs the program');
  expect(exec.stderr).toContain('--check passes again');
});

it('kills a check that hangs, with its children', async () => {
  const pids = join(folder, 'pids');
  const check = `timeout 60 sleep 60 & echo $! >> ${pids}; wait`;
  const exec = new Started(['exec', ...ALONE, '--check', check, '--', 'sleep', '60']);
  await said(exec, 'did not end within');
  exec.kill('SIGTERM');
  await exec.ended();
  const isRunning = (pid: string): boolean =>
    existsSync(`/proc/${pid}`) && !/\) Z/.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  const started = readFileSync(pids, 'utf8').trim().split('\n');
  await vi.waitFor(() => expect(started.filter(isRunning)).toEqual([]), WAIT);
});

it('restarts a program that fails --check-running after its grace, if it has no successor', async () => {
  const check = ['--check-running', 'false', '--check-grace-ms', '700'];
  const exec = new Started(['exec', '--json', ...ALONE, ...check, '--', 'sleep', '60']);
  await said(exec, 'starts again in 2');
  const lines = exec.stderr
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const starts = lines.filter(({ action }) => action === 'started');
  const failure = lines.find(({ code }) => code === 'check-failed');
  expect(failure.mono - starts[0].mono).toBeGreaterThan(600);
  expect(starts.map(({ term }) => term)).toEqual([starts[0].term, starts[0].term]);
  exec.kill('SIGTERM');
  expect(await exec.ended()).toMatchObject({ code: 143 });
});

it.each([false, true])(
  'stops the program with --resign-anyway, and status says why (under an agent: %s)',
  async (isUnderAgent) => {
    const check = ['--election', 'web', '--resign-anyway', '--check', `test ! -e ${folder}/sick`];
    const http = ['--http', '127.0.0.1:0'];
    const own = isUnderAgent ? agent('a', '--no-election', '--voters', 'a', ...http) : null;
    const where = own === null ? [...ALONE, ...http] : ['--agent', '--socket', await socketOf(own)];
    const exec = new Started(['exec', '--json', ...where, ...check, '--', 'sleep', '60']);
    await said(exec, '"action":"started"');
    const line = own === null ? /.*"event":"http".*/.exec(exec.stderr)![0] : null;
    const { address } = line === null ? await own!.line('http') : JSON.parse(line);
    const status = async () => (await fetch(`http://${address}/status`)).text();
    writeFileSync(join(folder, 'sick'), '');
    await said(exec, '"action":"ended"');
    const problem = "nobody leads 'web', and its check fails on a";
    await vi.waitFor(async () => expect(await status()).toContain(problem), WAIT);
    rmSync(join(folder, 'sick'));
    await said(exec, '"action":"started"', 2);
    expect(await status()).not.toContain('no-healthy-leader');
  },
);

it('under agents, moves the program by a check, handover and resign, and /leading follows', async () => {
  const flags = ['--no-election', '--voters', 'a', '--http', '127.0.0.1:0'];
  const first = roomyAgent('a', ...flags);
  const agents = [first, roomyAgent('b', ...flags, '--join', await addressOf(first))];
  const sockets = await Promise.all(agents.map(socketOf));
  const ports = await Promise.all(agents.map(async (one) => (await one.line('http'))['address']));
  const statusAt = async (port: unknown, method = 'GET', query = '') =>
    (await fetch(`http://${String(port)}/leading/web%2F1${query}`, { method })).status;
  const leading = (...codes: number[]) =>
    vi.waitFor(
      async () => expect(await Promise.all(ports.map((port) => statusAt(port)))).toEqual(codes),
      WAIT,
    );
  const drains = `trap 'while [ -e ${folder}/drain ]; do sleep 0.05; done; exit' TERM; sleep 60 & wait`;
  const start = (i: number) =>
    new Started([
      ...['exec', '--agent', '--socket', sockets[i]!, '--election', 'web/1'],
      ...['--check', `test ! -e ${folder}/sick-${i}`, '--', 'sh', '-c', drains],
    ]);

  const a = start(0);
  await leading(200, 503);
  for (const method of ['HEAD', 'OPTIONS']) expect(await statusAt(ports[0], method)).toBe(200);
  writeFileSync(join(folder, 'sick-0'), '');
  await said(a, 'although it is not healthy');
  const b = start(1);
  await leading(503, 200);
  const handover = () => run('handover', 'web/1', 'a', '--socket', sockets[1]!);
  expect((await handover()).stderr).toContain('a is not a candidate');

  rmSync(join(folder, 'sick-0'));
  await vi.waitFor(async () => expect((await handover()).code).toBe(0), WAIT);
  await leading(200, 503);
  await said(b, 'waiting for', 2);
  expect((await run('resign', '--socket', sockets[0]!)).code).toBe(0);
  await said(b, 'runs the program', 2);
  await leading(503, 200);

  writeFileSync(join(folder, 'drain'), '');
  b.kill('SIGTERM');
  await leading(503, 503);
  const asHaproxy = ports.map((port) => statusAt(port, 'GET', '?draining=404'));
  expect(await Promise.all(asHaproxy)).toEqual([503, 404]);
  expect(await statusAt(ports[1], 'GET', '?draining=yes')).toBe(400);
  expect(b.exit).toBeNull();
  rmSync(join(folder, 'drain'));
  await leading(200, 503);
}, 60_000);

it.each([
  [[], 'name the program to run'],
  [['--check', ' ', '--', 'true'], '--check must be a command'],
  [['--check-grace-ms', '5', '--', 'true'], '--check-grace-ms needs --check-running'],
  [['--check-running', 'true', '--check-grace-ms', 'soon', '--', 'true'], 'it is "soon"'],
  [['--check-running', 'true', '--schedule', '@daily', '--', 'true'], 'not for --schedule'],
])('refuses %j', async (words, problem) => {
  const { code, stderr } = await run('exec', ...ALONE, ...words);
  expect(stderr).toContain(problem);
  expect(code).toBe(2);
});
