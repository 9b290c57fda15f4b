import type { ClusterNode } from '../cluster-node.ts';
import type { LostReason } from '../../election/host.ts';
import { internalsOf } from '../internals.ts';

const PLANNED: readonly LostReason[] = ['released', 'handover', 'preempted', 'shutdown'];
/** Maximum elections with a count. Names may come and go, and nobody may ever scrape them. */
const ELECTIONS_MAX = 10_000;

/** Counts the causes of failovers, so that an alert can tell those from planned moves. */
export class Mishaps {
  /** How often this node has had to give up each election. */
  readonly losses = new Map<string, number>();
  /** The members that had crashed before the metrics were registered. */
  readonly #earlierCrashes: number;

  constructor(node: ClusterNode, hasSeries: (election: string) => boolean) {
    const { losses } = this;
    const { backend, placement } = internalsOf(node);
    this.#earlierCrashes =
      backend.state() === 'joining' ? 0 : (node.metrics()['members.crashes'] ?? 0);
    backend.events.on('lost', ({ election, reason }) => {
      const hasThrown = reason === 'released' && placement.failing.hasThrown(election);
      if ((PLANNED.includes(reason) && !hasThrown) || !hasSeries(election)) return;
      losses.set(election, (losses.get(election) ?? 0) + 1);
      if (losses.size > ELECTIONS_MAX) losses.delete(losses.keys().next().value!);
    });
  }

  /** The members that have gone without leaving, and the crashes that members have reported. */
  crashesIn(counters: Readonly<Record<string, number>>): number {
    return (
      (counters['members.crashes'] ?? 0) - this.#earlierCrashes + (counters['jobs.crashes'] ?? 0)
    );
  }
}
