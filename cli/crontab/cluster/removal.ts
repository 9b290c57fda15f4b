import type { AgentNode } from '../../../src/admin/agent-node.ts';
import { isManualRun } from '../../../src/api/jobs/schedule/controls/schedule-controls.ts';
import { decodeRecord } from '../../../src/api/jobs/schedule/schedule-record.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import { BellwetherError } from '../../../src/common/errors.ts';
import type { RunEvent } from '../../../src/common/run-event.ts';

/** The lease of a machine that has just died ends within this many lease times. */
const WAIT_LEASES = 3;

export interface RemovalHost extends Pick<AgentNode, 'node' | 'jobs' | 'backend'> {
  /** Whether any machine still has a run of a line that it has given up. */
  isFinishing(): boolean;
  /** Called for a run that was interrupted, and that nobody repeats now. */
  onDropped(run: RunEvent): void;
}

/** Removes the schedule of a line that is gone. @returns False if that must be tried again. */
export async function removeLine(
  on: RemovalHost,
  election: string,
  signal: AbortSignal,
): Promise<boolean> {
  const mayBeOurs = on.isFinishing();
  const read = async (lock: Lease) => ({ term: lock.term, text: await lock.saved() });
  try {
    const limits = { waitMs: WAIT_LEASES * on.backend.longestLeaseMs(), signal };
    const { term, text } = await on.jobs.withLock(election, read, limits, null, {
      work: 'borrowed',
    });
    const open = decodeRecord(text ?? '')?.open;
    await on.node.removeSchedule(election);
    if (open && open.isCancelled !== true) {
      const run = { due: new Date(open.dueMs), attempt: open.attempts, manual: isManualRun(open) };
      const how = { outcome: 'skipped', reason: 'removed', durationMs: null, error: null } as const;
      on.onDropped({ election, term, ...run, ...how });
    }
    return true;
  } catch (error) {
    if (!(error instanceof BellwetherError)) throw error;
    const isHeld = error.code === 'ERR_BUSY' || typeof error.details['holder'] === 'string';
    // Another job has taken the name over, and its record with it.
    return error.code === 'ERR_OPTIONS' || (isHeld && !mayBeOurs);
  }
}
