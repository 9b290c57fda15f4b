import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { withoutConsents } from '../../support/consents.ts';
import { DEPLOYMENTS } from '../../support/deployments.ts';
import { Lan, needsHosts } from '../../support/hosts.ts';
import { MAIN, Started, endAll } from '../../support/processes.ts';

withoutConsents();

const NAME_SERVER = fileURLToPath(new URL('../fixtures/name-server.mjs', import.meta.url));

let lan: Lan;
let directory: string;
beforeEach((context) => {
  needsHosts(context);
  lan = new Lan();
  directory = mkdtempSync(join(tmpdir(), 'bw-scratch-'));
});
afterEach(async () => {
  await endAll();
  lan?.remove();
  if (directory !== undefined) rmSync(directory, { recursive: true });
});

it.each(DEPLOYMENTS)(
  'three hosts that are set up as in $file elect a leader, and another one when it crashes',
  async ({ command, variables, hostNames, commonNames }) => {
    const dns = lan.host('dns', 53);
    const addresses = hostNames.map((_, i) => `10.77.0.${i + 1}`);
    const records = join(directory, 'records.json');
    writeFileSync(
      records,
      JSON.stringify(
        Object.fromEntries([
          ...hostNames.map((name, i) => [`A ${name}`, [addresses[i]]]),
          ...commonNames.map((name) => [`A ${name}`, addresses]),
        ]),
      ),
    );
    await dns.runNode(NAME_SERVER, records).line('listening');

    const key = execFileSync(process.execPath, [MAIN, 'keygen'], { encoding: 'utf8' });
    const keyFile = join(directory, 'cluster.key');
    writeFileSync(keyFile, key, { mode: 0o600 });
    const agents = hostNames.map((name, i) => {
      const host = lan.host(`n${i + 1}`, i + 1);
      host.useNameServer(dns.address);
      const own = {
        ...variables,
        BELLWETHER_ELECTION: 'leader',
        BELLWETHER_JSON: 'true',
        BELLWETHER_SOCKET: join(directory, `${name}.sock`),
        BELLWETHER_LEASE_SOCKET: join(directory, `${name}-leases.sock`),
        ...('BELLWETHER_KEY' in variables && { BELLWETHER_KEY: key.trim() }),
        ...('BELLWETHER_KEY_FILE' in variables && { BELLWETHER_KEY_FILE: keyFile }),
        ...('BELLWETHER_STATE_DIR' in variables && { BELLWETHER_STATE_DIR: join(directory, name) }),
      };
      return new Started(command, [
        ...['ip', 'netns', 'exec', host.namespace, 'env'],
        ...Object.entries(own).map(([variable, value]) => `${variable}=${value}`),
        ...['unshare', '--uts', 'sh', '-c', `hostname ${name}; exec "$@"`, 'sh'],
      ]);
    });

    const elected = (candidates: readonly Started[]): Promise<Started> =>
      Promise.any(candidates.map(async (agent) => (await agent.line('elected'), agent)));
    const leader = await elected(agents);
    expect(hostNames).toContain(leader.lines[0]!.node);
    leader.kill('SIGKILL');
    await elected(agents.filter((agent) => agent !== leader));
  },
);
