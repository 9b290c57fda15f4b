import { describe, expect, it } from 'vitest';
import { shrinkPlan } from '../../sim/harness/shrink.ts';
import { internalError } from '../../sim/harness/summary.ts';
import { type Plan, planOf } from '../../sim/index.ts';
import { timingOf } from '../../sim/plan/timings.ts';

const SEEDS = 400;
const plans: readonly Plan[] = Array.from({ length: SEEDS }, (_, i) => planOf(i + 1));

/**
 * The features that fewer than half of the seeds have, and the largest share that may have each. So
 * everything else is often tested without them.
 */
const SELDOM: Readonly<Record<string, number>> = {
  'many-names': 0.12,
  overlaps: 0.25,
  turns: 0.3,
  rotation: 0.2,
  groups: 0.3,
  'hand-on': 0.5,
  'graceful-restarts': 0.5,
  'earlier-lease': 0.12,
  'mixed-leases': 0.3,
  'disk-full': 0.3,
  disaster: 0.3,
  'coarse-clocks': 0.2,
  'wrong-addresses': 0.2,
  'own-seeds': 0.2,
  moves: 0.2,
  saves: 0.6,
  'long-values': 0.4,
  'voter-replacement': 0.45,
  'other-voters': 0.2,
  'disk-latency': 0.45,
  'slow-disks': 0.35,
  'stalled-disks': 0.35,
  'failing-disks': 0.35,
  'power-cuts': 0.35,
  'late-networks': 0.3,
  'clock-jumps': 0.3,
  'restart-chains': 0.3,
  'slow-network': 0.1,
  'many-records': 0.3,
  evictions: 0.1,
  threads: 0.3,
  large: 0.07,
};

describe('the plans of the seeds', () => {
  it('have each common feature in about half of the seeds, and each rare one in fewer', () => {
    const counts = new Map<string, number>();
    for (const { features } of plans)
      for (const feature of features) counts.set(feature, (counts.get(feature) ?? 0) + 1);
    for (const [feature, share] of Object.entries(SELDOM)) {
      const count = counts.get(feature) ?? 0;
      expect(count, feature).toBeGreaterThanOrEqual(SEEDS / 100);
      expect(count, feature).toBeLessThanOrEqual(share * SEEDS);
    }
    const others = [...counts].filter(([feature]) => !(feature in SELDOM));
    expect(others).toHaveLength(41);
    for (const [feature, count] of others)
      expect(Math.abs(count / SEEDS - 0.5), feature).toBeLessThan(0.1);
  });

  it('contain exactly the features that they name', () => {
    for (const plan of plans) {
      const {
        seed,
        nodes,
        features,
        order,
        handOn,
        earlierGrantUs,
        disaster,
        otherVoters,
        turns,
        steps,
      } = plan;
      const is: Record<string, boolean> = {
        groups: order?.groups !== undefined,
        'hand-on': handOn === true,
        'earlier-lease': earlierGrantUs !== undefined,
        'mixed-leases': plan.mixedLeasesUs !== undefined,
        disaster: disaster === true,
        'other-voters': otherVoters === true,
        turns: turns?.preemptAfterUs !== undefined,
        rotation: turns !== undefined && turns.preemptAfterUs === undefined,
        'disk-full': steps.some((step) => step.do === 'disk-full'),
        'coarse-clocks': nodes.every(({ wallTickUs }) => wallTickUs !== undefined),
        moves: steps.some((step) => step.do === 'move'),
        'own-seeds': plan.ownSeeds === true,
        saves: plan.saves === true,
        queues: plan.queues === true,
        large: nodes.length > 16 && plan.slowVoterLink === true,
        threads: plan.maxBlockUs !== undefined,
        'disk-latency': plan.diskUs !== undefined,
        'slow-disks': steps.some((step) => step.do === 'disk-slow'),
        'many-records': plan.records !== undefined,
        evictions: plan.records?.limit !== undefined,
        'voter-replacement': plan.replacesVoters === true,
        'wrong-addresses': plan.nodes.some(({ hasWrongAddress }) => hasWrongAddress === true),
      };
      for (const [feature, has] of Object.entries(is))
        expect(features.includes(feature), `seed ${seed}: ${feature}`).toBe(has);
    }
  });

  it('are large only if the size is left open, and not for replicas', () => {
    const large = plans.filter(({ nodes }) => nodes.length > 7);
    expect(new Set(large.map(({ nodes }) => nodes.length))).toEqual(
      new Set([17, 18, 19, 20, 21, 22, 23, 24]),
    );
    for (const { seed } of large)
      for (const wanted of [{ nodes: 5 }, { hasReplicas: true }, { mayBeLarge: false }])
        expect(planOf(seed, wanted).features).not.toContain('large');
  });

  it('always have a node that can lead', () => {
    // In seed 5215 every node was drawn as a witness.
    for (const plan of [...plans, planOf(5215)])
      expect(
        plan.nodes.some(({ witness }) => witness !== true),
        `seed ${plan.seed}`,
      ).toBe(true);
  });

  it('do nothing that operators must not do', () => {
    for (const {
      seed,
      nodes,
      stateDirs,
      handOn,
      disaster,
      earlierGrantUs,
      timing,
      steps,
    } of plans) {
      const says = `seed ${seed}`;
      // If the uptime has whole seconds, a wall clock that is set back can hide a suspend (A2).
      if (nodes[0]!.uptimeTickUs === 1_000_000)
        expect(
          ['suspend', 'wall'].every((what) => steps.some((step) => step.do === what)),
          says,
        ).toBe(false);
      if (handOn === true || disaster === true) expect(stateDirs, says).toBe(true);
      if (earlierGrantUs === undefined) continue;
      expect(earlierGrantUs, says).toBeGreaterThan(timingOf({ timing }).election.leaseUs);
      expect(
        steps.some((step) => step.do === 'voters'),
        says,
      ).toBe(false);
    }
  });
});

describe('shrinking', () => {
  it('removes everything that a failure does not need, but no state directories that another feature needs', async () => {
    const all: Plan = {
      ...planOf(1, { nodes: 3, voters: 3, timing: 'loopback' }),
      stateDirs: true,
      handOn: true,
      earlierGrantUs: 1_000_000,
      order: { groups: 2 },
      turns: { maxTenureUs: 1_000_000 },
      disaster: true,
      otherVoters: true,
    };
    const shrunk = async (fails: (plan: Plan) => boolean): Promise<Plan> => {
      const run = async (tried: readonly Plan[]) =>
        tried.map(({ seed, ...plan }) => ({
          ...internalError(seed, 'it'),
          ...(fails({ seed, ...plan }) ? {} : { verdict: 'pass' as const }),
        }));
      return (await shrinkPlan(all, (tried) => Promise.resolve(run(tried)))).plan;
    };
    const least = await shrunk(() => true);
    for (const field of [
      'handOn',
      'earlierGrantUs',
      'order',
      'turns',
      'disaster',
      'otherVoters',
    ] as const)
      expect(least, field).not.toHaveProperty(field);
    expect(least.stateDirs).toBe(false);
    expect(await shrunk((plan) => plan.disaster === true)).toMatchObject({
      disaster: true,
      stateDirs: true,
    });
  });
});
