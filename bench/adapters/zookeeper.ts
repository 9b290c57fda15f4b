import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  type ElectionSystem,
  LEASE_MS,
  debianVersion,
  programSource,
  serversFor,
} from './system.ts';

const CLASS_PATH = ['slf4j-nop', 'zookeeper'].map((name) => `/usr/share/java/${name}.jar`);

interface Times {
  readonly tickMs: number;
  readonly sessionMs: number;
}

const zookeeperWith = ({ tickMs, sessionMs }: Times, settings: string): ElectionSystem => ({
  title: 'ZooKeeper',
  settings,
  versions: () => ({
    ZooKeeper: debianVersion('zookeeper'),
    kazoo: debianVersion('python3-kazoo'),
  }),
  serverCount: 3,
  server({ host, servers, folder }) {
    const config = join(folder, 'zoo.cfg');
    const lines = [
      ...[`tickTime=${tickMs}`, `initLimit=${10_000 / tickMs}`, `syncLimit=${1_000 / tickMs}`],
      `dataDir=${folder}`,
      ...['clientPort=2181', 'admin.enableServer=false'],
      ...servers.map(({ address }, i) => `server.${i + 1}=${address}:2888:3888`),
    ];
    writeFileSync(config, `${lines.join('\n')}\n`);
    writeFileSync(join(folder, 'myid'), `${servers.indexOf(host) + 1}\n`);
    const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
    return ['java', '-Xmx256m', '-cp', CLASS_PATH.join(':'), main, config];
  },
  storeLeader: {
    ask: ({ address }) => [
      'bash',
      '-c',
      `exec 3<>/dev/tcp/${address}/2181; echo srvr >&3; cat <&3`,
    ],
    yes: /^Mode: leader$/m,
  },
  candidate(place) {
    const addresses = serversFor(place).map(({ address }) => address);
    const script = programSource('zookeeper.py');
    return ['/usr/bin/python3', '-u', script, addresses.join(), String(sessionMs / 1_000)];
  },
});

export const zookeeper = zookeeperWith(
  { tickMs: 200, sessionMs: LEASE_MS },
  "Three servers, and kazoo's lock recipe with a session timeout of 2 s. A session lasts 2 to " +
    '20 ticks, so `tickTime` is 200 ms instead of the usual 2 s. With `syncLimit` 5, the servers ' +
    "give up on each other after 1 s, as etcd's do.",
);

export const zookeeperFastest = zookeeperWith(
  { tickMs: 50, sessionMs: 400 },
  "Three servers with a `tickTime` of 50 ms instead of the usual 2 s, and kazoo's lock recipe " +
    "with a session of 0.4 s, as long as Bellwether's lease. ZooKeeper sets no lower limit. " +
    "kazoo's pings have a jitter of up to 0.4 s, which is turned off.",
);
