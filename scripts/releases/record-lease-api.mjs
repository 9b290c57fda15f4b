// A step of record.mjs: node scripts/releases/record-lease-api.mjs VERSION BUILT_CHECKOUT
//
// Writes test/compat/releases/VERSION/lease-api.json: the requests of one client from grant to
// revoke, with the answers of the release's agent.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { format, resolveConfig } from 'prettier';

const [version, checkout] = process.argv.slice(2);
if (checkout === undefined) throw new Error('usage: record-lease-api.mjs VERSION BUILT_CHECKOUT');
const manifest = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
const main = resolve(checkout, manifest.bin.bellwether);
const target = join(import.meta.dirname, '../../test/compat/releases', version);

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

const file = join(target, 'lease-api.json');
const options = { ...(await resolveConfig(file)), filepath: file };
writeFileSync(file, await format(JSON.stringify(await exchanges()), options));
