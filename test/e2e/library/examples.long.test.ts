import { spawn, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { withoutConsents } from '../../support/consents.ts';
import { hasPostgres, postgresMissing, startPostgres } from '../../support/postgres.ts';
import { projectWithPackage } from '../../support/packed.ts';

withoutConsents();

const TIMEOUT_MS = 60_000;

/** Ctrl-C ends xargs before its children, so this stands in for `node` and prints their exit codes. */
const NODE = `#!/bin/sh
trap : INT
echo 'process begins'
'${process.execPath}' --require ./ready.cjs "$@"
echo "exit code $?"`;

/** Two nodes can do the work while the third still starts, and Ctrl-C would kill that one. */
const READY = `process.on('newListener', function onListener(event) {
  if (event !== 'SIGINT') return;
  process.off('newListener', onListener);
  setImmediate(() => console.log('process handles Ctrl-C'));
});`;
const areAllReady = (printed: string): boolean =>
  printed.split('process begins').length === printed.split('process handles Ctrl-C').length;

/** All that an example may write to standard error. */
const EXPECTED_WARNINGS = [
  /^record-doubtful: .* normal at its first start/, // the examples have no state directories
  /^(silent-seeds|no-quorum): |voters that a leader needs|is in a minority/, // one starts first, or ends last
  /^\w lost a connection: terminating/, // the test of PostgreSQL does that
];

let cwd: string;
beforeAll(() => {
  cwd = projectWithPackage(['fastify', 'pg']);
  cpSync(join(cwd, 'node_modules/bellwether/examples'), join(cwd, 'examples'), { recursive: true });
  writeFileSync(join(cwd, 'node'), NODE, { mode: 0o755 });
  writeFileSync(join(cwd, 'ready.cjs'), READY);
}, TIMEOUT_MS);
afterAll(() => rmSync(cwd, { recursive: true }));

/** @returns What a command that ends by itself has printed. */
function outputOf(command: string): string {
  const { status, stdout, stderr } = spawnSync('sh', ['-c', command], { cwd, encoding: 'utf8' });
  expect({ status, stderr }, stdout).toEqual({ status: 0, stderr: '' });
  return stdout;
}

/** The command in the first line of an example. */
function commandOf(file: string): string {
  const [line] = readFileSync(join(cwd, 'examples', file), 'utf8').split('\n');
  return line!.replace('// ', '');
}

/**
 * Runs a command as in a terminal until its output matches `expected`, and then ends it as by
 * Ctrl-C.
 *
 * @param use Runs before the end.
 * @returns All that it printed.
 */
async function run(command: string, expected: RegExp, use = async () => {}): Promise<string> {
  // `detached` makes a new process group, which gets the signals below.
  const child = spawn('sh', ['-c', `PATH=$PWD:$PATH; ${command}`], { cwd, detached: true });
  let stderr = '';
  child.stderr.on('data', (text) => (stderr += text));
  let printed = '';
  const ended = new Promise((resolve) => child.on('close', resolve));
  const timer = setTimeout(() => process.kill(-child.pid!, 'SIGKILL'), TIMEOUT_MS);
  const isSeen = new Promise<void>((resolve) => {
    const read = (text: Buffer): void => {
      printed += text.toString();
      if (expected.test(printed) && areAllReady(printed)) resolve();
    };
    child.stdout.on('data', read);
    child.stderr.on('data', read);
  });
  await Promise.race([isSeen, ended]);
  const used = use();
  await Promise.allSettled([used]);
  if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, 'SIGINT');
  await ended;
  clearTimeout(timer);
  expect(printed).toMatch(expected);
  await used;
  expect(new Set(printed.match(/^exit code .*/gm)), printed).toEqual(new Set(['exit code 0']));
  expect(
    stderr
      .split('\n')
      .filter((line) => line !== '' && !EXPECTED_WARNINGS.some((one) => one.test(line))),
  ).toEqual([]);
  return printed;
}

it.each([
  ['worker.mjs', /^(\w) polls\n[^]*^\1 polls\n/m],
  ['scheduled.mjs', /^(\w) ran 'report', due[^]*^\1 writes the report for .*, attempt 1\n/m],
  ['shared-devices.mjs', /(?:^\w holds 2 of 6 items[^]*){3}^\w reads roof\n/m],
  ['device.mjs', /^(\w) reads 21.5 °C\n[^]*^\1 reads 21.5 °C\n/m],
  ['two-boxes.mjs', /^box-\d is active\n/m],
  ['fastify.mjs', /^(\w) cleans up\n[^]*^\1 cleans up\n/m],
])(
  'the example %s works, and ends cleanly',
  async (file, expected) => {
    const printed = await run(commandOf(file), expected);
    expect(printed.match(/ left the cluster$/gm)).toHaveLength(3);
    expect(printed).not.toMatch(/error/i);
  },
  TIMEOUT_MS,
);

it(
  'the example migration.mjs migrates once, before any node serves',
  async () => {
    const dir = mkdtempSync(join(tmpdir(), 'migration-'));
    const command = `export MIGRATED=${dir}/migrated; ${commandOf('migration.mjs')}`;
    const printed = await run(command, /(?:serves requests\n[^]*){3}/);
    rmSync(dir, { recursive: true });
    expect(printed.match(/migrates|serves/g)).toEqual(['migrates', 'serves', 'serves', 'serves']);
  },
  TIMEOUT_MS,
);

it.skipIf(!hasPostgres)(
  `the example postgres.mjs writes to PostgreSQL, also after it has lost its connection${postgresMissing}`,
  async () => {
    const server = await startPostgres();
    const command = commandOf('postgres.mjs').replace('PGHOST=localhost', `PGHOST=${server.dir}`);
    const printed = run(command, /^(\w) lost a connection[^]*^\1 wrote an invoice in term \d+\n/m);
    const admin = new pg.Client({ host: server.dir, database: 'postgres', user: 'postgres' });
    await admin.connect();
    // As a restart of the server does, between two writes.
    const endIdle = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE state = 'idle' AND query = 'COMMIT' AND clock_timestamp() - state_change > '0.1 s'`;
    await vi.waitFor(async () => expect((await admin.query(endIdle)).rowCount).toBe(1), TIMEOUT_MS);
    await printed;
    await admin.end();
    await server.stop();
  },
  TIMEOUT_MS,
);

it(
  'the example edge-service serves a sensor and the settings from any box',
  async () => {
    const printed = run(
      commandOf('edge-service/server.mjs'),
      /(?:^\w answers at [^]*){3}/m,
      async () => {
        const ask = async (port: number, path: string, init?: RequestInit) =>
          (await fetch(`http://127.0.0.1:${port}${path}`, init)).json();
        const owners = () =>
          Promise.all(
            [5001, 5002, 5003].map(async (port) => (await ask(port, '/sensors/living%20room')).box),
          );
        await vi.waitFor(
          async () => expect((await owners()).join('')).toMatch(/^([abc])\1\1$/),
          20_000,
        );
        const headers = { 'content-type': 'application/json' };
        await ask(5002, '/settings', { method: 'PUT', headers, body: '{"target":21}' });
        expect(await ask(5003, '/settings')).toMatchObject({ value: { target: 21 } });
      },
    );
    expect((await printed).match(/ left the cluster$/gm)).toHaveLength(3);
  },
  TIMEOUT_MS,
);

it('the test of the example edge-service passes', () => {
  const command = commandOf('edge-service/service.test.mjs');
  expect(outputOf(command)).toMatch(/pass 5/);
});

it(
  'the test of the example site passes',
  () => {
    expect(outputOf(commandOf('site/site.test.mjs'))).toMatch(/pass 1/);
  },
  TIMEOUT_MS,
);

it(
  'the example shop lists peers, spreads prices and sends notices',
  async () => {
    const printed = await run(
      commandOf('shop/box.mjs'),
      /(?:^\w has the prices v1\n[^]*){3}/m,
      async () => {
        const ask = async (path: string, method = 'GET'): Promise<unknown> =>
          (await fetch(`http://127.0.0.1:5001${path}`, { method })).json();
        await expect.poll(() => ask('/peers')).toContain('http://127.0.0.1:5003');
        expect(await ask('/prices')).toMatchObject({ version: 'v1' });
        expect(await ask('/stock/tea')).toBe(12);
        expect(await ask('/stale/tea', 'POST')).toEqual({
          reached: ['a', 'b', 'c'],
          heard: ['a', 'b', 'c'],
          missed: [],
        });
      },
    );
    expect(printed.match(/ left the cluster$/gm)).toHaveLength(3);
  },
  TIMEOUT_MS,
);

it('the test of the example shop passes', () => {
  const command = commandOf('shop/shop.test.mjs');
  expect(outputOf(command)).toMatch(/pass 3/);
});
