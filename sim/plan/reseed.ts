import { us } from '../../src/common/clocks.ts';
import { compareRendezvous } from '../../src/common/rendezvous.ts';
import { Domain, keyed } from '../kernel/keyed-random.ts';
import { foundedMs } from '../timeline/outages.ts';
import { type NodePlan, type Plan, isFleet } from './plan.ts';
import { timingOf } from './timings.ts';

/**
 * A scenario's plan under a seed. Each seed but the scenario's own also draws two things that would
 * else be the same in all runs, and that nobody chooses in a real cluster: who leads among equals,
 * and at which point between two renewals the faults strike.
 */
export function underSeed(plan: Plan, seed = plan.seed): Plan {
  if (seed === plan.seed) return plan;
  const { leaseUs, renewUs } = timingOf(plan).election;
  const delayUs = 1_000 * (keyed(seed, Domain.phase, 0) % Math.ceil(renewUs / 1_000));
  // The cold start sets the times of the renewals, so it stays where it is.
  const fromUs = (isFleet(plan) ? 0 : us(foundedMs(plan))) + leaseUs;
  const later = (atUs: number): number => (atUs < fromUs ? atUs : atUs + delayUs);
  const calmUs = later(plan.calmUs);
  return {
    ...plan,
    seed,
    tieSeed: seed,
    nodes: plan.nodes.map((node) => ({ ...node, startUs: later(node.startUs) })),
    steps: plan.steps.map((step) => ({
      ...step,
      atUs: later(step.atUs),
      ...(step.do === 'cut' && step.isOpen === true && { forUs: calmUs }),
    })),
    calmUs,
    endUs: plan.endUs + calmUs - plan.calmUs,
  };
}

/** Elections per partition have no groups, so `tieSeed` breaks their ties through the priorities. */
export function priorityInPartition({ nodes, tieSeed }: Plan, node: NodePlan): number {
  if (tieSeed === undefined) return node.priority;
  const ranksLower = ({ name, priority }: NodePlan): boolean =>
    (node.priority - priority || compareRendezvous(String(tieSeed), name, node.name)) > 0;
  return nodes.filter(ranksLower).length;
}
