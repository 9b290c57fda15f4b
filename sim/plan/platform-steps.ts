import { Dice } from '../kernel/keyed-random.ts';
import { HALF, MS, Part } from './features.ts';
import type { Plan, ReplicasPlan, Step } from './plan.ts';
import { timingOf } from './timings.ts';

type Episode = readonly [feature: string, counts: readonly number[], (atUs: number) => Step[]];

/**
 * Draws what an orchestrator and its operators do to replicas.
 *
 * @param isOutgrown The replicas are scaled up, and then the first ones restart in place.
 */
export function platformSteps(
  base: Omit<Plan, 'endUs'>,
  { count, cacheUs = 0 }: ReplicasPlan,
  isOutgrown: boolean,
): { readonly steps: readonly Step[]; readonly features: readonly string[] } {
  const dice = new Dice(base.seed, Part.platform);
  const { leaseUs } = timingOf(base).election;
  const hosts = base.nodes.map((_, i) => i);
  // Most plans leave the first cluster the time to begin.
  const fromUs = Math.min(
    dice.chance(HALF / 4) ? 0 : 4 * leaseUs + cacheUs,
    Math.floor(0.6 * base.calmUs),
  );
  const some = (): number[] => dice.some(hosts, dice.between(1, hosts.length));
  const crash = (atUs: number, node: number, downUs: number): Step => ({
    atUs,
    do: 'restart',
    node,
    downUs,
    newAddress: false,
  });
  const restart = (atUs: number, nodes: readonly number[], isGraceful: boolean): Step[] => {
    const downUs = dice.pick([MS, leaseUs / 2, 3 * leaseUs]);
    return nodes.map((node) =>
      isGraceful ? { atUs, do: 'leave', node, downUs } : crash(atUs, node, downUs),
    );
  };
  const crashLoop = (atUs: number): Step[] => {
    const nodes = dice.chance(HALF) ? [dice.pick(hosts)] : some();
    const everyUs = dice.between(leaseUs / 2, 3 * leaseUs);
    const downUs = dice.between(MS, Math.floor(everyUs / 2));
    return Array.from({ length: dice.between(2, 6) }, (_, i) =>
      nodes.map((node) => crash(atUs + i * everyUs, node, downUs)),
    ).flat();
  };
  // The votes go to newcomers, which the caches of the first hosts do not list yet.
  const outgrow = (): Step[] => {
    const atUs = Math.min(cacheUs + 6 * leaseUs, Math.floor(0.6 * base.calmUs));
    const stopUs = atUs + dice.between(leaseUs, 2 * leaseUs);
    // One that is back before the others have stopped finds the cluster through them.
    const downUs = dice.between(2 * leaseUs, 5 * leaseUs);
    return [
      { atUs, do: 'scale', to: hosts.length },
      ...hosts.slice(0, count).map((node): Step => ({ atUs: stopUs, do: 'leave', node, downUs })),
    ];
  };
  // Unlike the usual cuts, it can outlast the wait for a new cluster.
  const split = (atUs: number): Step[] => {
    const side = dice.some(hosts, dice.between(1, Math.max(1, hosts.length - 1)));
    const sides = [side, hosts.filter((host) => !side.includes(host))];
    const forUs = dice.between(4 * leaseUs, 12 * leaseUs + 2 * cacheUs);
    return [{ atUs, do: 'cut', cut: { sides, oneWay: dice.chance(HALF) }, forUs, kind: 'stop' }];
  };
  const setBack = (atUs: number): Step[] => [
    ...hosts.map((node): Step => ({ atUs, do: 'wall', node, stepMs: -3_600_000 })),
    ...restart(atUs + dice.between(0, 4 * leaseUs), some(), false),
  ];
  // With an uptime in whole seconds, only the wall clock reveals a suspend (A2).
  const needsWall = base.nodes.some(({ uptimeTickUs = 0 }) => uptimeTickUs > 10 * MS);
  const surges = [0, 1, 1, hosts.length];
  const episodes: readonly Episode[] = [
    ['deploys', [0, 0, 1, 2], (atUs) => [{ atUs, do: 'deploy', surge: dice.pick(surges) }]],
    ['scaling', [0, 0, 1, 3], (atUs) => [{ atUs, do: 'scale', to: dice.pick(hosts) + 1 }]],
    ['crash-loops', [0, 0, 1], crashLoop],
    ['restarts-in-place', [0, 0, 1, 2], (atUs) => restart(atUs, some(), dice.chance(HALF))],
    ['long-splits', [0, 1], split],
    ['observers', [0, 0, 1, 2], (atUs) => [{ atUs, do: 'observe', node: dice.pick(hosts) }]],
    ['clocks-back', needsWall ? [0] : [0, 0, 0, 1], setBack],
  ];
  // It takes a dozen leases, in which most other episodes would spoil it.
  const outgrown: Episode = ['outgrown-caches', [1], outgrow];
  const all = isOutgrown ? [outgrown, dice.pick(episodes)] : episodes;
  const drawn = all.map(([feature, counts, stepsAt]) => ({
    feature,
    steps: Array.from({ length: dice.pick(counts) }, () =>
      stepsAt(dice.between(fromUs, base.calmUs)),
    ).flat(),
  }));
  return {
    steps: drawn.flatMap(({ steps }) => steps),
    features: drawn.filter(({ steps }) => steps.length > 0).map(({ feature }) => feature),
  };
}
