import type { Lease } from '../leadership/lease.ts';
import type { PartitionLease } from '../leadership/partition-lease.ts';
import type { StepDownOptions } from '../leadership/step-down-policy.ts';

export type { ElectEvent, SilenceEvent } from './events.ts';
export type { Leaders } from './options.ts';

/** @deprecated Use `Lease`. */
export type Leadership = Lease;

/** @deprecated Use `PartitionLease`. */
export type PartitionLeadership = PartitionLease;

/** @deprecated Use `StepDownOptions`. */
export type TurnOptions = StepDownOptions;
