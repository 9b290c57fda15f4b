import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Host, Lan, needsHosts } from '../../support/hosts.ts';
import { type Started, endAll } from '../../support/processes.ts';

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

/** @returns Flags that make an agent use a new key. */
function newKey(): readonly string[] {
  const file = join(directory, `key-${readdirSync(directory).length}`);
  writeFileSync(file, randomBytes(32).toString('base64url'), { mode: 0o600 });
  return ['--key-file', file];
}

const sees = (who: Started, member: string): Promise<unknown> =>
  who.line('member', { member, state: 'alive' });

describe('without configured addresses,', () => {
  it('hosts with one key and one command elect a leader', async () => {
    const key = newKey();
    const agents = [1, 2, 3].map((last) =>
      lan.host(`n${last}`, last).agent('--voters', 'n1,n2,n3', ...key),
    );
    await Promise.any(agents.map((agent) => agent.line('elected')));
  });

  it('hosts hear each other by a second address, on an interface behind 45 others', async () => {
    const key = newKey();
    const agents = [1, 2].map((last) => {
      const host = lan.host(`n${last}`, null);
      // The system lists interfaces in the order of their creation, so a bridge leads out.
      host.run(`for i in $(seq 45); do
          echo "link add d$i type veth peer name p$i"; echo "address add 172.2${last}.$i.1/24 dev d$i"
          echo "link set d$i up"; echo "link set p$i up"
        done | ip -batch -
        ip link add last type bridge; ip link set eth0 master last; ip link set last up
        ip address add 10.7${last}.0.1/24 dev last; ip address add 10.77.0.${last}/24 dev last`);
      return host.agent('--no-election', ...key);
    });
    await Promise.all([sees(agents[0]!, 'n2'), sees(agents[1]!, 'n1')]);
    expect(agents[0]!.lines.filter(({ code }) => code === 'discovery-unavailable')).toEqual([]);
  });

  it('a host warns if it may not join the group, or may not send to it', async () => {
    const key = newKey();
    const deaf = lan.host('deaf', 1);
    deaf.run('echo 0 > /proc/sys/net/ipv4/igmp_max_memberships');
    const mute = lan.host('mute', 2);
    mute.run(`nft 'add table ip t; add chain ip t out { type filter hook output priority 0; };
      add rule ip t out udp dport 5353 drop'`);
    const warnings = await Promise.all(
      [deaf, mute].map((host) =>
        host.agent('--no-election', ...key).line('warning', { code: 'discovery-unavailable' }),
      ),
    );
    expect(warnings.map(({ details }) => details)).toMatchObject([
      { step: 'join' },
      { step: 'send' },
    ]);
  });

  it('a host is found as soon as it has an address', async () => {
    const key = newKey();
    const first = lan.host('a', 1).agent('--no-election', ...key);
    await first.line('self', { state: 'alone' });
    const host = lan.host('late', null);
    const late = host.agent('--no-election', ...key);
    await late.line('self', { state: 'alone' });
    host.move(2);
    await Promise.all([sees(first, 'late'), sees(late, 'a')]);
  });

  it('a node with another key does not join, and both sides warn', async () => {
    const key = newKey();
    const agents = [1, 2].map((last) => lan.host(`n${last}`, last).agent('--no-election', ...key));
    await sees(agents[0]!, 'n2');
    const stranger = lan.host('stranger', 3).agent('--no-election', ...newKey());
    await stranger.line('warning', { code: 'unknown-key' });
    await Promise.any(agents.map((agent) => agent.line('warning', { code: 'unknown-key' })));
    expect(
      stranger.lines.filter(({ event, member }) => event === 'member' && member !== 'stranger'),
    ).toEqual([]);
  });

  it('a node without a key looks for others only with `--discover`', async () => {
    const [a, b, c] = [1, 2, 3].map((last) => lan.host(`n${last}`, last)) as [Host, Host, Host];
    const silent = a.agent('--no-election');
    await silent.line('self', { state: 'joined' });
    const looking = [b, c].map((host) => host.agent('--no-election', '--discover'));
    await Promise.all([sees(looking[0]!, 'n3'), sees(looking[1]!, 'n2')]);
    expect(silent.lines.filter(({ event }) => event === 'member')).toEqual([]);
  });
});

describe('without configured addresses and with IPv6,', () => {
  const IPV6 = ['--bind', '[::]:7946'];

  it('hosts that have only link-local addresses elect a leader', async () => {
    const key = newKey();
    const hosts = ['n1', 'n2', 'n3'].map((name) => lan.host(name, null));
    hosts[2]!.run(
      // With `nodad`, the address can be bound at once.
      'ip -6 address flush dev eth0; ip address add fe80::3/64 dev eth0 nodad',
    );
    const binds = ['[::]:7946', '[::]:7946', '[fe80::3%eth0]:7946'];
    const agents = hosts.map((host, i) =>
      host.agent('--voters', 'n1,n2,n3', '--bind', binds[i]!, ...key),
    );
    await Promise.any(agents.map((agent) => agent.line('elected')));
    await Promise.all([sees(agents[0]!, 'n3'), sees(agents[2]!, 'n1')]);
  });

  it('a host with IPv4 and IPv6 finds hosts that have only one of them', async () => {
    const key = ['--no-election', ...newKey()];
    const ipv4 = lan.host('ipv4', 1).agent(...key);
    const ipv6 = lan.host('ipv6', null).agent(...IPV6, ...key);
    await Promise.all([ipv4, ipv6].map((agent) => agent.line('self', { state: 'alone' })));
    const both = lan.host('both', 2).agent(...IPV6, ...key);
    await Promise.all([
      sees(both, 'ipv4'),
      sees(both, 'ipv6'),
      sees(ipv4, 'both'),
      sees(ipv6, 'both'),
    ]);
  });

  it('hosts with several interfaces find each other on the one that they share', async () => {
    const key = ['--no-election', ...IPV6, ...newKey()];
    const hosts = ['n1', 'n2'].map((name) => lan.host(name, null));
    // The system uses the interface that came up first, unless the sender names another one.
    for (const host of hosts)
      host.run(
        'ip link set eth0 down; ip link add other0 type veth peer name other1; ip link set other0 up; ip link set other1 up; ip link set eth0 up',
      );
    const [first, second] = hosts.map((host) => host.agent(...key)) as [Started, Started];
    const addresses = hosts[1]!.run('ip -6 -oneline address show dev eth0');
    await first.until(() => {
      const latest = first.lines.findLast(({ member }) => member === 'n2');
      const host = /^\[(.+)\]/.exec(String(latest?.['address']))?.[1];
      return latest?.['state'] === 'alive' && addresses.includes(` ${host}/`) ? latest : null;
    }, 'n2 alive at the address of its eth0');
    await sees(second, 'n1');
  });
});

describe('with DNS,', () => {
  const NAME_SERVER = fileURLToPath(new URL('../fixtures/name-server.mjs', import.meta.url));
  let publish: (records: Readonly<Record<string, readonly unknown[]>>) => void;
  let hosts: readonly Host[];
  beforeEach(async () => {
    const file = join(directory, 'records.json');
    publish = (records) => writeFileSync(file, JSON.stringify(records));
    publish({});
    const server = lan.host('dns', 53);
    await server.runNode(NAME_SERVER, file).line('listening');
    hosts = [1, 2, 3].map((last) => lan.host(`n${last}`, last));
    for (const host of hosts) host.useNameServer(server.address);
  });

  it.each([
    [
      'a name with several addresses',
      'cluster.example.org:7946',
      { 'A cluster.example.org': ['10.77.0.1', '10.77.0.2', '10.77.0.3'] },
    ],
    [
      'a service',
      '_bellwether._udp.example.org',
      {
        'SRV _bellwether._udp.example.org': ['gone', 'n1', 'n2', 'n3'].map((host) => ({
          port: 7946,
          target: `${host}.example.org`,
        })),
        'A n1.example.org': ['10.77.0.1'],
        'A n2.example.org': ['10.77.0.2'],
        'A n3.example.org': ['10.77.0.3'],
      },
    ],
  ])(
    '%s leads to all hosts that it lists, even if it is published after they have started',
    async (_, seed, records) => {
      const agents = hosts.map((host) => host.agent('--no-election', '--join', seed));
      await Promise.all(agents.map((agent) => agent.line('self', { state: 'alone' })));
      publish(records);
      for (const [i, agent] of agents.entries())
        for (const { name } of hosts.filter((_, other) => other !== i)) await sees(agent, name);
    },
  );
});
