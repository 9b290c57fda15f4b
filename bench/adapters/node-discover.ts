import type { Command } from '../support/processes.ts';
import { versionOf } from '../support/results.ts';
import type { Settings } from './programs/node-discover.ts';
import {
  type ElectionSystem,
  LEASE_MS,
  type MembershipSystem,
  type Place,
  nodeProgram,
} from './system.ts';

function node({ host, keyFile }: Place, times: Settings['options'] = {}): Command {
  const broadcast = host.address.replace(/\d+$/, '255');
  const options = { hostname: host.name, broadcast, ...times };
  return nodeProgram('node-discover', { options, keyFile } satisfies Settings);
}

const versions = (): Record<string, string> => ({
  'node-discover': versionOf('bench/node_modules/node-discover'),
});

export const nodeDiscoverElection: ElectionSystem = {
  title: 'node-discover',
  settings:
    'No quorum and no servers. `masterTimeout` is 2 s, its default. It sends a hello every 0.5 s ' +
    'and checks every 0.1 s; its defaults of 1 s and 2 s would be slower.',
  versions,
  serverCount: 0,
  candidate: (place) =>
    node(place, { masterTimeout: LEASE_MS, helloInterval: 500, checkInterval: 100 }),
};

export const nodeDiscoverMembership: MembershipSystem = {
  title: 'node-discover',
  settings: 'The defaults: a broadcast every second, and a timeout of 2 s, checked every 2 s.',
  versions,
  member: (place) => node(place),
};
