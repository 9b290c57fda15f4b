import { describe, expect, it } from 'vitest';
import { oftenExcusedChecks, internalError, sweepReport } from '../../sim/harness/summary.ts';
import { planOf, runPlan } from '../../sim/index.ts';
import { BlockCheck } from '../../sim/invariants/blocks.ts';
import { Violations } from '../../sim/invariants/invariants.ts';
import { missingViews } from '../../sim/invariants/liveness.ts';
import { Observer } from '../../sim/invariants/observer.ts';
import { RecordCheck } from '../../sim/invariants/records.ts';
import { Trace } from '../../sim/kernel/trace.ts';
import { checkDropout } from '../../sim/run/dropout.ts';
import { checkNotices } from '../../sim/run/notices.ts';
import { checkSteady, until } from '../../sim/run/phases.ts';
import { byReference } from '../../sim/run/transports.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { clusterNode } from '../../sim/world/cluster-node.ts';
import type { Machine, Process } from '../../sim/world/machine.ts';
import { World } from '../../sim/world/world.ts';

const outcomeOf = ({ list, excused }: Violations) => ({
  broken: list.map(({ id }) => id),
  excused: [...excused].map((check) => check.split(':')[0]),
});

/** A cluster without faults, at the moment when all know each other. */
function calmWorld(nodes: number, seed: number, wrongAddresses = 0): World {
  const calm = planOfScenario({ preset: 'lan', nodes, voters: 3, duration: '1s' }, seed).plan;
  const plan = {
    ...calm,
    outage: true,
    nodes: calm.nodes.map((one, i) => ({ ...one, hasWrongAddress: i >= nodes - wrongAddresses })),
  };
  const [trace, observer] = [new Trace(), new Observer(plan)];
  const world = new World({ plan, node: clusterNode, messagePath: byReference, trace, observer });
  world.run(plan.calmUs);
  expect(until(world, 60_000_000, () => missingViews(world))).toEqual([]);
  return world;
}

it('a sweep counts the runs that each check has excused, and names one that is common', () => {
  const rows = Array.from({ length: 100 }, (_, seed) => ({
    ...internalError(seed, ''),
    excusedChecks: [...(seed < 5 ? ['rare'] : []), ...(seed < 6 ? ['common'] : [])],
  }));
  const report = sweepReport(rows);
  expect(report.excusedChecks).toEqual({ common: 6, rare: 5 });
  expect(oftenExcusedChecks(report)).toEqual(['common']);
});

it('a node that leads during a hang is excused only while its process is stopped', () => {
  const outcomeIf = (state: Machine['state']) => {
    const violations = new Violations();
    const election = { isHeld: () => true, leaseEndUs: () => 1, candidacyOf: () => undefined };
    const process = {
      node: { election, readLease: () => null },
      clock: { peek: () => ({ leaderUs: 0 }) },
      blockedSinceUs: 0,
    } as unknown as Process;
    const machine = { name: 'n1', state, eachUs: 0, overloadedUntilUs: -1 } as Machine;
    const { plan } = planOfScenario({ nodes: 3, duration: '1s' });
    new BlockCheck(plan, 100_000, 25_000, violations).check(machine, process, 1_000_000);
    return outcomeOf(violations);
  };
  expect(outcomeIf('paused')).toEqual({ broken: [], excused: ['thread.T4'] });
  expect(outcomeIf('running')).toEqual({ broken: ['thread.T4'], excused: [] });
});

it('a read counts as excused only if it is stale while nobody can know of the loss', () => {
  const outcomeIf = (found: number | null) => {
    const violations = new Violations();
    const losses = { count: 1, isUndetectable: true };
    const check = new RecordCheck('job', violations, losses);
    check.saved(check.begin(false));
    check.found('a', check.beginRead(found), false, 0);
    return outcomeOf(violations);
  };
  expect(outcomeIf(1)).toEqual({ broken: [], excused: [] });
  expect(outcomeIf(null)).toEqual({ broken: [], excused: ['safety.S12'] });
});

describe('a notice on a calm network', { tags: 'slow' }, () => {
  const outcomeAfter = (prepare: (world: World) => void) => {
    const world = calmWorld(20, 5, 6);
    prepare(world);
    checkNotices(world);
    return outcomeOf(world.observer.violations);
  };

  it('may miss a member with a wrong address that its sender has yet to find', () => {
    expect(outcomeAfter(() => {})).toEqual({ broken: [], excused: ['notice.N4'] });
  });

  it('may not miss that member for good', () => {
    const { broken } = outcomeAfter(({ machines }) => {
      for (const { plan, process } of machines)
        if (plan.hasWrongAddress === true)
          process!.node.notices!.noticeReceiver.deliverTo = () => {};
    });
    expect(broken).toContain('notice.N4');
  });
});

describe('hosts that got another address, and have not noticed', { tags: 'slow' }, () => {
  const outcomeAfter = (prepare: (world: World) => void) => {
    const world = calmWorld(20, 1);
    for (const machine of world.machines.slice(14)) world.move(machine);
    world.marks.hit('moved');
    prepare(world);
    checkSteady(world, world.observer);
    return outcomeOf(world.observer.violations);
  };

  it('may be suspected until each node has found them', () => {
    expect(outcomeAfter(() => {})).toEqual({ broken: [], excused: ['live.L5'] });
  });

  it('excuse no suspicion after that', () => {
    const outcome = outcomeAfter((world) => {
      const suspect = () => {
        world.marks.hit('held-suspect');
        world.after(1_000_000, suspect);
      };
      suspect();
    });
    expect(outcome).toEqual({ broken: ['live.L5'], excused: ['live.L5'] });
  });
});

describe('a change of tags in a dropout', { tags: 'slow' }, () => {
  it('gets no node declared failed', () => {
    const outcomes = [1, 2, 3, 4, 5, 6].map((seed) => {
      const world = calmWorld(5, seed);
      checkDropout(world);
      return outcomeOf(world.observer.violations);
    });
    expect(outcomes).toEqual(Array(6).fill({ broken: [], excused: [] }));
  });

  it('is reported if the others hear the node, but not its refutation', () => {
    const outcomes = [1, 2, 3].map((seed) => {
      const world = calmWorld(5, seed);
      for (const { process } of world.machines) {
        const { membership } = process!.node;
        const receive = membership.receive.bind(membership);
        membership.receive = (from, message, nowUs) => {
          if ('members' in message) return;
          if (!('updates' in message)) return receive(from, message, nowUs);
          const updates = message.updates.filter(({ state }) => state !== 'alive');
          receive(from, { ...message, updates }, nowUs);
        };
      }
      checkDropout(world);
      return outcomeOf(world.observer.violations);
    });
    expect(outcomes.flatMap(({ broken }) => broken)).toContain('live.L20');
  });
});

// After a change of the random draws, a swarm with the same options shows other seeds with the excuse.
it.each([
  ['live.L3', 5_001_162, { nodes: 20, timing: 'loopback', chaosUs: 3_000_000 }],
  ['live.L3', 5_056_993, {}],
  ['live.L19', 5_057_590, {}],
  ['live.L17', 5_058_954, {}],
  ['live.L17', 1_024_405_907, {}],
  ['live.L16', 5_054_045, {}],
  ['live.L18', 5_052_561, {}],
  ['safety.S12', 5_002_620, { nodes: 4, voters: 4, timing: 'loopback', chaosUs: 1_000_000 }],
] as const)(
  'a run that meets the limit of %s passes, and says so',
  { tags: 'slow' },
  (id, seed, wanted) => {
    // These seeds meet their limits with short values.
    expect(runPlan({ ...planOf(seed, wanted), longValues: false })).toMatchObject({
      verdict: 'pass',
      excusedChecks: [expect.stringContaining(id)],
    });
  },
);
