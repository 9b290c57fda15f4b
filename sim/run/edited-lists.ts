import { majorityOf } from '../../src/common/majority.ts';
import {
  applyChange,
  isAsGiven,
  isFinal,
  namedVoters,
} from '../../src/election/reconfiguration/configuration.ts';
import { missingViews } from '../invariants/liveness.ts';
import { Dice } from '../kernel/keyed-random.ts';
import { HALF, Part } from '../plan/features.ts';
import { convergenceUs, timingOf } from '../plan/timings.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { readAgain, saveAll } from './lost-disks.ts';
import { recovers } from './operator-mistakes.ts';
import { until } from './phases.ts';

/**
 * The voters are changed, every machine gets the new list, and all lose their power. All but one
 * voter may come back with empty disks, in any order and at any pace. They must become one cluster
 * (live.L13) with one leader at a time, which finds the last value or is told (member.J5).
 */
export function checkEditedLists(world: World): void {
  const { plan, machines, observer } = world;
  const dice = new Dice(plan.seed, Part.editedLists);
  const isFit = plan.stateDirs === true && plan.replacesVoters !== true;
  if (!isFit || missingViews(world).length > 0 || !changeVoters(world, dice)) return;
  const { voters: names } = world.voters();
  const voters = machines.filter(({ name }) => names.includes(name));
  const { leaseUs } = timingOf(plan).election;
  if (plan.saves === true) saveAll(world);

  world.marks.hit('lists-edited');
  world.tell('other-voters', null, `all nodes are given the voters ${names.join(', ')}`);
  const intact = dice.pick(voters);
  for (const machine of machines) world.crash(machine, true);
  for (const machine of machines) {
    machine.editedVoters = names;
    if (machine === intact || dice.chance(HALF / 2)) continue;
    machine.disk.replace(null);
    observer.damaged(machine.name);
    world.tell('disk-emptied', machine, `the state directory of ${machine.name} is emptied`);
  }
  const isAnew = ({ process }: Machine): boolean => {
    const configuration = process?.node.election.configuration;
    return configuration !== undefined && configuration.cluster !== 0 && isAsGiven(configuration);
  };
  /** A majority of empty disks cannot know of the past until it meets a node that does. */
  const watch = (): boolean => {
    const isBlind = voters.filter(isAnew).length >= majorityOf(voters.length);
    if (isBlind) world.marks.hit('founded-anew');
    observer.setUndetectable(isBlind);
    return isBlind;
  };
  const areBlankFirst = dice.chance(HALF);
  for (let left = machines.length; left > 0; left -= 1) {
    const down = machines.filter(({ process }) => process === null);
    const blank = down.filter(({ disk }) => disk.read() === null);
    const machine = dice.pick(areBlankFirst && blank.length > 0 ? blank : down);
    world.start(machine, false);
    const pauseUs = dice.between(0, dice.pick([0, 1, 6, 6]) * leaseUs);
    until(world, pauseUs, () => (watch(), ['time']));
  }
  until(world, convergenceUs(plan).viewUs, () => (watch() ? ['blind'] : []));
  if (recovers(world)) readAgain(world);
}

/** Adds, removes or replaces a voter. @returns Whether all know the list, and it is a new one. */
function changeVoters(world: World, dice: Dice): boolean {
  const { plan, machines } = world;
  const { voters } = world.voters();
  const durable = machines.filter((machine) => machine.hasStateDir(plan));
  const [spare] = durable.filter(({ name }) => !voters.includes(name));
  const present = durable.filter(({ name }) => voters.includes(name));
  if (present.length < voters.length || durable.length < 2) return false;
  const add = spare === undefined ? [] : [spare.name];
  const remove = spare === undefined || dice.chance(1.5 * HALF) ? [dice.pick(voters)] : [];
  const wanted = applyChange(voters, { add, remove });
  const operator = dice.pick(present);
  world.enter(operator, () => operator.process!.node.changeVoters({ add, remove }));
  const isBehind = ({ process }: Machine): boolean => {
    const { configuration } = process!.node.election;
    return !isFinal(configuration) || configuration.voters.join() !== wanted.join();
  };
  const { viewUs, leaderUs } = convergenceUs(plan);
  const behind = until(world, viewUs + leaderUs, () =>
    machines.filter(isBehind).map(({ name }) => name),
  );
  world.run(world.nowUs + timingOf(plan).election.leaseUs); // for the disks
  return behind.length === 0 && world.voters().cluster !== namedVoters(wanted).cluster;
}
