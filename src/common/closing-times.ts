import type { Member } from './member.ts';
import { handoverMsOf } from './replicas.ts';

/** How long a closing node leaves runs and locks alone before it tells them to stop. */
export const GRACE_MS = 5_000;
/** How long a job has to end after it was told to stop, unless the lease is very short. */
export const DRAIN_MS = 10_000;
/** How long a node without jobs waits for the members to confirm that it has left. */
export const LEAVE_MS = 1_000;

/** The time for a drain and a leave. A replica may need longer to hand its vote on. */
export const usualCloseMs = (drainMs: number, members: readonly Member[]): number =>
  Math.max(drainMs + LEAVE_MS, handoverMsOf(members));
