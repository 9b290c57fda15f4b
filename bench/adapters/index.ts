import {
  bellwetherElection,
  bellwetherMatched,
  bellwetherMembership,
  bellwetherReleasing,
} from './bellwether.ts';
import { etcd } from './etcd.ts';
import { memberlist, serf } from './hashicorp.ts';
import { keepalived } from './keepalived.ts';
import { nodeDiscoverElection, nodeDiscoverMembership } from './node-discover.ts';
import { postgresLock, postgresLockWithTimeouts } from './postgres.ts';
import { redisLock } from './redis.ts';
import type { ElectionSystem, MembershipSystem, System } from './system.ts';
import { zookeeper } from './zookeeper.ts';

export const ELECTION_SYSTEMS: Readonly<Record<string, ElectionSystem>> = {
  bellwether: bellwetherElection,
  'release-on-exit': bellwetherReleasing,
  etcd,
  zookeeper,
  postgres: postgresLock,
  'postgres-timeouts': postgresLockWithTimeouts,
  redis: redisLock,
  'node-discover': nodeDiscoverElection,
  keepalived,
};

export const MEMBERSHIP_SYSTEMS: Readonly<Record<string, MembershipSystem>> = {
  bellwether: bellwetherMembership,
  matched: bellwetherMatched(),
  memberlist,
  serf,
  'node-discover': nodeDiscoverMembership,
};

export const versionsOf = (systems: readonly System[]): Record<string, string> =>
  Object.fromEntries(systems.flatMap((system) => Object.entries(system.versions())));

/** A Markdown list. */
export const settingsOf = (systems: readonly System[]): string =>
  systems.map(({ title, settings }) => `- **${title}.** ${settings}`).join('\n');
