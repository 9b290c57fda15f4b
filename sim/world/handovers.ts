import { timingOf } from '../plan/timings.ts';
import type { Controls } from './controls.ts';
import type { Machine } from './machine.ts';
import { ableCandidates, areLinked, servingVoters } from './quorums.ts';

/**
 * Why the call `handover()` would reject where the step of that name resigns; null if it would not.
 * The step does not make that call, whose wait would change the runs of existing scenarios.
 */
export function whyCallRejects(
  world: Controls,
  leader: Machine,
  election: string,
  to: Machine | null,
): string | null {
  if (to === null)
    return leader.process!.node.successor(election) === null
      ? `${leader.name} knows of no standby`
      : null;
  if (to === leader) return `${to.name} is the leader itself`;
  if (!ableCandidates(world).includes(to))
    return `${to.name} is no running candidate with a quorum`;
  const { network, plan } = world;
  const { serving, needed } = servingVoters(world);
  const shared = serving.filter(
    (one) => areLinked(world, leader, one) && areLinked(world, to, one),
  );
  if (shared.length < needed) return `too few voters reach both ${leader.name} and ${to.name}`;
  const isInTime = ({ index }: Machine): boolean =>
    index === leader.index ||
    network.leastDelayUs(leader.index, index) + network.leastDelayUs(index, leader.index) <
      timingOf(plan).election.renewUs;
  return shared.filter(isInTime).length < needed
    ? `too few voters answer ${leader.name} within a renewal time`
    : null;
}
