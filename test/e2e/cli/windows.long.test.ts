import { type ChildProcess, spawn } from 'node:child_process';
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Line } from '../../../cli/common/output.ts';
import { MAIN } from '../../support/processes.ts';

const NODE_EXE = process.env['WINDOWS_NODE'] ?? '';
const LIBRARY = fileURLToPath(new URL('../fixtures/windows-library.mjs', import.meta.url));
const TIMEOUT = { timeout: 40_000, interval: 100 };

const folder = mkdtempSync(join(tmpdir(), 'wine-'));
const inWine = (file: string): string => `Z:${join(folder, file).replaceAll('/', '\\')}`;
const running = new Set<ChildProcess>();
let count = 0;

/** Under Wine, Node.js can use only files as its standard streams. */
function start(script: string, args: readonly string[], env = {}) {
  count += 1;
  const [input, output] = [join(folder, `${count}.in`), join(folder, `${count}.out`)];
  writeFileSync(input, '');
  const [from, to] = [openSync(input, 'r'), openSync(output, 'a')];
  const child = spawn('wine', [NODE_EXE, script, ...args], {
    stdio: [from, to, to],
    env: { ...process.env, WINEDEBUG: '-all', ...env },
  });
  for (const fd of [from, to]) closeSync(fd);
  running.add(child);
  const text = (): string => readFileSync(output, 'utf8');
  const lines = (): Line[] =>
    (text().match(/^\{.*\}$/gm) ?? []).map((it) => JSON.parse(it) as Line);
  const ended = new Promise<{ code: number | null; text: string }>((resolve) =>
    child.on('close', (code) => {
      running.delete(child);
      resolve({ code, text: text() });
    }),
  );
  const line = (event: string): Promise<Line> =>
    vi.waitFor(() => lines().find((one) => one.event === event) ?? expect.fail(text()), TIMEOUT);
  return { child, lines, line, ended };
}
const run = (...args: string[]) => start(MAIN, args).ended;

beforeEach(({ skip }) => skip(NODE_EXE === '', 'needs Wine, and WINDOWS_NODE set to a node.exe'));
afterEach(() => running.forEach((child) => child.kill('SIGKILL')));
afterAll(() => rmSync(folder, { recursive: true }));

describe('Node.js for Windows, under Wine', { timeout: 150_000 }, () => {
  it('keeps terms and saved values across a compaction, a kill and a restart', async () => {
    const stateDir = inWine('state ä');
    const lead = async (options: object, ending: string) => {
      const started = start(LIBRARY, [JSON.stringify({ stateDir, ...options }), ending]);
      const { code } = await started.ended;
      const warnings = started.lines().filter(({ event }) => event === 'warning');
      expect(warnings.filter((warning) => warning['code'] !== 'slow-host')).toEqual([]);
      const elected = await started.line('elected');
      return {
        code,
        platform: elected['platform'],
        term: Number(elected['term']),
        saved: elected['saved'],
      };
    };
    const first = await lead({ leaseMs: 5_000 }, 'crash');
    expect(first.platform).toBe('win32');
    const savedBytes = 100 * 50 * 250;
    expect(statSync(join(folder, 'state ä', 'default.a.journal')).size).toBeLessThan(savedBytes);
    const second = await lead({ leaseMs: 5_000, maxBlockMs: 20_000 }, 'close');
    expect(second).toMatchObject({ code: 0, saved: `term ${first.term}` });
    expect(second.term).toBeGreaterThan(first.term);
    expect(await lead({ leaseMs: 5_000 }, 'close')).toMatchObject({
      code: 0,
      saved: `term ${second.term}`,
    });
  });

  it('runs agents that fail over, and that commands find at their named pipes', async () => {
    writeFileSync(join(folder, 'key'), `\uFEFF${'A'.repeat(43)}\r\n`);
    const agent = (name: string, ...more: string[]) =>
      start(MAIN, [
        'agent',
        '--json',
        '--no-discover',
        '--name',
        name,
        '--bind',
        'localhost:0',
        '--voters',
        'a,b,c',
        '--key-file',
        inWine('key'),
        '--state-dir',
        inWine(name),
        ...more,
      ]);
    const a = agent('a');
    const seed = ['--join', String((await a.line('started'))['bind'])];
    const pipe = String.raw`\\.\pipe\bellwether-test-${process.pid}`;
    const b = agent('b', ...seed, '--socket', inWine('b.sock'));
    const c = agent(
      'c',
      ...seed,
      '--role',
      'witness',
      '--socket',
      pipe,
      '--lease-socket',
      `${pipe}-l`,
    );
    await Promise.all([a, b, c].map((one) => one.line('socket')));
    await vi.waitFor(async () => expect((await run('leader')).code).toBe(0), TIMEOUT);
    if ((await run('leader', '--here')).code !== 0)
      expect((await run('handover', 'leader', 'a', '--socket', inWine('b.sock'))).code).toBe(0);
    const elected = await a.line('elected');

    const since = b.lines().length;
    a.child.kill('SIGKILL');
    await vi.waitFor(() => {
      const next = b
        .lines()
        .slice(since)
        .find(({ event }) => event === 'elected');
      expect(next?.['term']).toBeGreaterThan(Number(elected['term']));
    }, TIMEOUT);
    expect((await run('members')).text).toContain('runs no agent here');
    const members = await start(MAIN, ['members'], { BELLWETHER_SOCKET: pipe }).ended;
    expect(members.text).toMatch(/^b +alive/m);

    expect(await run('leave', '--socket', inWine('b.sock'))).toEqual({ code: 0, text: 'left\n' });
    expect((await b.ended).code).toBe(0);
    expect(existsSync(join(folder, 'b.sock'))).toBe(false);
  });

  it('grants a lease at a named pipe', async () => {
    const pipe = String.raw`\\.\pipe\bellwether-leases-${process.pid}`;
    const agent = start(MAIN, [
      'agent',
      '--json',
      '--name',
      'l',
      '--bind',
      'localhost:0',
      '--voters',
      'l',
      '--lease-socket',
      pipe,
    ]);
    await agent.line('elected');
    const ask = `require('http').request({ socketPath: process.argv[1], method: 'POST', path: '/v1/leases' },
      ({ statusCode }) => process.exit(statusCode)).end('{"name":"job","waitMs":10000}')`;
    expect((await start('-e', [ask, pipe]).ended).code).toBe(201);
    expect((await run('leave', '--name', 'l')).code).toBe(0);
  });

  it('runs the demo to its end, with a pause and a kill', async () => {
    const script = 'pause leader @5s for 5s; kill leader @12s';
    const demo = start(MAIN, [
      'demo',
      '--json',
      '--nodes',
      '3',
      '--preset',
      'lan',
      '--seconds',
      '18',
      '--script',
      script,
    ]);
    expect((await demo.ended).code).toBe(0);
    expect(await demo.line('summary')).toMatchObject({ promisesHeld: true });
    expect(demo.lines().filter(({ event }) => event === 'takeover').length).toBeGreaterThan(1);
  });

  it.each([
    ['exec', '--name', 'a', '--voters', 'a', '--bind', 'localhost:0'],
    ['exec', '--agent', '--election', 'job'],
    ['lock', 'job'],
  ])('refuses %s %s', async (...args) => {
    const { code, text } = await run(...args, '--', 'cmd', '/c', 'exit');
    expect(text).toContain('does not run on Windows');
    expect(code).toBe(2);
  });
});
