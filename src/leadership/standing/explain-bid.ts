import { HANDICAPS, type HandicapName } from '../../common/ranks.ts';
import type { PlacedJob } from '../placed-job.ts';
import type { Placement } from '../placement.ts';

/** Says what lowers or withholds this node's bids for a job, or for all jobs. */
export function explainBids(placement: Placement, about: string | undefined): string[] {
  const byJob = new Map<string, PlacedJob>();
  for (const placed of placement.jobs.values()) {
    if (about !== undefined && about !== placed.job && about !== placed.name) continue;
    // One item speaks for its distribution: preferably one that this node does not hold.
    if (byJob.get(placed.job)?.tenure !== null) byJob.set(placed.job, placed);
  }
  return [...byJob.values()].flatMap((placed) => {
    const isItem = placed.job !== placed.name;
    // One failing item says nothing of the others.
    const isOfItem = isItem && about !== placed.name;
    const says = [placed.absence, placed.handicap]
      .filter((name) => name !== null)
      .filter((name) => !isOfItem || (name !== 'backoff' && name !== 'failed'))
      .map((name) => sentenceOf(placement, placed.job, name));
    const isStandby = about !== undefined && !isItem && placed.tenure === null;
    return says.length === 0 && isStandby ? [ofPriority(placed)] : says;
  });
}

function sentenceOf({ standing }: Placement, job: string, name: HandicapName): string {
  const { rank, why } = HANDICAPS[name];
  const back = standing.of(job);
  if (rank === null) return `This node does not bid for '${job}', because ${why(0)}.`;
  if (back?.cause !== name)
    return `This node gets '${job}' only if no better one can take it, because ${why(0)}.`;
  if (back.untilMs === null) return `This node stands back from '${job}', because ${why(0)}.`;
  const until = new Date(back.untilMs).toISOString();
  return `This node stands back from '${job}' until ${until}, because ${why(back.count)}. \`uncordon\` on this node ends that wait.`;
}

function ofPriority({ name, priority, isSpreading }: PlacedJob): string {
  const rule = isSpreading
    ? "Between two runs, the schedule moves to a higher priority, and among equal ones to the node that its name's hash prefers."
    : 'A leader gives way to a higher priority only if it has `preemptAfterMs`.';
  return `This node bids for '${name}' with the priority ${priority}. ${rule}`;
}
