import type { Host } from '../support/network.ts';
import { type ElectionSystem, LEASE_MS, debianVersion, serversFor } from './system.ts';

const clientUrl = ({ address }: Host): string => `http://${address}:2379`;
const peerUrl = ({ address }: Host): string => `http://${address}:2380`;

export const etcd: ElectionSystem = {
  title: 'etcd',
  settings:
    "Three servers with their defaults. The candidates are `etcdctl lock --ttl 2`, etcd's own Go " +
    'client. The least TTL is 1.5 election timeouts, rounded up to a second, which is 2 s by ' +
    'default. The server looks for expired leases every 0.5 s.',
  versions: () => ({ etcd: debianVersion('etcd-server'), etcdctl: debianVersion('etcd-client') }),
  serverCount: 3,
  server: ({ host, servers, folder }) => [
    ...['etcd', '--name', host.name, '--data-dir', folder],
    ...['--listen-client-urls', clientUrl(host), '--advertise-client-urls', clientUrl(host)],
    ...['--listen-peer-urls', peerUrl(host), '--initial-advertise-peer-urls', peerUrl(host)],
    ...['--initial-cluster', servers.map((server) => `${server.name}=${peerUrl(server)}`).join()],
    ...['--logger', 'zap', '--log-level', 'error'],
  ],
  storeLeader: {
    ask: (host) => ['etcdctl', '--endpoints', clientUrl(host), 'endpoint', 'status', '-w', 'json'],
    yes: /"member_id":(\d+),.*"leader":\1,/,
  },
  candidate: (place) => [
    ...['etcdctl', '--endpoints', serversFor(place).map(clientUrl).join()],
    ...['lock', 'bench', `--ttl=${LEASE_MS / 1_000}`],
  ],
  // etcdctl prints its key when it has the lock, and ends when it has lost it.
  read: (line) => (line.startsWith('bench/') ? 'leader' : null),
  startMs: 100,
};

export const etcdFastest: ElectionSystem = {
  ...etcd,
  settings:
    'Three servers with a heartbeat of 50 ms and an election timeout of 500 ms, which allow the ' +
    'shortest TTL that etcd has: `etcdctl lock --ttl 1`. The server looks for expired leases every ' +
    '0.5 s, which cannot be set.',
  server: (place) => [...etcd.server!(place), '--heartbeat-interval=50', '--election-timeout=500'],
  candidate: (place) => [...etcd.candidate(place).slice(0, -1), '--ttl=1'],
};
