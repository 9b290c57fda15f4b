import type { MemberState } from '../../src/common/member.ts';
import { majorityOf } from '../../src/common/majority.ts';
import type { Observer } from '../invariants/observer.ts';
import { ENOUGH, missingLeaders, missingViews } from '../invariants/liveness.ts';
import { type InvariantId, seconds } from '../invariants/invariants.ts';
import { Domain, keyed } from '../kernel/keyed-random.ts';
import { convergenceUs, timingOf } from '../plan/timings.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { findingBoundUs, misplacedAmong, roundsUs } from './wrong-addresses.ts';

/**
 * The last phases of a run, after the cluster has recovered: quiet, a short pause, and a majority
 * that must go on without the rest.
 */

const PIECE_US = 10_000;

/**
 * Lets a complete cluster run without faults for a while. No member may be suspected, no leader may
 * change, and no node may send more than its timers explain (live.L5, resource.R4).
 */
export function checkSteady(world: World, observer: Observer): void {
  const { plan } = world;
  const { membership: m, election: e } = timingOf(plan);
  const nodes = plan.nodes.length;
  const lengthUs = 4 * m.probePeriodUs + 4 * e.renewUs;
  // First, earlier probes must end, and suspicions and other news must spread. If a node advertises
  // an address that does not work, each of the others needs a probe of its own to find that out.
  const isWrong = plan.nodes.some(({ hasWrongAddress }) => hasWrongAddress === true);
  const settleUs = 16 * m.probePeriodUs;
  world.run(world.nowUs + settleUs + (isWrong ? roundsUs(plan) : 0));
  // A change of the voters has traffic of its own.
  const { leaderUs } = convergenceUs(plan);
  until(world, leaderUs, () =>
    world.machines.filter(isChangingVoters).map(({ name }) => `${name} is changing the voters`),
  );
  const misplaced = (): string[] => misplacedAmong(world.machines);
  const isAnyMisplaced = (isWrong || world.marks.of('moved') > 0) && misplaced().length > 0;
  let { before, after, isHarmed } = watch(world, lengthUs);
  if (isAnyMisplaced && !isHarmed && after.suspected > before.suspected) {
    observer.violations.excuse('live.L5', 'a node had yet to find a member with a wrong address');
    until(world, findingBoundUs(plan), misplaced);
    world.run(world.nowUs + settleUs);
    ({ before, after, isHarmed } = watch(world, lengthUs));
  }
  observer.violations.check(
    'live.L5',
    !isHarmed && after.suspected === before.suspected,
    world.nowUs,
    () =>
      `nothing went wrong for ${Math.round(lengthUs / 1000)} ms, but there were ${after.suspected - before.suspected} suspicions, ${after.failed - before.failed} failures and ${after.elected - before.elected} new leaders`,
  );
  // Per node: a probe and its ack in each period, and for each voter a packet and its answer in
  // each R. This counts the packets once for each election, although one packet serves them all.
  // The rest allows for syncs and bad luck.
  const { voters } = world.voters(); // there may be more than at the start
  const perNode =
    2 * (lengthUs / m.probePeriodUs + 1) +
    plan.elections.length * 2 * voters.length * (lengthUs / e.renewUs + 1);
  const answered = after.replayed - before.replayed;
  const allowed = Math.ceil(1.5 * nodes * perNode) + 4 * nodes + answered;
  observer.violations.check(
    'resource.R4',
    after.sent - before.sent <= allowed,
    world.nowUs,
    () =>
      `nothing went wrong for ${Math.round(lengthUs / 1000)} ms, but nodes sent ${after.sent - before.sent} datagrams; their timers explain ${allowed}`,
  );
}

/** Lets time pass. Harm is a failure or a new leader. */
function watch(world: World, lengthUs: number): { before: Tally; after: Tally; isHarmed: boolean } {
  const before = tallyOf(world);
  world.run(world.nowUs + lengthUs);
  const after = tallyOf(world);
  return {
    before,
    after,
    isHarmed: after.failed > before.failed || after.elected > before.elected,
  };
}

export const isChangingVoters = ({ process }: Machine): boolean =>
  (process?.node.election.change.requested ?? null) !== null;

/**
 * Stops one process for a little less than the pause tolerance. Others may suspect it, but none may
 * declare it failed, and the suspicion must end soon (live.L6).
 */
export function checkShortPause(world: World, observer: Observer): void {
  const { plan } = world;
  const { membership: m } = timingOf(plan);
  const machine = world.machines[keyed(plan.seed, Domain.ending, 1) % world.machines.length]!;
  const before = tallyOf(world);
  world.pause(machine);
  world.run(world.nowUs + Math.floor(0.8 * m.pauseToleranceUs));
  world.resume(machine, 'datagrams');
  // A suspicion may still be spreading. The suspect refutes it on receipt, and the refutation has
  // to spread, too.
  const boundUs =
    2 * m.probePeriodUs + m.suspicionCeiling * m.pauseToleranceUs + 8 * m.gossipTickUs;
  const missing = until(world, boundUs, () => missingViews(world));
  const failed = tallyOf(world).failed - before.failed;
  observer.violations.check(
    'live.L6',
    failed === 0 && missing.length === 0,
    world.nowUs,
    () =>
      `${machine.name} stood still for ${seconds(0.8 * m.pauseToleranceUs)}, and ${failed} nodes declared it failed; ${seconds(boundUs)} later: ${missing.join('; ') || 'the cluster is complete'}`,
  );
}

type Fate = 'crashed' | 'cut' | 'deaf' | 'mute';
const FATES: readonly Fate[] = ['crashed', 'cut', 'deaf', 'mute'];

/**
 * In half of the runs, a core continues alone: a majority of the voters and some other nodes. Every
 * node outside the core crashes, is cut off, or loses one direction of its traffic, for good. The
 * core must detect that (live.L1), have a leader (live.L3) and keep it (live.L7, live.L9). No node
 * outside it may lead (live.L4).
 *
 * These faults never end, so this phase finds other bugs than the recovery before it (TigerBeetle's
 * simulator has such a core, too).
 */
export function checkCore(world: World, observer: Observer): void {
  const { plan, machines } = world;
  if (keyed(plan.seed, Domain.ending, 2) % 2 === 0) return;
  const { membership: m, election: e } = timingOf(plan);
  const core = coreOf(world);
  const outside = machines.filter((machine) => !core.includes(machine));
  if (outside.length === 0) return;
  world.marks.hit('core-alone');
  // A datagram that the chaos has lost is new to its receiver. It may prove a later start of a voter,
  // which then rightly waits again (restart.R6), and the core has no vote to spare for that.
  world.messagePath.forgetRecorded?.();
  for (const machine of outside) leaveOut(world, machine);

  const check = (id: InvariantId, missing: readonly string[], boundUs: number): void =>
    observer.violations.check(
      id,
      missing.length === 0,
      world.nowUs,
      () =>
        `after ${seconds(boundUs)} in which only ${core.map(({ name }) => name).join(', ')} went on: ${missing.join('; ')}`,
    );
  const bounds = convergenceUs(plan);
  const leaders = until(world, bounds.leaderUs, () => missingLeaders(world, core));
  check('live.L3', leaders, bounds.leaderUs);
  const fates = until(world, bounds.viewUs, () => {
    const unaware = undetected(core, outside);
    return unaware.length > 0 ? unaware : missingViews(world, core);
  });
  check('live.L1', fates, bounds.viewUs);
  const pretenders = outside.flatMap(({ name, process }) =>
    plan.elections
      .filter((election) => (process?.node.election.termOf(election) ?? 0) > 0)
      .map((election) => `${name} leads '${election}'`),
  );
  check('live.L4', pretenders, e.leaseUs);

  // A leader whose lease came from voters outside the core loses it soon after they have gone, and
  // is replaced. That does not count as a disturbance. It takes longer if a voter of the core has
  // just started, because that one can support no leader yet.
  until(world, bounds.leaderUs, () => startingVoters(world, core));
  check(
    'live.L3',
    until(world, bounds.leaderUs, () => missingLeaders(world, core)),
    bounds.leaderUs,
  );
  const before = tallyOf(world);
  const ledBefore = leadersOf(world, core);
  const lengthUs = 8 * m.probePeriodUs + 8 * e.renewUs;
  world.run(world.nowUs + lengthUs);
  // A node that receives nothing goes on suspecting others for a while. That is no disturbance if
  // the suspects refute it within a probe period. A member declared failed is one.
  const deaths = [
    ...held(core, core, (state) => state === 'failed' || state === 'left'),
    ...until(world, m.probePeriodUs, () => missingViews(world, core)),
    ...missingLeaders(world, core),
  ];
  const moved = leadersOf(world, core) !== ledBefore;
  check(
    'live.L9',
    [
      ...deaths,
      ...(moved ? [`the leader changed from ${ledBefore} to ${leadersOf(world, core)}`] : []),
    ],
    lengthUs,
  );
  const elected = tallyOf(world).elected - before.elected;
  check('live.L7', elected === 0 ? [] : [`${elected} more leaders were elected`], lengthUs);
}

/**
 * In some runs a majority of the voters is lost for good, with their disks. An operator then forces
 * a configuration of the remaining voters on each of them, one after the other (config.F1). They
 * must have a leader again (live.L3), after every earlier lease has ended and with a higher term
 * (safety.S1, safety.S3).
 *
 * This is the last phase, and its faults never end: if the lost voters came back after a forced
 * configuration, there would be two clusters by design. One former voter is left, which remembers
 * the terms.
 */
export function checkDisaster(world: World, observer: Observer): void {
  const { plan, machines } = world;
  // A node without a state directory cannot vote under a changed configuration (config.P8), so it
  // would refuse a forced one.
  if (plan.disaster !== true || plan.nodes.some((node) => node.hasNoStateDir === true)) return;
  const { election: e } = timingOf(plan);
  const rank = (machine: Machine, what: number): number =>
    keyed(plan.seed, Domain.ending, what, machine.index);
  const names = world.voters().voters;
  const voters = machines
    .filter(({ name }) => names.includes(name))
    .sort((a, b) => rank(a, 5) - rank(b, 5));
  const gone = voters.slice(0, names.length - majorityOf(names.length) + 1);
  const left = machines.filter((machine) => !gone.includes(machine));
  const voting = left.filter((machine) => voters.includes(machine) || rank(machine, 6) % 2 === 0);
  const mayLead = voting.some(({ index }) => plan.nodes[index]!.witness !== true);
  if (gone.length === voters.length || !mayLead) return;
  world.marks.hit('disaster');
  for (const machine of gone) {
    world.crash(machine);
    machine.isGone = true;
    world.tell('gone', machine, `${machine.name} is gone for good`);
  }
  const forced = voting.map(({ name }) => name);
  for (const machine of left) {
    world.run(world.nowUs + (rank(machine, 7) % e.leaseUs));
    world.tell(
      'forced',
      machine,
      `${machine.name} is told that ${forced.join(', ')} vote from now on`,
    );
    world.enter(machine, () => machine.process?.node.forceVoters(forced));
  }
  const { leaderUs } = convergenceUs(plan);
  const missing = until(world, leaderUs, () => missingLeaders(world, left));
  observer.violations.check(
    'live.L3',
    missing.length === 0,
    world.nowUs,
    () =>
      `${seconds(leaderUs)} after ${forced.join(', ')} were forced to go on without ${gone.map(({ name }) => name).join(', ')}: ${missing.join('; ')}`,
  );
}

/**
 * Chooses the core: a minimal majority of the voters, and each other node with a probability of one
 * half. The first election's leader has no better chance than other nodes. If the core has only
 * witnesses, a node that may lead is added.
 */
function coreOf(world: World): readonly Machine[] {
  const { plan, machines } = world;
  const rank = (machine: Machine): number => keyed(plan.seed, Domain.ending, 3, machine.index);
  const names = world.voters().voters;
  const voters = machines
    .filter(({ name }) => names.includes(name))
    .sort((a, b) => rank(a) - rank(b));
  const others = machines.filter(
    (machine) => !names.includes(machine.name) && rank(machine) % 2 === 0,
  );
  const core = voters.slice(0, majorityOf(names.length));
  const within = [...core, ...others];
  const mayLead = ({ index }: Machine): boolean => plan.nodes[index]!.witness !== true;
  const [leader] = machines.filter(mayLead).sort((a, b) => rank(a) - rank(b));
  return within.some(mayLead) || leader === undefined ? within : [...within, leader];
}

function leaveOut(world: World, machine: Machine): void {
  const fate = FATES[keyed(world.plan.seed, Domain.ending, 4, machine.index) % FATES.length]!;
  world.marks.hit(`core-without-${fate}`);
  // Also cuts links between two nodes outside the core. Otherwise a deaf node and a mute one could
  // together act as one healthy node.
  const { index } = machine;
  const others = world.machines.filter((other) => other !== machine && fate !== 'crashed');
  const links = [
    ...(fate === 'deaf' ? [] : others.map((other) => [index, other.index] as const)),
    ...(fate === 'mute' ? [] : others.map((other) => [other.index, index] as const)),
  ];
  world.tell('left-out', machine, `${machine.name} is left out for good: ${fate}`, { links });
  if (fate === 'crashed') world.crash(machine);
  for (const [from, to] of links) world.network.cut(from, to, 'stop', 1);
}

/** The first few failures that a member of the core has not detected yet. */
const undetected = (core: readonly Machine[], outside: readonly Machine[]): string[] =>
  held(core, outside, (state) => state !== 'failed' && state !== 'left');

/** The first few members of the core that hold an outside node in one of these states. */
function held(
  core: readonly Machine[],
  others: readonly Machine[],
  isSuch: (state: MemberState) => boolean,
): string[] {
  const holding: string[] = [];
  for (const { name, process } of core) {
    if (holding.length >= ENOUGH) break;
    for (const machine of others) {
      const state = process?.node.membership.members.get(machine.name)?.state;
      if (state !== undefined && isSuch(state))
        holding.push(`${name} knows ${machine.name} as ${state}`);
    }
  }
  return holding;
}

function leadersOf(world: World, among: readonly Machine[]): string {
  return world.plan.elections
    .map(
      (election) =>
        among.find(({ process }) => (process?.node.election.termOf(election) ?? 0) > 0)?.name ??
        'nobody',
    )
    .join(', ');
}

/**
 * Lets time pass until `findMissing` finds nothing missing, or until the bound.
 *
 * @returns What is still missing.
 */
export function until(world: World, boundUs: number, findMissing: () => string[]): string[] {
  const endUs = world.nowUs + boundUs;
  let missing = findMissing();
  while (missing.length > 0 && world.nowUs < endUs) {
    world.run(Math.min(endUs, world.nowUs + PIECE_US));
    missing = findMissing();
  }
  return missing;
}

function startingVoters(world: World, core: readonly Machine[]): string[] {
  const isStarting = ({ process }: Machine): boolean =>
    process!.node.election.isStarting(process!.clock.read(world.nowUs));
  return core.filter(isStarting).map(({ name }) => name);
}

interface Tally {
  readonly sent: number;
  readonly replayed: number;
  readonly suspected: number;
  readonly failed: number;
  readonly elected: number;
}

function tallyOf(world: World): Tally {
  const { marks, network } = world;
  return {
    sent: network.counters.sent,
    replayed: world.messagePath.replayed?.() ?? 0,
    suspected: marks.of('held-suspect'),
    failed: marks.of('held-failed'),
    elected: marks.of('elected'),
  };
}
