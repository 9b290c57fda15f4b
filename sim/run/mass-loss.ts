import { seconds } from '../invariants/invariants.ts';
import { ENOUGH, missingViews } from '../invariants/liveness.ts';
import { Dice } from '../kernel/keyed-random.ts';
import { HALF, Part } from '../plan/features.ts';
import { convergenceUs, detectionBoundUs, timingOf } from '../plan/timings.ts';
import { between } from '../world/cuts.ts';
import type { Machine } from '../world/machine.ts';
import { Reach } from '../world/reach.ts';
import type { World } from '../world/world.ts';
import { until } from './phases.ts';

/** In a smaller cluster, no node can lose two members. */
const NODES_MIN = 3;

/**
 * The network splits cleanly, or many nodes crash at once. Every member list must be right within
 * the bound (live.L17). The chaos cannot show that, because its cuts are shorter than the bound
 * and come with loss and pauses. This fault never ends, so no phase can follow.
 */
export function checkMassLoss(world: World): void {
  const { plan, machines, network, observer } = world;
  if (plan.massLoss !== true || machines.length < NODES_MIN) return;
  if (until(world, convergenceUs(plan).viewUs, () => missingViews(world)).length > 0) return;
  const dice = new Dice(plan.seed, Part.massLoss);
  const lost = dice.some(machines, dice.between(2, machines.length - 1));
  const fault = dice.chance(HALF) ? split(world, lost, dice) : crash(world, lost, dice);
  const reach = new Reach(machines, network);
  const usualUs = detectionBoundUs(plan) + slowdownUs(world);
  const boundUs = Math.max(usualUs, detectionBoundUs(plan) + loneSlowdownUs(world, reach));
  const faultUs = world.nowUs;
  const mistakes = until(world, boundUs, () => machines.flatMap((one) => mistakesOf(one, reach)));
  if (mistakes.length === 0 && world.nowUs > faultUs + usualUs)
    observer.violations.excuse('live.L17', 'nobody could make up for a node in bad local health');
  observer.violations.check(
    'live.L17',
    mistakes.length === 0,
    world.nowUs,
    () => `${seconds(boundUs)} after ${fault}: ${mistakes.slice(0, ENOUGH).join('; ')}`,
  );
}

/**
 * Bad local health delays a node's next probe by its score in periods. Others make up for one such
 * node. With several, a lost member may be watched only by slow ones.
 */
export function slowdownUs({ plan, machines }: World): number {
  const scores = machines.map(({ process }) => process?.node.membership.health ?? 0);
  return scores.sort((a, b) => b - a)[1]! * timingOf(plan).membership.probePeriodUs;
}

/**
 * Nobody makes up for a node that has just lost all others. Nor does anybody among three nodes,
 * where only one can confirm a suspicion, which otherwise lasts its longest time.
 */
function loneSlowdownUs({ plan, machines }: World, reach: Reach): number {
  const { length } = machines;
  const scores = machines
    .filter((one) => length === 3 || reach.undetectedBy(one).length === length - 1)
    .map(({ process }) => process?.node.membership.health ?? 0);
  return Math.max(0, ...scores) * timingOf(plan).membership.probePeriodUs;
}

const mistakesOf = (observer: Machine, reach: Reach): string[] => [
  ...reach.undetectedBy(observer).map((member) => `${observer.name} lists ${member} as running`),
  ...reach.falselyFailedBy(observer).map((member) => `${observer.name} lists ${member} as failed`),
];

const namesOf = (machines: readonly Machine[]): string =>
  machines.map(({ name }) => name).join(' ');

/** Cuts these machines off, as one side or as two. @returns The fault in words. */
function split(world: World, lost: readonly Machine[], dice: Dice): string {
  const rest = world.machines.filter((machine) => !lost.includes(machine));
  const middle = dice.between(1, lost.length - 1);
  const sides = dice.chance(HALF / 2)
    ? [rest, lost.slice(0, middle), lost.slice(middle)]
    : [rest, lost];
  const indices = sides.map((side) => side.map(({ index }) => index));
  const links = between(indices, false);
  const description = sides.map(namesOf).join(' | ');
  for (const [from, to] of links) world.network.cut(from, to, 'stop', 1);
  world.marks.hit('timed-partition');
  world.tell('cut', null, `cut: ${description}`, { links, cutKind: 'stop' });
  return `the partition ${description}`;
}

/** Most lose their power, because a host that refuses probes is found at once (member.D5). */
function crash(world: World, lost: readonly Machine[], dice: Dice): string {
  world.marks.hit('timed-mass-crash');
  for (const machine of lost) world.crash(machine, dice.chance(1.5 * HALF));
  return `the crash of ${namesOf(lost)}`;
}
