import { seconds } from '../invariants/invariants.ts';
import { missingLeaders } from '../invariants/liveness.ts';
import { convergenceUs, longestLeaseUs, timingOf } from '../plan/timings.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { until } from './phases.ts';

/** Time limit for replacing a replica, in leases: it starts, gets ready, and another stops. */
const REPLACED_LEASES = 10;

/** What the guarantees promise, and the default of `seedsCacheMs` for which they do. */
const BACK_WITHIN_US = 90_000_000;
const USUAL_CACHE_US = 35_000_000;

const runningIn = ({ machines }: World): Machine[] =>
  machines.filter(({ hasReplica }) => hasReplica);

/**
 * Acts as an operator who reads the advice of replicas that wait for silent voters, and follows it
 * to the letter. All faults are over, so those voters have ended.
 */
export function followAdvice(world: World): void {
  const running = runningIn(world);
  const { viewUs } = convergenceUs(world.plan);
  if (world.nowUs < world.plan.calmUs + viewUs / 2 || world.marks.of('voters-forced') > 0) return;
  const waits = running.map(({ process }) => process!.node.replicasWait ?? null);
  if (!waits.every((wait) => wait?.waitsFor.startsWith('the silent voters') === true)) return;
  const [, names] = /node\.forceVoters\((.*?)\)/.exec(waits[0]?.advice ?? '') ?? [];
  if (names === undefined) return;
  const [machine] = running as [Machine];
  world.marks.hit('voters-forced');
  world.tell('voters', machine, `an operator forces the voters ${names} on ${machine.name}`);
  world.enter(machine, () =>
    machine.process!.node.forceVoters((JSON.parse(names) as string[]).sort()),
  );
}

/**
 * From now on, replicas with `seedsListAll` must have a leader within 90 s of the last start or end
 * of a process (live.L15). That is for the default times, and scales with the plan's slowest.
 */
export function watchComeback(world: World): void {
  const { plan, machines } = world;
  if (plan.replicas?.seedsListAll !== true) return;
  const [own, usual] = [timingOf(plan), timingOf({ timing: 'lan' })];
  const scale = Math.max(
    longestLeaseUs(plan) / usual.election.leaseUs,
    own.membership.probePeriodUs / usual.membership.probePeriodUs,
    own.membership.pauseToleranceUs / usual.membership.pauseToleranceUs,
    (plan.replicas.cacheUs ?? 0) / USUAL_CACHE_US,
  );
  const withinUs = scale * BACK_WITHIN_US;
  const ledUs = new Map(plan.elections.map((name) => [name, world.nowUs]));
  const check = (): void => {
    for (const name of plan.elections) if (world.leaderOf(name)) ledUs.set(name, world.nowUs);
    const stirredUs = machines.map(({ process, downSinceUs }) => process?.startedUs ?? downSinceUs);
    const sinceUs = Math.max(Math.min(...ledUs.values()), ...stirredUs);
    world.observer.violations.check(
      'live.L15',
      world.nowUs <= sinceUs + withinUs,
      world.nowUs,
      () => {
        const waits = runningIn(world).map(
          ({ name, process }) =>
            `${name} waits for ${process!.node.replicasWait?.waitsFor ?? 'nothing'}`,
        );
        return `no leader after a calm of ${seconds(withinUs)}: ${waits.join('; ')}`;
      },
    );
    world.after(own.election.renewUs, check);
  };
  check();
}

/** Without faults, a rolling deploy stops each replica in time, and begins no cluster (live.L14). */
export function checkDeploy(world: World, beforeDeploy: () => void): void {
  const { plan, marks, machines } = world;
  const orchestrator = world.orchestrator!;
  const leaseUs = longestLeaseUs(plan);
  const withinUs =
    (machines.length + 1) * REPLACED_LEASES * leaseUs + 2 * (plan.replicas!.cacheUs ?? 0);
  const unsettled = (): string[] => [
    ...(orchestrator.isBusy ? ['the deploy goes on'] : []),
    ...runningIn(world).flatMap(({ name, process }) =>
      process!.node.isReady === true ? [] : [`${name} is not ready`],
    ),
    ...missingLeaders(world, runningIn(world)),
  ];
  world.run(world.nowUs + REPLACED_LEASES * leaseUs); // the votes of crashed replicas move
  let problems = until(world, withinUs, unsettled);
  const [{ epoch }, killed] = [world.voters(), marks.of('stop-killed')];
  if (problems.length === 0) {
    beforeDeploy();
    orchestrator.deploy(1);
    problems = until(world, withinUs, unsettled);
  }
  if (marks.of('stop-killed') > killed) problems.push('a replica did not stop in time');
  // A single host cannot run a successor beside its predecessor.
  if (world.voters().epoch !== epoch && machines.length > 1) problems.push('a new cluster began');
  world.observer.violations.check(
    'live.L14',
    problems.length === 0,
    world.nowUs,
    () => `in a rolling deploy without faults, within ${seconds(withinUs)}: ${problems.join('; ')}`,
  );
}
