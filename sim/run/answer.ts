import { measure } from './measures.ts';
import { counted, inWords } from './numbers.ts';
import type { RunResult } from './run-result.ts';

/** `{failoverMs}`, or `{leaders leader}`. */
export const MEASURE_IN_ANSWER = /\{([\w-]+)(?: (\w+))?\}/g;

/**
 * Fills a run's figures into a scenario's answer. `{failoverMs}` stands for a measure as a
 * duration, and `{leaders leader}` for a number of things, such as "one leader" or "3 leaders".
 *
 * @returns Null for a failed run, because the answer holds only if all expectations are met.
 */
export function answerOf(template: string, result: RunResult): string | null {
  if (result.verdict !== 'pass') return null;
  const own = { ...result, marks: result.closing?.marks ?? result.marks };
  const answer = template.replace(
    MEASURE_IN_ANSWER,
    (_, name: string, thing: string | undefined) =>
      thing === undefined
        ? name.endsWith('Ms')
          ? inWords(1_000 * measure(name, own))
          : String(measure(name, own))
        : counted(measure(name, own), thing),
  );
  return answer.charAt(0).toUpperCase() + answer.slice(1);
}

/** A scenario's answer for its report. By itself, a count of leaders reads like split brain. */
export function reportedAnswerOf(template: string, result: RunResult): string | null {
  const answer = answerOf(template, result);
  const isCounted = [...template.matchAll(MEASURE_IN_ANSWER)].some(
    ([, name]) => name === 'tenures' || name === 'leaders',
  );
  if (answer === null || !isCounted || measure('tenures', result) < 2) return answer;
  if (result.ledBy?.length === 1) return `${answer} Only ${result.ledBy[0]} led.`;
  const whose = result.plan.elections.length > 1 ? 'The leaders of each election' : 'The leaders';
  return `${answer} ${whose} led in turn, never at once.`;
}
