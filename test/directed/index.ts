import type { Directed } from './directed.ts';
import { BROKEN_LINK_SCRIPTS } from './election/broken-links.ts';
import { DISK_SCRIPTS } from './election/disks.ts';
import { DOUBT_SCRIPTS } from './election/doubts.ts';
import { OLD_PEER_SCRIPTS } from './election/old-peers.ts';
import { OTHER_SETTINGS_SCRIPTS } from './election/other-settings.ts';
import { MIXED_LEASE_SCRIPTS } from './election/mixed-leases.ts';
import { MEMORY_SCRIPTS } from './election/memory.ts';
import { RECOVERY_SCRIPTS } from './election/recovery.ts';
import { LEADER_SCRIPTS } from './election/leaders.ts';
import { NETWORK_SCRIPTS } from './election/network.ts';
import { LEADER_CLOCK_SCRIPTS } from './election/leader-clock.ts';
import { DROPOUT_SCRIPTS } from './membership/dropouts.ts';
import { MEMBERSHIP_SCRIPTS } from './membership/membership.ts';
import { NOTICE_SCRIPTS } from './notices.ts';
import { RELAY_SCRIPTS } from './membership/relays.ts';
import { MASS_FAILURE_PROBE_SCRIPTS } from './membership/mass-failure-probe.ts';
import { SITE_START_SCRIPTS } from './membership/site-start.ts';
import { STORM_SCRIPTS } from './membership/storms.ts';
import { LAG_SCRIPTS } from './election/lag.ts';
import { LATE_MEMBER_SCRIPTS } from './membership/lag.ts';
import { NUMBER_SCRIPTS } from './election/numbers.ts';
import { PARTITION_SCRIPTS } from './election/partitions.ts';
import { MACHINE_SCRIPTS } from './election/machines.ts';
import { PREDECESSOR_SCRIPTS } from './election/predecessors.ts';
import { PEEK_SCRIPTS } from './election/peeks.ts';
import { LONG_VALUE_SCRIPTS } from './election/long-values.ts';
import { WATCH_SCRIPTS } from './election/watches.ts';
import { RECORD_SCRIPTS } from './election/records.ts';
import { IDLE_RENEWAL_SCRIPTS } from './election/idle-renewal.ts';
import { CRASH_LOOP_SCRIPTS, PREFERRED_LEADER_SCRIPTS } from './election/preferred-leaders.ts';
import { FORCED_LIST_SCRIPTS } from './election/forced-lists.ts';
import { REPLICA_SCRIPTS } from './election/replicas.ts';
import { RESTART_SCRIPTS } from './election/restarts.ts';
import { SESSION_SCRIPTS } from './election/sessions.ts';
import { VOTER_SCRIPTS } from './election/voters.ts';

/** All scripts. Some planted bugs are found by nothing else. */
export const DIRECTED: readonly Directed[] = [
  ...SESSION_SCRIPTS,
  ...LEADER_SCRIPTS,
  ...NETWORK_SCRIPTS,
  ...BROKEN_LINK_SCRIPTS,
  ...RESTART_SCRIPTS,
  ...PREDECESSOR_SCRIPTS,
  ...MEMORY_SCRIPTS,
  ...RECOVERY_SCRIPTS,
  ...RECORD_SCRIPTS,
  ...PEEK_SCRIPTS,
  ...LONG_VALUE_SCRIPTS,
  ...WATCH_SCRIPTS,
  ...DISK_SCRIPTS,
  ...DOUBT_SCRIPTS,
  ...OTHER_SETTINGS_SCRIPTS,
  ...MIXED_LEASE_SCRIPTS,
  ...OLD_PEER_SCRIPTS,
  ...MACHINE_SCRIPTS,
  ...VOTER_SCRIPTS,
  ...REPLICA_SCRIPTS,
  ...IDLE_RENEWAL_SCRIPTS,
  ...PREFERRED_LEADER_SCRIPTS,
  ...CRASH_LOOP_SCRIPTS,
  ...FORCED_LIST_SCRIPTS,
  ...NUMBER_SCRIPTS,
  ...LEADER_CLOCK_SCRIPTS,
  ...PARTITION_SCRIPTS,
  ...MEMBERSHIP_SCRIPTS,
  ...RELAY_SCRIPTS,
  ...MASS_FAILURE_PROBE_SCRIPTS,
  ...DROPOUT_SCRIPTS,
  ...STORM_SCRIPTS,
  ...SITE_START_SCRIPTS,
  ...LAG_SCRIPTS,
  ...LATE_MEMBER_SCRIPTS,
  ...NOTICE_SCRIPTS,
];

/** Runs all scripts, or the one with that id. Returns the first that is broken, or null. */
export function brokenScript(
  only?: string,
): { readonly id: string; readonly words: string } | null {
  for (const script of DIRECTED.filter(({ id }) => only === undefined || id === only)) {
    let words: string | null;
    try {
      words = script.run();
    } catch (error) {
      words = String(error).split('\n')[0]!;
    }
    if (words !== null) return { id: script.id, words };
  }
  return null;
}
