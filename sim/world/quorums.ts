import { majorityOf } from '../../src/common/majority.ts';
import type { Controls } from './controls.ts';
import type { Machine } from './machine.ts';

/* Finds the nodes that can really reach a quorum, whatever they believe. It changes nothing. */

export const isRunning = ({ state, process }: Machine): boolean =>
  state === 'running' && process?.isLeaving === false;

/** Whether datagrams can pass both ways. They may be slow, and some may be lost. */
export const areLinked = ({ network }: Controls, a: Machine, b: Machine): boolean =>
  a === b || (!network.isDead(a.index, b.index) && !network.isDead(b.index, a.index));

/** The voters that can answer now, and how many make a quorum. */
export function servingVoters(world: Controls): {
  readonly serving: readonly Machine[];
  readonly needed: number;
} {
  const { voters } = world.voters();
  const serves = ({ process }: Machine): boolean =>
    !process!.node.election.isStarting(process!.clock.peek(world.nowUs));
  const serving = world.machines.filter(
    (machine) => isRunning(machine) && voters.includes(machine.member) && serves(machine),
  );
  return { serving, needed: majorityOf(voters.length) };
}

/** The running candidates that can reach a quorum. */
export function ableCandidates(world: Controls): readonly Machine[] {
  const { serving, needed } = servingVoters(world);
  return world.machines.filter(
    (machine) =>
      machine.mayLead &&
      isRunning(machine) &&
      serving.filter((voter) => areLinked(world, machine, voter)).length >= needed,
  );
}
