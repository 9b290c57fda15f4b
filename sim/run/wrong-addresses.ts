import type { Plan } from '../plan/plan.ts';
import { timingOf } from '../plan/timings.ts';
import type { Machine } from '../world/machine.ts';

/**
 * How long a node may take to find a member that advertises a wrong address. Only its own probe
 * finds it (member.R1), and a pair can go almost four periods for each member without one (member.D6).
 */
export const findingBoundUs = (plan: Plan): number =>
  4 * plan.nodes.length * timingOf(plan).membership.probePeriodUs;

/** The members among `machines` that advertise a wrong address, and that `seeker` still seeks there. */
export function misplacedBy(seeker: Machine, machines: readonly Machine[]): string[] {
  const members = seeker.process?.node.membership.members;
  return machines
    .filter((one) => one !== seeker && one.plan.hasWrongAddress === true)
    .filter(({ member, address }) => (members?.get(member)?.address ?? address) !== address)
    .map(({ member }) => member);
}
