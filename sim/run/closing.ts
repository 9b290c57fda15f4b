import type { StoryLine } from '../kernel/trace.ts';
import { isScenario } from '../plan/plan.ts';
import type { RunResult } from './run-result.ts';

/* After the recovery, the simulator may add faults of its own. A scenario's author wrote none of them. */

export const CLOSING = 'the cluster has recovered: the simulator adds faults of its own';

/** Whether one of these faults has broken an invariant. */
export const isBrokenLate = ({ closing, violations }: RunResult): boolean =>
  closing !== null && violations.length > 0;

/** Whether what is told of a run ends before these faults. */
const endsEarly = (result: RunResult): boolean => isScenario(result.plan) && !isBrokenLate(result);

/** A scenario's story has these faults only if they have broken something. They get a heading. */
export function storyOf(result: RunResult): readonly StoryLine[] {
  const { story, closing } = result;
  if (closing === null || story.length === 0) return story;
  const before = story.filter(({ atUs }) => atUs < closing.fromUs);
  if (endsEarly(result)) return before;
  return [
    ...before,
    { atUs: closing.fromUs, node: '', text: CLOSING },
    ...story.slice(before.length),
  ];
}

/** The events and the length of what `storyOf` tells. */
export function extentOf(result: RunResult): Pick<RunResult, 'marks' | 'simulatedUs'> {
  const { closing, marks, simulatedUs } = result;
  return closing !== null && endsEarly(result)
    ? { marks: closing.marks, simulatedUs: closing.fromUs }
    : { marks, simulatedUs };
}
