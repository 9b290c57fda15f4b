import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ReplicaHosts } from '../../support/replica-hosts.ts';
import { replicaDeployments } from '../../support/deployments.ts';
import { Lan, needsHosts } from '../../support/hosts.ts';
import { MAIN, Started, endAll } from '../../support/processes.ts';

const fixture = (name: string) => fileURLToPath(new URL(`../fixtures/${name}`, import.meta.url));

let lan: Lan;
let directory: string;
let containers: ReplicaHosts;
beforeEach(async (context) => {
  needsHosts(context);
  lan = new Lan();
  directory = mkdtempSync(join(tmpdir(), 'bw-scratch-'));
  containers = new ReplicaHosts(lan, directory);
  await containers.startNameServer(fixture('name-server.mjs'));
});
afterEach(async () => {
  await endAll();
  lan?.remove();
  if (directory !== undefined) rmSync(directory, { recursive: true });
});

it('a saved value outlives containers with a thread, and one with two processes', async () => {
  const up = (options: object, host = containers.add()) => {
    const own = JSON.stringify({ name: host.name, ...options });
    return { host, process: host.runNode(fixture('replica.mjs'), own) };
  };
  const old = [up({ maxBlockMs: 5_000 }), up({ maxBlockMs: 5_000 })];
  await Promise.all(old.map(({ process }) => process.line('ready')));
  const first = up({ multiProcess: true });
  await first.process.line('ready');
  const sibling = up({ multiProcess: true }, first.host);
  expect(await sibling.process.line('ready')).toMatchObject({ name: 'c3~7956' });
  const last = up({});
  await last.process.line('ready');
  for (const { host, process } of old) {
    process.kill('SIGTERM');
    expect(await process.ended()).toMatchObject({ code: 0 });
    containers.remove(host);
  }
  // The sibling takes over the port, as a new replica that can carry the cluster alone.
  first.process.kill('SIGTERM');
  await first.process.ended();
  await new Promise((done) => setTimeout(done, 3_000));
  last.process.kill('SIGTERM');
  await last.process.ended();
  const { found, mayBeLost } = await sibling.process.line('leads');
  expect([Number(found) > 0, mayBeLost]).toEqual([true, false]);
  expect(sibling.process.lines.findLast(({ event }) => event === 'voters')).toMatchObject({
    voters: [expect.stringMatching(/^c3\.\w{12}$/)],
  });
}, 60_000);

it('agents that are set up as in the Compose file say why they wait, and the advice works', async () => {
  const [{ command, variables }] = replicaDeployments();
  const key = execFileSync(process.execPath, [MAIN, 'keygen'], { encoding: 'utf8' }).trim();
  const hosts = [containers.add(), containers.add(), containers.add()];
  const inside = ({ namespace, name }) => {
    const own = {
      ...variables,
      BELLWETHER_KEY: key,
      BELLWETHER_NAME: name,
      BELLWETHER_JSON: 'true',
      BELLWETHER_LEASE_MS: '1000',
      BELLWETHER_SOCKET: join(directory, `${name}.sock`),
      BELLWETHER_LEASE_SOCKET: join(directory, `${name}-leases.sock`),
    };
    return [
      'ip',
      'netns',
      'exec',
      namespace,
      'env',
      ...Object.entries(own).map((pair) => pair.join('=')),
    ];
  };
  const agents = hosts.map((host) => new Started([...command, '--election', 'job'], inside(host)));
  const leader = await Promise.any(agents.map(async (one) => (await one.line('elected'), one)));
  const [survivor] = agents.filter((one) => one !== leader);
  for (const [i, one] of agents.entries()) {
    if (one === survivor) continue;
    one.kill('SIGKILL');
    containers.remove(hosts[i]);
  }
  const { details } = await survivor.line('warning', { code: 'replicas-wait' });
  const [, advised] = /`bellwether (.*?)`/.exec(details.advice);
  const socket = join(directory, `${hosts[agents.indexOf(survivor)].name}.sock`);
  execFileSync(process.execPath, [MAIN, ...advised.split(' '), '--socket', socket]);
  await survivor.line('elected');
}, 60_000);
