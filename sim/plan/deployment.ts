import { Dice } from '../kernel/keyed-random.ts';
import { HALF, Part } from './features.ts';
import { NO_NOISE, type Plan, type ReplicasPlan, type Step } from './plan.ts';
import { platformSteps } from './platform-steps.ts';
import { timingOf } from './timings.ts';

/** Faults that need a fixed name or a state directory. */
export const OF_FIXED_VOTERS = /^(voters|overlap|disk-)/;

/**
 * Keeps the faults of a plan, but makes its nodes the hosts of replicas, which an orchestrator
 * deploys and scales meanwhile.
 */
export function withReplicas(base: Omit<Plan, 'endUs'>): Omit<Plan, 'endUs'> {
  const dice = new Dice(base.seed, Part.replicas);
  const { leaseUs } = timingOf(base).election;
  const hosts = base.nodes.length;
  const isOutgrown = dice.chance(200_000);
  const count = isOutgrown
    ? dice.between(1, Math.max(1, hosts >> 1))
    : dice.between(Math.min(2, hosts), Math.max(Math.min(2, hosts), hosts - 1));
  const min = Math.min(count, dice.pick([1, 2, 3, 3]));
  const seedsListAll = dice.chance(HALF);
  const hasCaches = isOutgrown || dice.chance(HALF);
  const replicas: ReplicasPlan = {
    min,
    count,
    seedsListAll,
    dns: hasCaches ? 'exact' : dice.pick(['exact', 'cached', 'partial'] as const),
    // With `lan`, the longest is the default of `seedsCacheMs`.
    ...(hasCaches && { cacheUs: dice.pick(isOutgrown ? [12, 17.5] : [4, 8, 17.5]) * leaseUs }),
    ...(dice.chance(HALF / 2) && { lookUpUs: dice.pick([1, 3, 6]) * leaseUs }),
  };
  const own = platformSteps(base, replicas, isOutgrown);
  // With all faults of a plan, few deploys would get far.
  const share = dice.pick([0, 250_000, isOutgrown ? 0 : 1_000_000]);
  const faults = base.steps.filter((step) => !OF_FIXED_VOTERS.test(step.do) && dice.chance(share));
  // All replicas but one restart at new addresses. To that one it looks like a partition, so it
  // waits for an operator.
  const isMoved = dice.chance(HALF / 2) && !replicas.seedsListAll;
  const moved = Array.from({ length: isMoved ? hosts - 1 : 0 }, (_, i): Step => ({
    atUs: Math.max(0, base.calmUs - leaseUs),
    do: 'restart',
    node: i + 1,
    downUs: leaseUs / 2,
    newAddress: true,
  }));
  const {
    stateDirs: _stateDirs,
    diskUs: _diskUs,
    handOn: _handOn,
    earlierGrantUs: _earlierGrantUs,
    disaster: _disaster,
    otherVoters: _otherVoters,
    replacesVoters: _replacesVoters,
    ownSeeds: _ownSeeds,
    parts: _parts,
    ...kept
  } = base;
  return {
    ...kept,
    replicas,
    ...(share === 0 && { noise: NO_NOISE, lyingView: false }),
    saves: true,
    nodes: base.nodes.map(
      ({ witness: _, hasNoStateDir: __, hasWrongAddress: ___, ...node }) => node,
    ),
    steps: [...faults, ...own.steps, ...moved]
      .filter(({ atUs }) => atUs < base.calmUs)
      .sort((a, b) => a.atUs - b.atUs),
    features: [
      ...base.features,
      'replicas',
      `dns-${replicas.dns}`,
      ...(hasCaches ? ['dns-caches'] : []),
      ...(replicas.lookUpUs === undefined ? [] : ['slow-look-ups']),
      ...own.features,
    ],
  };
}
