import type { Mutant } from '../../sim/harness/mutant.ts';
import { BROKEN_LINK_BUGS } from './broken-links.ts';
import { CHECKPOINT_BUGS } from './checkpoints.ts';
import { DISK_BUGS } from './disks.ts';
import { DOUBT_BUGS } from './doubts.ts';
import { IDLE_RENEWAL_BUGS } from './idle-renewal.ts';
import { DROPOUT_BUGS } from './dropouts.ts';
import { DURABILITY_BUGS } from './durability.ts';
import { ELECTION_BUGS } from './election.ts';
import { PREFERRED_LEADER_BUGS } from './preferred-leaders.ts';
import { FORCED_LIST_BUGS } from './forced-lists.ts';
import { JOB_BUGS } from './jobs.ts';
import { LAG_BUGS } from './lag.ts';
import { LEAVE_BUGS } from './leave.ts';
import { MAINTENANCE_BUGS } from './maintenance.ts';
import { MEMBERSHIP_BUGS } from './membership.ts';
import { MIXED_LEASE_BUGS } from './mixed-leases.ts';
import { NOTICE_BUGS } from './notices.ts';
import { OLD_PEER_BUGS } from './old-peers.ts';
import { PARTITION_BUGS } from './partitions.ts';
import { PREDECESSOR_BUGS } from './predecessors.ts';
import { RELAY_BUGS } from './relays.ts';
import { REPLICA_BUGS } from './replicas.ts';
import { MASS_FAILURE_PROBE_BUGS } from './mass-failure-probe.ts';
import { SCHEDULE_BUGS } from './schedules.ts';
import { SLOW_STOP_BUGS } from './slow-stops.ts';
import { STORM_BUGS } from './storms.ts';
import { THREAD_BUGS } from './thread.ts';
import { VALUE_BUGS } from './values.ts';
import { VOTER_BUGS } from './voters.ts';

/**
 * Planted bugs that test the simulator. Each leaves out or reverses one rule of the protocols. A
 * script, a scenario or a run from a seed must find it.
 */
export const MUTANTS: readonly Mutant[] = [
  ...ELECTION_BUGS,
  ...VOTER_BUGS,
  ...DURABILITY_BUGS,
  ...VALUE_BUGS,
  ...DISK_BUGS,
  ...DOUBT_BUGS,
  ...IDLE_RENEWAL_BUGS,
  ...PREFERRED_LEADER_BUGS,
  ...BROKEN_LINK_BUGS,
  ...MIXED_LEASE_BUGS,
  ...OLD_PEER_BUGS,
  ...PREDECESSOR_BUGS,
  ...REPLICA_BUGS,
  ...FORCED_LIST_BUGS,
  ...MEMBERSHIP_BUGS,
  ...RELAY_BUGS,
  ...MASS_FAILURE_PROBE_BUGS,
  ...DROPOUT_BUGS,
  ...STORM_BUGS,
  ...LAG_BUGS,
  ...LEAVE_BUGS,
  ...PARTITION_BUGS,
  ...NOTICE_BUGS,
  ...THREAD_BUGS,
  ...SCHEDULE_BUGS,
  ...CHECKPOINT_BUGS,
  ...JOB_BUGS,
  ...MAINTENANCE_BUGS,
  ...SLOW_STOP_BUGS,
];
