import type { Plan } from '../plan/plan.ts';
import { timingOf } from '../plan/timings.ts';
import { share } from '../timeline/network-text.ts';
import { driftText } from '../timeline/words.ts';
import type { Hit } from '../world/hit.ts';

/**
 * Says which condition of the guarantees a run has broken; null if it has kept them all. Such a run
 * may have one leader by luck, and two without a bug.
 */
export function outsideText({
  plan,
  hits,
}: {
  readonly plan: Plan;
  readonly hits: readonly Hit[];
}): string | null {
  const { driftPpm } = timingOf(plan).election;
  for (const { step, node } of hits)
    if (step.do === 'drift' && Math.abs(step.ratePpm) > driftPpm)
      return `${driftText(node!, step.ratePpm)}, and driftPpm allows for ${share(driftPpm)}`;
  return plan.replicas?.dns === 'reachable' ? 'the seeds do not list every running replica' : null;
}

/** The word of a verdict, with what `outsideText` has said. */
export const qualified = (word: string, outside: string | null): string =>
  outside === null ? word : `${word}, but outside the guarantees (${outside})`;
