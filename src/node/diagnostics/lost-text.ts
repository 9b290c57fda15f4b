import type { LostReason } from '../../election/host.ts';

/** Why a node has stopped leading, in words: for the log and the simulator's story. */
export const LOST: Readonly<Record<LostReason, string>> = {
  'no-quorum': 'too few voters answered',
  released: 'it resigned',
  handover: 'it handed over to another node',
  preempted: 'it made room for a node of higher priority',
  unhealthy: 'the application reported that it is not healthy',
  suspended: 'the process or its host was paused until the lease had ended',
  shutdown: 'it is shutting down',
  blocked: 'its event loop was blocked for too long',
  violation: 'a database or service has seen a higher term, or the voters have lost state',
};
