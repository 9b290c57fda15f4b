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

export const zookeeper: ElectionSystem = {
  title: 'ZooKeeper',
  settings:
    "Three servers, and kazoo's lock recipe with a session timeout of 2 s. A session lasts 2 to " +
    '20 ticks, so `tickTime` is 200 ms instead of the usual 2 s. With `syncLimit` 5, the servers ' +
    "give up on each other after 1 s, as etcd's do.",
  versions: () => ({
    ZooKeeper: debianVersion('zookeeper'),
    kazoo: debianVersion('python3-kazoo'),
  }),
  serverCount: 3,
  server({ host, servers, folder }) {
    const config = join(folder, 'zoo.cfg');
    const lines = [
      ...['tickTime=200', 'initLimit=50', 'syncLimit=5', `dataDir=${folder}`],
      ...['clientPort=2181', 'admin.enableServer=false'],
      ...servers.map(({ address }, i) => `server.${i + 1}=${address}:2888:3888`),
    ];
    writeFileSync(config, `${lines.join('\n')}\n`);
    writeFileSync(join(folder, 'myid'), `${servers.indexOf(host) + 1}\n`);
    const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
    return ['java', '-Xmx256m', '-cp', CLASS_PATH.join(':'), main, config];
  },
  candidate(place) {
    const addresses = serversFor(place).map(({ address }) => address);
    const script = programSource('zookeeper.py');
    return ['/usr/bin/python3', '-u', script, addresses.join(), String(LEASE_MS / 1_000)];
  },
};
