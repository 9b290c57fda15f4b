import type { Directed } from './directed.ts';
import { DISK_SCHEDULES } from './election/disks.ts';
import { DOUBT_SCHEDULES } from './election/doubts.ts';
import { OTHER_SETTINGS_SCHEDULES } from './election/other-settings.ts';
import { MIXED_LEASE_SCHEDULES } from './election/mixed-leases.ts';
import { MEMORY_SCHEDULES } from './election/memory.ts';
import { RECOVERY_SCHEDULES } from './election/recovery.ts';
import { LEADER_SCHEDULES } from './election/leaders.ts';
import { NETWORK_SCHEDULES } from './election/network.ts';
import { LEADER_CLOCK_SCHEDULES } from './election/leader-clock.ts';
import { MEMBERSHIP_SCHEDULES } from './membership/membership.ts';
import { NUMBER_SCHEDULES } from './election/numbers.ts';
import { PARTITION_SCHEDULES } from './election/partitions.ts';
import { MACHINE_SCHEDULES } from './election/machines.ts';
import { PREDECESSOR_SCHEDULES } from './election/predecessors.ts';
import { RECORD_SCHEDULES } from './election/records.ts';
import { REPLICA_SCHEDULES } from './election/replicas.ts';
import { RESTART_SCHEDULES } from './election/restarts.ts';
import { SESSION_SCHEDULES } from './election/sessions.ts';
import { VOTER_SCHEDULES } from './election/voters.ts';

/** All directed schedules. Some planted bugs are found by nothing else. */
export const DIRECTED: readonly Directed[] = [
  ...SESSION_SCHEDULES,
  ...LEADER_SCHEDULES,
  ...NETWORK_SCHEDULES,
  ...RESTART_SCHEDULES,
  ...PREDECESSOR_SCHEDULES,
  ...MEMORY_SCHEDULES,
  ...RECOVERY_SCHEDULES,
  ...RECORD_SCHEDULES,
  ...DISK_SCHEDULES,
  ...DOUBT_SCHEDULES,
  ...OTHER_SETTINGS_SCHEDULES,
  ...MIXED_LEASE_SCHEDULES,
  ...MACHINE_SCHEDULES,
  ...VOTER_SCHEDULES,
  ...REPLICA_SCHEDULES,
  ...NUMBER_SCHEDULES,
  ...LEADER_CLOCK_SCHEDULES,
  ...PARTITION_SCHEDULES,
  ...MEMBERSHIP_SCHEDULES,
];

/** Runs all schedules, or the one with that id. Returns the first that is broken, or null. */
export function brokenSchedule(
  only?: string,
): { readonly id: string; readonly words: string } | null {
  for (const schedule of DIRECTED.filter(({ id }) => only === undefined || id === only)) {
    let words: string | null;
    try {
      words = schedule.run();
    } catch (error) {
      words = String(error).split('\n')[0]!;
    }
    if (words !== null) return { id: schedule.id, words };
  }
  return null;
}
