import { LEADER_CLOCK_LAG_US } from '../common/leader-clock.ts';
import type { Configuration } from './reconfiguration/configuration.ts';
export type { StateChange } from './persistence.ts';
import type { Body, Instance, SavedRecord } from './messages.ts';

/** The settings of the election. Times are in microseconds. */
export interface ElectionConfig {
  /** The first voters; null: this node learns the voters from others. */
  readonly founded: Configuration | null;
  /** T: how long a session lasts without a packet. */
  readonly leaseUs: number;
  /** R: time between two packets of a quiet session. */
  readonly renewUs: number;
  /** ρ: how wrong the rate of a clock may be, in parts per million. */
  readonly driftPpm: number;
  /** How long before the end of its lease a leader is told to stop. */
  readonly stopBeforeUs: number;
  /** How long a leader that gives up may take to end its job. */
  readonly drainTimeoutUs: number;
  /** The longest lease that this voter may have granted before it started; 0: `leaseUs`. */
  readonly previousLeaseUs: number;
  /** The largest datagram. Bytes. */
  readonly packetBudget: number;
  /** This node has a state directory. Only then can it vote under a changed list (config.P8). */
  readonly isDurable: boolean;
  /** What is in the state directory. */
  readonly persistent: PersistentState | null;
  /** What the last process of this voter left when it ended in good order. */
  readonly shutdown: ShutdownState | null;
}

/** What a voter must not forget. It writes this before it sends anything that depends on it. */
export interface PersistentState {
  /** What the cluster was created with (`describeFounding`). */
  readonly founding: string;
  readonly configuration: Configuration;
  /** The voter has asked the former voters for what it may lack (config.P7). */
  readonly isAdopted: boolean;
  /** No term above this one was recorded. */
  readonly highest: number;
  /** The longest lease that may run. */
  readonly leaseUs: number;
  /** The last start of this voter (restart.R6). */
  readonly generation: number;
  /** The last starts of all voters, as far as this one has confirmed them (restart.R6). */
  readonly starts: Body<'recalled'>['generations'];
  readonly records: Readonly<Record<string, SavedRecord>>;
}

/** What a process leaves to the next one of its name when it ends in good order. */
export interface ShutdownState {
  /** Boot of the process that ended. When voters hear of it, they free the names that it held. */
  readonly boot: number;
  /** Its generation. If another process has voted since then, this state is out of date. */
  readonly generation: number;
  /** The holders of names here. The next process keeps the names for them, and need not wait. */
  readonly holds: readonly Hold[];
}

export interface Hold {
  readonly name: string;
  readonly term: number;
  readonly instance: Instance;
}

const PPM = 1_000_000;

/**
 * While the result passes by a node's clock, at most `durationUs` passes by a voter's, even if the
 * node's clock is slow by ρ and the voter's is fast by ρ: `durationUs · (1 − ρ) / (1 + ρ)`.
 *
 * @see PaxosLease (Trencseni, Gazso, Reinhardt 2012), whose leases do not allow for clock drift.
 */
export function safeDurationUs(durationUs: number, driftPpm: number): number {
  return Math.floor((durationUs * (PPM - driftPpm)) / (PPM + driftPpm));
}

/** How long a node relies on a session after it sent an answered packet, by the leader's clock. */
export function reliedOnUs({ leaseUs, driftPpm }: ElectionConfig): number {
  return safeDurationUs(leaseUs, driftPpm) - LEADER_CLOCK_LAG_US;
}
