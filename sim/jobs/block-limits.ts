import type { LocalNode } from '../../src/node/local-node.ts';
import type { OwnerCheck } from '../invariants/owners.ts';
import { timingOf } from '../plan/timings.ts';
import type { Process } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { AT_LEAST_ONCE, AT_MOST_ONCE, LOCK } from './workload.ts';

const PPM = 1_000_000;

/** Shows `owners` each lease that a node ends because of a block, also one that already drains. */
export function watchBlockLimits(
  world: World,
  process: Process,
  { driver: { election } }: LocalNode,
  owners: OwnerCheck,
): void {
  const { driftPpm } = timingOf(world.plan).election;
  const limitUs = ((world.plan.maxBlockUs ?? Infinity) * PPM) / (PPM + driftPpm);
  const note = (name: string, isReleased: boolean): void => {
    if (election.termOf(name) === 0) return;
    const isItem = ![AT_LEAST_ONCE, AT_MOST_ONCE, LOCK].includes(name);
    const isLong = world.nowUs - (process.blockedSinceUs ?? world.nowUs) >= limitUs;
    owners.endedByBlock(process, name, isItem && isLong && !isReleased, world.nowUs);
  };
  const [letRunOut, resign] = [election.letRunOut.bind(election), election.resign.bind(election)];
  election.letRunOut = (name, reason, now) => {
    if (reason === 'blocked') note(name, false);
    letRunOut(name, reason, now);
  };
  election.resign = (name, reason, ...rest) => {
    // The program repeats this reason when it reads a lease as lost, and its loop turns then.
    if (reason === 'blocked' && process.blockedSinceUs !== null) note(name, true);
    resign(name, reason, ...rest);
  };
}
