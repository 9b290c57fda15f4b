import { majorityOf } from '../../src/common/majority.ts';
import { seconds } from '../invariants/invariants.ts';
import { missingLeaders, missingViews } from '../invariants/liveness.ts';
import { Domain, keyed } from '../kernel/keyed-random.ts';
import { convergenceUs, timingOf } from '../plan/timings.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { idleVoters, readAgain, saveAll } from './lost-disks.ts';
import { until } from './phases.ts';

const DAY_MS = 86_400_000;

/** A random number below `end`, for one question about one machine. */
const draw = ({ plan }: World, what: number, end: number, machine?: Machine): number =>
  keyed(plan.seed, Domain.ending, 50 + what, machine?.index ?? 0) % end;

const shuffled = (world: World, what: number, machines: readonly Machine[]): Machine[] =>
  [...machines].sort((a, b) => draw(world, what, 1_000, a) - draw(world, what, 1_000, b));

/** The voters, if they are still the first ones. Only those can vote without a state directory. */
function firstVoters(world: World): readonly Machine[] {
  const { voters, epoch, term } = world.voters();
  const isFirst = epoch + term === 0 && world.plan.replacesVoters !== true;
  return isFirst ? world.machines.filter(({ name }) => voters.includes(name)) : [];
}

/**
 * A voter runs once without its state directory, and confirms saves that a minority misses. Then it
 * is back on its directory, and only that minority runs beside it. Leaders must find the last value
 * or be told (safety.S12, restart.R11).
 */
export function checkLeftOutDirectory(world: World): void {
  const { plan } = world;
  const voters = shuffled(world, 0, firstVoters(world));
  const isFit = plan.saves === true && voters.length >= 3 && draw(world, 1, 2) === 0;
  if (!isFit || !voters.every((voter) => voter.hasStateDir(plan))) return;
  const { leaseUs } = timingOf(plan).election;
  const voter = voters[0]!;
  const absent = voters.slice(1, 1 + voters.length - majorityOf(voters.length));
  const informed = voters.slice(1 + absent.length);

  world.marks.hit('state-dir-left-out');
  world.tell('state-dir-left-out', voter, `${voter.name} is started without its state directory`);
  world.observer.damaged(voter.name);
  voter.isStateDirLeftOut = true;
  restart(world, voter);
  if (!recovers(world)) return;
  for (const other of absent) world.crash(other, draw(world, 2, 2, other) === 0);
  saveAll(world);
  for (const other of [voter, ...informed]) world.crash(other);
  voter.isStateDirLeftOut = false;
  for (const other of shuffled(world, 3, [voter, ...absent])) {
    world.start(other, false);
    world.run(world.nowUs + draw(world, 4, 2 * leaseUs, other));
  }
  world.run(world.nowUs + 4 * leaseUs);
  for (const other of informed) world.start(other, false);
  if (recovers(world)) readAgain(world);
}

/**
 * The nodes have no state directories and a long lease. A deployment restarts them one by one with
 * the plan's own, and nobody sets `maxLeaseMs`. No two may lead (safety.S1, restart.R10).
 */
export function checkShorterLease(world: World): void {
  const { plan, machines } = world;
  if (plan.stateDirs === true || (plan.earlierGrantUs ?? plan.mixedLeasesUs) !== undefined) return;
  if (firstVoters(world).length === 0 || draw(world, 5, 4) > 0) return;
  const { leaseUs } = timingOf(plan).election;
  const longUs = (3 + draw(world, 6, 4)) * leaseUs;

  world.marks.hit('shorter-lease-rolled');
  world.tell('lease', null, `all nodes are restarted with a lease of ${seconds(longUs)}`);
  for (const machine of machines) world.crash(machine);
  for (const machine of machines) {
    machine.leaseUs = longUs;
    world.start(machine, false);
  }
  if (!recovers(world, 2 * longUs)) return;
  // The leader goes last. If it went earlier, its lease would end with it.
  const leader = world.leaderOf(plan.elections[0]!)!;
  const others = shuffled(world, 7, machines).filter((machine) => machine !== leader);
  for (const machine of [...others, leader]) {
    world.tell('lease', machine, `${machine.name} gets a lease of ${seconds(leaseUs)}`);
    machine.leaseUs = null;
    restart(world, machine);
    world.run(world.nowUs + leaseUs + draw(world, 8, longUs, machine));
  }
  recovers(world, longUs);
}

/**
 * The voters have no state directories, and take their terms from a clock that is a day ahead. Its
 * voter misses the last saves. The others restart, and meet it late. Leaders must find the last
 * value or be told (safety.S12, record.D14).
 */
export function checkFastClock(world: World): void {
  const { plan } = world;
  const voters = shuffled(world, 9, firstVoters(world));
  // Only in such plans do the checks allow for terms that fall (A12).
  const hasWallSteps = plan.steps.some((step) => step.do === 'wall');
  if (plan.stateDirs === true || plan.saves !== true || !hasWallSteps || voters.length < 3) return;
  const { leaseUs } = timingOf(plan).election;
  const majority = voters.slice(0, majorityOf(voters.length));
  const stale = voters.slice(majority.length);

  world.marks.hit('terms-from-fast-clock');
  for (const voter of voters) world.crash(voter);
  stale[0]!.clock.stepWall(DAY_MS);
  world.tell('wall', stale[0]!, `the wall clock of ${stale[0]!.name} steps by a day`);
  for (const voter of voters) world.start(voter, false);
  if (!recovers(world)) return;
  readAgain(world);
  saveAll(world);
  for (const voter of stale) world.pause(voter);
  saveAll(world);
  for (const voter of majority) world.crash(voter);
  for (const voter of majority) {
    world.start(voter, false);
    world.run(world.nowUs + draw(world, 11, 8 * leaseUs, voter));
  }
  for (const voter of stale) {
    world.resume(voter, 'timers');
    world.run(world.nowUs + draw(world, 12, 2 * leaseUs, voter));
  }
  if (recovers(world)) readAgain(world);
}

function restart(world: World, machine: Machine): void {
  world.crash(machine);
  world.start(machine, false);
}

/** Waits until all voters serve and all elections have a leader (live.L13). */
export function recovers(world: World, moreUs = 0): boolean {
  const { viewUs, leaderUs } = convergenceUs(world.plan);
  const boundUs = viewUs + leaderUs + moreUs;
  const missing = until(world, boundUs, () => [
    ...missingViews(world),
    ...idleVoters(world),
    ...missingLeaders(world),
  ]);
  world.observer.violations.check(
    'live.L13',
    missing.length === 0,
    world.nowUs,
    () => `${seconds(boundUs)} after the last restart with other settings: ${missing.join('; ')}`,
  );
  return missing.length === 0;
}
