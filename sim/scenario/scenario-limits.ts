import { parseDurationUs } from '../../src/common/text/duration.ts';
import type { NodeNames } from './node-names.ts';
import type { StepIn } from './step-schema.ts';

/* Limits on the size of a scenario. Each is checked before the work that it bounds. */

const HOUR_US = 3_600_000_000;
const NODES_MAX = 256;
const LIST_MAX = 10_000;
const STEPS_MAX = 100_000;
const RUN_MAX_HOURS = 24;
/** About a century, as for a wall clock that is back in 1970. Microseconds stay exact. */
const TIME_MAX_HOURS = 1_000_000;
const DEPTH_MAX = 16;

/** Lists the lists and the times that are too long, in a file that has not been checked yet. */
export function oversizeParts(value: unknown, path: readonly string[] = []): string[] {
  if (typeof value === 'string') {
    const hours = (parseDurationUs(value.slice(0, 400).replace(/^[+-]/, '')) ?? 0) / HOUR_US;
    const isOversize = hours > TIME_MAX_HOURS || /^[+-]?[0-9]{300}/.test(value);
    const most = path.join() === 'duration' ? RUN_MAX_HOURS : TIME_MAX_HOURS;
    return isOversize || hours > most ? [`${path.join('.')}: must be at most ${most}h`] : [];
  }
  if (typeof value !== 'object' || value === null) return [];
  const where = path.join('.') || 'the file';
  if (path.length > DEPTH_MAX) return [`${where}: must be at most ${DEPTH_MAX} levels deep`];
  const most = where === 'nodes' ? NODES_MAX : LIST_MAX;
  const size = Array.isArray(value) ? value.length : Object.keys(value).length;
  if (size > most) return [`${where}: must have at most ${most} entries; it has ${size}`];
  return Object.entries(value).flatMap(([key, inner]) => oversizeParts(inner, [...path, key]));
}

/** Lists the steps that would repeat without end, or too often. Each node of a group counts. */
export function endlessSteps(
  steps: readonly StepIn[],
  durationUs: number,
  names: NodeNames,
): string[] {
  let count = 0;
  for (const [i, step] of steps.entries()) {
    const { after, at = '0us', every, until } = step;
    const nodes = 'node' in step ? names.membersOf(step.node).length : 1;
    const isRepeated = after === undefined && every !== undefined;
    if (isRepeated) {
      const everyUs = parseDurationUs(every)!;
      if (everyUs === 0) return [`steps.${i}.every: must be at least 1us; it is ${every}`];
      const untilUs = until === undefined ? durationUs : parseDurationUs(until)!;
      count += nodes * Math.max(0, Math.ceil((untilUs - parseDurationUs(at)!) / everyUs));
    } else count += nodes - 1;
    if (count > STEPS_MAX)
      return [
        `steps.${i}.${isRepeated ? 'every' : 'node'}: steps may repeat at most ${STEPS_MAX} times in all, not ${count}`,
      ];
  }
  return [];
}

/** @param recoveryUs How long the cluster may take to become whole after the faults. */
export function overlongRun(recoveryUs: number): string[] {
  return recoveryUs > RUN_MAX_HOURS * HOUR_US
    ? [
        `the file: with these times, the run would go on for more than the limit of ${RUN_MAX_HOURS}h after \`duration\``,
      ]
    : [];
}
