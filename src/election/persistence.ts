import type { Body, Instance, SavedRecord, Stamp } from './messages.ts';
import type { Configuration } from './reconfiguration/configuration.ts';

/** What a voter must not forget, apart from records. */
export interface StateFields {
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
  /** Records up to this term may be missing or outdated (record.D7). Missing: 0. */
  readonly mayBeLostUpTo?: number;
  /** A name without a record may have had one that was evicted (record.D6). Missing: false. */
  readonly hasEvicted?: boolean;
  /** This node had no vote for a while, so it may have missed deletions (record.D9). */
  readonly isOutsider?: boolean;
  /** This node has never voted, and never reached a quorum (record.D7). Missing: false. */
  readonly isUnused?: boolean;
  /** Missing in a directory that a release before 0.4 has written. */
  readonly stamps?: StampState;
  /** This directory is an older copy, and has not caught up yet (restart.R9). Missing: false. */
  readonly isRestored?: boolean;
  /** Like `mayBeLostUpTo`, but it holds for all voters and never ends (record.D12). Missing: 0. */
  readonly lostUpTo?: number;
  /** `mayBeLostUpTo` may be too low, because a voter has not answered (record.D14). Missing: false. */
  readonly isDoubtOpen?: boolean;
  /** The last known start of this voter without this directory (restart.R11). Missing: 0. */
  readonly disklessGeneration?: number;
  /** The voters that this node was given when they were in force, as text (member.J5). */
  readonly givenVoters?: string;
  /** The list is forced, and this node has had no quorum under it (config.F3). Missing: false. */
  readonly isTentative?: boolean;
  /** An operator has taken this node's vote away. The election only stores this. */
  readonly isRemoved?: boolean;
}

/** What shows that a state directory has gone back (restart.R8). */
export interface StampState {
  /** The highest stamp of this directory. */
  readonly last: Stamp;
  readonly peers: readonly PeerStamps[];
}

export interface PeerStamps {
  readonly voter: string;
  /** That voter has got no higher stamp from this directory. */
  readonly told: Stamp;
  /** The highest stamp that this voter has got from that one. */
  readonly seen: Stamp;
  /** Records were stored or handed out before that voter could check this directory. */
  readonly isBypassed: boolean;
}

/** The content of a state directory. */
export interface PersistentState extends StateFields {
  readonly records: ReadonlyMap<string, SavedRecord>;
}

/** One atomic write. If it is empty, it only tests whether the disk can be written. */
export interface StateChange {
  readonly fields: Partial<StateFields>;
  /** Null removes the record. */
  readonly records: ReadonlyMap<string, SavedRecord | null>;
}

/** What a process leaves to the next one of its name after a graceful shutdown. */
export interface ShutdownState {
  /** Boot of the process that ended. When voters hear of it, they free the names that it held. */
  readonly boot: number;
  /** Its generation. If another process has voted since then, this state is out of date. */
  readonly generation: number;
  /** The holders of names here. The next process keeps the names for them, and need not wait. */
  readonly holds: readonly Hold[];
  /** The highest recorded term. Without it, the next process goes on from the bound on disk. */
  readonly highest?: number;
}

export interface Hold {
  readonly name: string;
  readonly term: number;
  readonly instance: Instance;
}

/**
 * Writes one change, and calls `done` when it is durable or has failed, but never before it has
 * returned. The election has one write under way at a time, and repeats one that has failed.
 *
 * @param done Gets the cause of a failure, such as `ENOSPC`, or null.
 */
export type Write = (change: StateChange, done: (failure: string | null) => void) => void;

/** The content of a state directory after a write. The first write has all fields. */
export function withChange(state: PersistentState | null, change: StateChange): PersistentState {
  const records = new Map(state?.records);
  for (const [name, record] of change.records)
    if (record === null) records.delete(name);
    else records.set(name, record);
  return { ...(state as StateFields), ...change.fields, records };
}
