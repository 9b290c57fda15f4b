import { type Plan, isScenario, isFleet } from '../plan/plan.ts';
import { noiseText } from '../timeline/network-text.ts';
import { groupsOf, namesText } from '../timeline/words.ts';
import { isBrokenLate } from './closing.ts';
import { detectionWarnings, longestDetectionUs, unknownDetectionText } from './detection.ts';
import { lateStartWarnings } from './gaps.ts';
import { outsideText, qualified } from './guarantees.ts';
import { handoverWarnings, hitText, omissionsOf } from './hits.ts';
import { measure } from './measures.ts';
import { counted, inWords } from './numbers.ts';
import type { RunResult } from './run-result.ts';

const HITS_SHOWN = 5;

/** A scenario's question, its answer, and the run that gave it. */
export function tellAnswer(
  question: string,
  answer: string | null,
  result: RunResult,
  replay: string,
  source?: string,
): string[] {
  const credit = source === undefined ? [] : [`Source: ${source}`];
  return [
    question,
    ...(answer === null ? [] : [answer]),
    ...credit,
    '',
    ...tellRun(result, replay),
  ];
}

/**
 * Describes a run in plain words, with the verdict last.
 *
 * @param replay The command that shows the same run again.
 */
export function tellRun(result: RunResult, replay: string): string[] {
  const { plan, network, closest, twoLeadersUs } = result;
  const lines = [
    `  cluster     ${counted(plan.nodes.length, 'node')}, ${plan.voters} with a vote; ${timingText(plan)}, ${seedText(plan)}`,
    ...[...groupsOf(plan.nodes)].map(
      ([group, names]) => `              ${group}: ${namesText(names, 8)}`,
    ),
    ...faultLines(result),
    ...hitLines(result),
    ...(isFleet(plan) ? [] : [`  leaders     ${leadersOf(result)}`]),
    ...(twoLeadersUs ? [`  two leaders for ${inWords(twoLeadersUs)} in all`] : []),
    ...failoverLines(result),
    ...unknownLeaderLines(result),
    ...detectionLines(result),
    ...falseFailureLines(result),
    ...(closest === null
      ? []
      : [
          `  close call  a leader's lease was over ${inWords(closest.slackUs)} before the next one began`,
        ]),
    // A violation ends the run before the recovery is checked.
    ...(result.verdict === 'safety' ? [] : [`  recovery    ${recoveryOf(result)}`]),
    `  network     ${counted(network.sent, 'packet')}, ${(network.lost + network.cut).toLocaleString('en')} of them lost`,
    ...result.excusedChecks.map((check) => `  excused     from ${check}`),
    ...warningsOf(result).map((text) => `WARNING: ${text}.`),
  ];
  const reasons = [...result.views.missing, ...result.leaders.missing, ...result.missed]
    .slice(0, 8)
    .join('; ');
  const word = qualified(result.verdict === 'pass' ? 'PASS' : 'FAIL', outsideText(result));
  switch (result.verdict) {
    case 'pass':
      return [
        ...lines,
        isFleet(plan)
          ? `${word}: the members found each other again after every fault.`
          : result.excuse === null
            ? `${word}: there were ${neverTwoText(plan)}, and the cluster recovered from every fault.`
            : `${word}: there were ${neverTwoText(plan)}. The cluster could not recover: ${result.excuse}.`,
      ];
    case 'safety': {
      const [first] = result.violations;
      const whose =
        isScenario(plan) && isBrokenLate(result) ? ", in the simulator's own checks" : '';
      return [
        ...lines,
        `${word}: ${first!.words} (${first!.id}, after ${inWords(first!.atUs)}${whose})`,
        `See it happen: ${replay}`,
      ];
    }
    case 'liveness':
      return [
        ...lines,
        `${word}: the cluster did not recover in time, or not as expected: ${reasons}`,
        `See it happen: ${replay}`,
      ];
    case 'vacuous':
      return [
        ...lines,
        `${word}: what the run is about did not happen: ${reasons}`,
        `See it happen: ${replay}`,
      ];
  }
}

/** What a run that passed has shown. Its timeline may have a leader on each side of a partition. */
export const neverTwoText = ({ parts = [] }: Plan): string =>
  `never two leaders at once${parts.length === 0 ? '' : ', except where each partition is to have its own'}`;

/** "preset lan", "preset lan with leaseMs 5000". */
export function timingText({ timing, tuning = {} }: Plan): string {
  const options = Object.entries(tuning).map(([name, value]) => `${name} ${value}`);
  return `preset ${timing}${options.length === 0 ? '' : ` with ${options.join(', ')}`}`;
}

/** A seed that varies a scenario gives another run than the same seed in its file. */
export const seedText = ({ seed, tieSeed }: Plan): string =>
  `${tieSeed === undefined ? '' : 'varied by '}seed ${seed}`;

function hitLines({ hits, plan }: RunResult): string[] {
  if (!isScenario(plan)) return [];
  const shown = hits.length > HITS_SHOWN ? hits.slice(0, HITS_SHOWN - 1) : hits;
  const more = hits.length - shown.length;
  return [
    ...shown.map((hit) => hitText(hit, plan)),
    ...(more > 0 ? [`and ${more} more, which --story tells`] : []),
  ].map((text) => `              ${text}`);
}

function leadersOf(result: RunResult): string {
  const {
    acquisitions,
    failoverUs,
    gaps: { firstUs },
    plan,
  } = result;
  if (acquisitions === 0) return 'none';
  const after = `after ${inWords(firstUs ?? 0)}`;
  const leaders = measure('leaders', result);
  if (plan.elections.length === 1) {
    if (acquisitions === 1) return `one, elected ${after}`;
    if (leaders === 1) return `one, elected ${acquisitions} times, first ${after}`;
    const tenures = leaders === acquisitions ? '' : ` with ${acquisitions} tenures`;
    return `${leaders} in turn${tenures}, the first ${after}`;
  }
  // A run without a timeline knows only when its first election began.
  const which = failoverUs === null ? `'${plan.elections[0]}'` : 'each';
  const start = firstUs === null ? 'not all of them had one' : `${which} had one ${after}`;
  // Beyond one for each election, a node may have been elected again.
  const count = acquisitions > plan.elections.length ? `${acquisitions} tenures` : acquisitions;
  return `${count} in ${plan.elections.length} elections; ${start}`;
}

function failoverLines({ failoverUs, gaps: { longestUs, leaderlessUs } }: RunResult): string[] {
  const [longest, total] = [inWords(longestUs), inWords(leaderlessUs)];
  return [
    ...(failoverUs
      ? [`  failover    at most ${inWords(failoverUs)}, from the fault to the next leader`]
      : []),
    ...(longestUs > 0
      ? [`  no leader   for ${longest}${total === longest ? '' : ` at most, and ${total} in all`}`]
      : []),
  ];
}

function unknownLeaderLines({ leaderUnknown, plan }: RunResult): string[] {
  if (!leaderUnknown || !isScenario(plan)) return [];
  const { node, fromUs, lengthUs } = leaderUnknown;
  return [
    `  standbys    with a quorum knew the leader within ${inWords(lengthUs)} (${node}, at ${inWords(fromUs)})`,
  ];
}

function falseFailureLines({ falseFailures, plan }: RunResult): string[] {
  if (falseFailures === undefined || !isScenario(plan)) return [];
  const events = counted(falseFailures, '`failed` event');
  return [`  mistakes    ${events} about members that were running and reachable`];
}

function detectionLines({ detections, plan }: RunResult): string[] {
  if (!isScenario(plan) || detections.length === 0) return [];
  const whyUnknown = unknownDetectionText(detections);
  if (whyUnknown !== null) return [`  detection   unknown: ${whyUnknown}`];
  const longest = inWords(longestDetectionUs(detections));
  return [`  detection   at most ${longest}, from the fault until every member list was right`];
}

function faultLines({ plan }: RunResult): string[] {
  const { steps, features, calmUs, noise } = plan;
  const what = features.length > 1 ? ` (${features.join(', ')})` : '';
  const network = noiseText(noise);
  const count = steps.length + (network === null ? 0 : 1);
  return [
    `  faults      ${count || 'none'} in ${inWords(calmUs)}${what}`,
    ...(network === null ? [] : [`              all the time, ${network}`]),
  ];
}

/** What a reader should know of a run, beside its verdict. */
export const warningsOf = (result: RunResult): string[] =>
  result.verdict === 'safety'
    ? []
    : [
        ...lateStartWarnings(result),
        ...detectionWarnings(result),
        ...omissionsOf(result.hits, result.plan),
        ...handoverWarnings(result.hits),
      ];

function recoveryOf({ plan, views, leaders, recoveryUs }: RunResult): string {
  if (views.us === null)
    return `${inWords(views.boundUs)} after the last fault nodes still disagreed about who is alive`;
  if (leaders.us === null)
    return `${inWords(leaders.boundUs)} after the last fault there was still no steady leader`;
  const agreed = `all nodes agreed on who is alive${isFleet(plan) ? '' : ' and who leads'}`;
  if (recoveryUs === 0) return `${agreed} when the last fault ended`;
  if (recoveryUs !== undefined)
    return `${agreed} ${inWords(recoveryUs)} after the last fault ended`;
  const us = Math.max(views.us, leaders.us);
  return `${agreed} ${us === 0 ? 'at the end' : `${inWords(us)} after the time for faults`}`;
}
