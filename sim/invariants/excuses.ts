import { majorityOf } from '../../src/common/majority.ts';
import { longestLeaseUs } from '../plan/timings.ts';
import type { World } from '../world/world.ts';
import { isFleet } from '../plan/plan.ts';

/**
 * Why a cluster could not recover in time, proven from its state; null if there is no such reason.
 * Excused runs are counted, and too many of them fail a sweep, so that an excuse cannot hide a bug
 * (compare the recoverable states of TigerBeetle's simulator).
 */
export function excuseFor(world: World): string | null {
  if (world.plan.replicas !== undefined) return null; // they replace what is missing
  if (isFleet(world.plan)) return null;
  const { voters } = world.voters();
  const needed = majorityOf(voters.length);
  const running = world.machines.filter(
    ({ name, process }) => voters.includes(name) && process !== null,
  );
  if (running.length < needed) return 'fewer than a majority of the voters run';
  const waiting = running.filter(
    ({ process }) =>
      process!.node.election.waitsUs(process!.clock.read(world.nowUs)) > 0 &&
      world.nowUs - process!.startedUs < 2 * longestLeaseUs(world.plan),
  );
  return running.length - waiting.length < needed
    ? 'too many voters wait until earlier leases have ended'
    : null;
}
