// Freezes a release's command line and lease API: node scripts/record-commands.mjs VERSION DIR
//
// DIR is a checkout of the release, after `npm ci`. The files go to test/compat/releases/VERSION:
// - commands.json.gz: the files of its command line by path, without the simulator and the demo.
// - lease-api.json: the requests of one client from grant to revoke, with its agent's answers.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { format, resolveConfig } from 'prettier';

const [version, checkout] = process.argv.slice(2);
if (checkout === undefined) throw new Error('usage: record-commands.mjs VERSION DIR');
const manifest = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
const main = resolve(checkout, manifest.bin.bellwether);
const guard = resolve(checkout, 'dist/lib/guard.js');
const target = join(import.meta.dirname, '../test/compat/releases', version);

/** Only their own imports stay out: a chunk of the same name may hold code that the agent needs. */
function leaveOutCommands(bundler) {
  bundler.onResolve({ filter: /\/(sim|demo)\d*\.js$/ }, ({ kind }) =>
    kind === 'dynamic-import' ? { external: true } : null,
  );
}

async function commandFiles() {
  const { outputFiles } = await build({
    entryPoints: [main, guard],
    // The files keep their paths, because the command line looks for its guard in dist/lib.
    outbase: checkout,
    outdir: checkout,
    allowOverwrite: true,
    bundle: true,
    logLevel: 'error',
    minify: true,
    write: false,
    format: 'esm',
    platform: 'node',
    external: Object.keys(manifest.dependencies ?? {}),
    plugins: [{ name: 'without-sim-and-demo', setup: leaveOutCommands }],
  });
  // The command line reads its version from the package that it lies in.
  const own = { name: manifest.name, version: manifest.version, type: 'module' };
  return {
    'package.json': JSON.stringify({ ...own, exports: { './package.json': './package.json' } }),
    ...Object.fromEntries(outputFiles.map((file) => [relative(checkout, file.path), file.text])),
  };
}

/** `ID` in a path stands for the lease that was granted last. */
const REQUESTS = [
  ['GET', '/v1/agent'],
  ['POST', '/v1/leases', { name: 'mail', waitMs: 10_000 }],
  ['PUT', '/v1/leases/ID'],
  ['GET', '/v1/time'],
  ['GET', '/v1/leases/ID/saved'],
  ['PUT', '/v1/leases/ID/saved', { value: 'größe' }],
  ['GET', '/v1/leases/ID/saved'],
  ['GET', '/v1/leases/ID?waitMs=10'],
  ['PUT', '/v1/leases/ID'],
  ['POST', '/v1/leases', { name: 'mail' }],
  ['POST', '/v1/leases', { name: 'mail', ttl: 5 }],
  ['PUT', '/v1/leases/ID/saved', { value: 'x'.repeat(5_000) }],
  ['DELETE', '/v1/leases/ID'],
  ['DELETE', '/v1/leases/ID'],
  ['PUT', '/v1/leases/ID'],
  ['GET', '/v1/leases/ID?waitMs=10'],
];

async function exchanges() {
  const dir = mkdtempSync(join(tmpdir(), 'record-'));
  const socketPath = join(dir, 'n1.sock');
  const flags = ['--name', 'n1', '--voters', 'n1', '--bind', '127.0.0.1:17950'];
  const paths = ['--cluster', 'recorded', '--state-dir', dir, '--socket', socketPath];
  const agent = spawn(process.execPath, [main, 'agent', ...flags, ...paths], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  while (!existsSync(socketPath)) {
    if (agent.exitCode !== null) throw new Error('the agent did not start');
    await sleep(50);
  }
  const recorded = [];
  let id;
  for (const [method, path, body] of REQUESTS) {
    const sent = request({ socketPath, method, path: path.replace('ID', id) });
    const [response] = await once(sent.end(JSON.stringify(body)), 'response');
    const answer = JSON.parse((await text(response)) || 'null');
    if (response.statusCode === 201) id = answer.id;
    recorded.push({ method, path, body, status: response.statusCode, answer });
  }
  agent.kill();
  await once(agent, 'exit');
  rmSync(dir, { recursive: true });
  return recorded;
}

const files = JSON.stringify(await commandFiles());
writeFileSync(join(target, 'commands.json.gz'), gzipSync(files, { level: 9 }));
const file = join(target, 'lease-api.json');
const options = { ...(await resolveConfig(file)), filepath: file };
writeFileSync(file, await format(JSON.stringify(await exchanges()), options));
