import * as v from 'valibot';
import { LEASE_MAX_MS } from '../../src/election/messages.ts';
import { PRESETS } from '../../src/options/presets.ts';
import { type Degradation, LINK_DELAY_MAX_MS } from '../kernel/degraded-links.ts';
import {
  CALM_APPLICATION,
  type Expectation,
  NO_NOISE,
  type Plan,
  type Step,
  isFleet,
} from '../plan/plan.ts';
import { convergenceUs, timingOf } from '../plan/timings.ts';
import { MEASURE_IN_ANSWER } from '../run/answer.ts';
import { problemWith } from '../run/measures.ts';
import {
  FEATURE_FIELDS,
  JOB_FIELDS,
  NETWORK_FIELDS,
  NODE_FIELDS,
  STEP_FIELDS,
  ppm,
  toPlan,
  us,
  who,
} from './fields.ts';
import {
  defaultVoters,
  replicasOf,
  tuningOf,
  wrongForFleet,
  wrongOptions,
  wrongReplicas,
  wrongRoles,
} from './scenario-cluster.ts';
import { endlessSteps, overlongRun, oversizeParts } from './scenario-limits.ts';
import { node, scenarioSchema } from './scenario-schema.ts';
import { isUnknownKey, messageOf } from './schema-parts.ts';
import type { StepIn } from './step-schema.ts';

export interface Named {
  readonly name: string;
  readonly question: string;
  /** A template for `answerOf`; null if the file has none. */
  readonly answer: string | null;
  /** Where the fault is described. */
  readonly source?: string;
  readonly plan: Plan;
}

const DEFAULT_NOISE = {
  ...NO_NOISE,
  tailUs: 1,
  burstUs: 200_000,
  duplicateUs: 1_000,
  reorderUs: 1_000,
};

/** Lists all problems of a scenario file. */
export class ScenarioError extends Error {}

/**
 * Reads a scenario and makes its plan.
 *
 * @param seed Replaces the seed in the file.
 * @throws ScenarioError
 */
export function planOfScenario(json: unknown, seed?: number): Named {
  refuse(whyNoScenario(json));
  refuse(oversizeParts(json));
  const parsed = v.safeParse(scenarioSchema, json, { message: messageOf });
  if (!parsed.success) throw errorOf(parsed.issues.flatMap((issue) => problemsOf(issue)));
  const s = parsed.output;
  refuse(wrongOptions(s));
  const tuning = tuningOf(s);
  const listed: v.InferOutput<typeof node>[] =
    typeof s.nodes === 'number' ? Array.from({ length: s.nodes }, () => ({})) : s.nodes;
  const list = listed.map((one) => (s.role && !one.role ? { ...one, role: s.role } : one));
  const replicas = replicasOf(s, list.length);
  const voters = s.voters ?? (replicas === undefined ? defaultVoters(list) : 3);
  const calmUs = us(s.duration);
  refuse(endlessSteps(s.steps, calmUs));
  const maxBlockMs = s.maxBlockMs ?? PRESETS[s.preset].maxBlockMs ?? 0;
  const maxBlockUs = s.maxBlock === undefined ? Math.round(1_000 * maxBlockMs) : us(s.maxBlock);
  const plan: Omit<Plan, 'endUs'> = {
    seed: seed ?? s.seed,
    timing: s.preset,
    ...(tuning === undefined ? {} : { tuning }),
    voters,
    ...(replicas && { replicas }),
    elections: isFleet({ voters }) ? [] : s.elections,
    ...(s.parts.length === 0 ? {} : { parts: s.parts }),
    calmUs,
    ...toPlan(FEATURE_FIELDS, s),
    ...(s.steps.some((one) => one.do.startsWith('disk-')) && { stateDirs: true }),
    ...(maxBlockUs > 0 && { maxBlockUs }),
    ...((s.replaceVoterAfterMs ?? Number(s.replacesVoters)) > 0 ? { replacesVoters: true } : {}),
    lyingView: s.lyingView,
    silentHosts: s.silentHosts,
    features: [s.name],
    nodes: list.map((one, i) => ({
      name: `n${i + 1}`,
      ratePpm: 0,
      wallMs: 0,
      wallDrifts: true,
      priority: 0,
      startUs: i * 1_000,
      ...toPlan(NODE_FIELDS, one),
      ...((one.role ?? 'candidate') !== 'candidate' && { witness: true }),
      ...(one.role === 'member' && { isMember: true }),
    })),
    noise: { ...DEFAULT_NOISE, ...toPlan(NETWORK_FIELDS, s.network) },
    application: { ...CALM_APPLICATION, ...toPlan(JOB_FIELDS, s.jobs ?? {}) },
    steps: s.steps.flatMap((one) => stepsOf(one, calmUs)).sort((a, b) => a.atUs - b.atUs),
    expect: s.expect.map(({ measure, atLeast, atMost }): Expectation => ({
      measure,
      ...(atLeast === undefined ? {} : { atLeast }),
      ...(atMost === undefined ? {} : { atMost }),
    })),
    marks: s.marks,
  };
  const wrong = [
    ...checkNodes(plan, voters),
    ...(plan.replicas === undefined ? wrongRoles(list, voters) : []),
    ...wrongReplicas(plan),
    ...wrongForFleet(plan),
    ...checkSteps(s.steps, plan),
    ...checkNames(s.expect, s.marks, s.answer),
  ];
  refuse(wrong);
  const { viewUs, leaderUs } = convergenceUs({ ...plan, endUs: 0 });
  refuse(overlongRun(Math.max(viewUs, leaderUs)));
  return {
    name: s.name,
    question: s.question,
    answer: s.answer ?? null,
    ...(s.source === undefined ? {} : { source: s.source }),
    plan: { ...plan, endUs: calmUs + Math.max(viewUs, leaderUs) },
  };
}

const PROBLEMS_SHOWN = 50;
const USUAL_FIELDS = ['steps', 'nodes', 'network', 'duration', 'question'];

/** Other JSON, such as a package.json, would get a long list of errors that misses the point. */
function whyNoScenario(json: unknown): string[] {
  const isObject = typeof json === 'object' && json !== null && !Array.isArray(json);
  if (isObject && USUAL_FIELDS.some((field) => field in json)) return [];
  return [
    'this is not a scenario. A scenario is a JSON object such as {"steps": [{"at": "20s", "do": "crash", "node": "leader"}]}',
  ];
}

function errorOf(problems: readonly string[]): ScenarioError {
  const more = problems.length - PROBLEMS_SHOWN;
  const lines = [...problems.slice(0, PROBLEMS_SHOWN), ...(more > 0 ? [`and ${more} more`] : [])];
  return new ScenarioError(lines.join('\n'));
}

function refuse(problems: readonly string[]): void {
  if (problems.length > 0) throw errorOf(problems);
}

function problemsOf(issue: v.BaseIssue<unknown>, above: readonly string[] = []): string[] {
  const keys = [...above, ...(issue.path ?? []).map(({ key }) => String(key))];
  // If a field takes one value or a list, the problems within the list say more than the one of the
  // whole field.
  const within = issue.issues?.filter(({ path }) => path !== undefined) ?? [];
  if (within.length > 0) return within.flatMap((inner) => problemsOf(inner, keys));
  const where = (isUnknownKey(issue) ? keys.slice(0, -1) : keys).join('.') || 'the file';
  return [`${where}: ${issue.message}`];
}

function checkNodes(plan: Omit<Plan, 'endUs'>, voters: number): string[] {
  const wrong: string[] = [];
  const { driftPpm, leaseUs } = timingOf(plan).election;
  for (const name of ['handOn', 'disaster'] as const)
    if (plan[name] === true && plan.stateDirs !== true) wrong.push(`${name}: needs stateDirs`);
  if ((plan.tuning?.replaceVoterAfterMs ?? 0) > 0 && plan.stateDirs !== true)
    wrong.push('replaceVoterAfterMs: needs stateDirs');
  if (plan.earlierGrantUs !== undefined && plan.earlierGrantUs <= leaseUs)
    wrong.push(`earlierLease: must be longer than the ${leaseUs / 1_000}ms of the preset`);
  if (plan.earlierGrantUs !== undefined && plan.steps.some((one) => one.do === 'voters'))
    wrong.push('earlierLease: the voters cannot change in the same run');
  const { mixedLeasesUs } = plan;
  if (mixedLeasesUs !== undefined) {
    if (
      mixedLeasesUs <= leaseUs ||
      mixedLeasesUs > LEASE_MAX_MS * 1_000 ||
      mixedLeasesUs % 1_000 > 0
    )
      wrong.push(
        `mixedLeases: must be whole milliseconds, longer than the ${leaseUs / 1_000}ms of the preset and at most ${LEASE_MAX_MS}ms`,
      );
    if (plan.earlierGrantUs !== undefined) wrong.push('mixedLeases: not with earlierLease');
  }
  if (plan.nodes.length === 0) wrong.push('nodes: must have at least one node');
  if (voters > plan.nodes.length && plan.replicas === undefined)
    wrong.push(`voters: there are only ${plan.nodes.length} nodes`);
  for (const [i, { ratePpm }] of plan.nodes.entries())
    if (Math.abs(ratePpm) > driftPpm)
      wrong.push(
        `nodes.${i}.rate: beyond the ${driftPpm} ppm that ${plan.tuning?.driftPpm === undefined ? `preset ${plan.timing}` : 'driftPpm'} allows for`,
      );
  return wrong;
}

/** Lists unknown names of measures and events, which would count as events that never happened. */
function checkNames(
  expect: readonly { readonly measure: string }[],
  marks: readonly string[],
  answer = '',
): string[] {
  const wrong = (where: string, name: string): string[] => {
    const problem = problemWith(name);
    return problem === null ? [] : [`${where}: ${problem}`];
  };
  return [
    ...expect.flatMap(({ measure }, i) => wrong(`expect.${i}.measure`, measure)),
    ...marks.flatMap((name, i) => wrong(`marks.${i}`, name)),
    ...[...answer.matchAll(MEASURE_IN_ANSWER)].flatMap(([, name]) => wrong('answer', name!)),
  ];
}

/** Lists the mistakes in the steps. Each line names the step by its place in the file. */
function checkSteps(steps: readonly StepIn[], plan: Omit<Plan, 'endUs'>): string[] {
  const isKnown = (index: unknown): boolean =>
    typeof index !== 'number' || index < plan.nodes.length;
  return steps.flatMap((given, i) => {
    const one = actionOf(given, plan.calmUs) as Step;
    const isEndless =
      one.do === 'cut' && given.every !== undefined && Reflect.get(given, 'for') === undefined;
    const isLate = given.after === undefined && us(given.at ?? '0us') >= plan.calmUs;
    const hasElection = !('election' in one) || plan.elections.includes(one.election);
    return [
      ...(namedIn(one).every(isKnown) ? [] : [`steps.${i}: names a node that is not there`]),
      ...(isFleet(plan) &&
      namedIn(one).some((target) => target === 'leader' || target === 'old-leader')
        ? [`steps.${i}: members have no leader; name a node, such as n1`]
        : []),
      ...(isLate
        ? [`steps.${i}: would happen at ${given.at}, but \`duration\` has ended by then`]
        : []),
      ...(hasElection ? [] : [`steps.${i}: there is no election of that name in \`elections\``]),
      ...(isEndless
        ? [
            `steps.${i}: a ${given.do === 'degrade' ? 'degraded link' : 'cut'} that repeats needs \`for\``,
          ]
        : []),
      ...(given.do === 'cut-links' &&
      given.links.some(([a, b]) => a === b && typeof who(a) === 'string')
        ? [
            `steps.${i}.links: a role means the same node at both ends; to part two followers, use \`cut\``,
          ]
        : []),
      ...(given.do === 'degrade' ? checkDegrade(given) : []).map(
        (problem) => `steps.${i}${problem}`,
      ),
      ...(given.do === 'partition' || (given.do === 'cut' && hasRoles(given.sides))
        ? checkSides(given.sides, plan.nodes.length)
        : []
      ).map((problem) => `steps.${i}.sides: ${problem}`),
    ];
  });
}

type Degrade = Extract<StepIn, { do: 'degrade' }>;

const degradationOf = ({ delay = '0us', loss = '0%' }: Degrade): Degradation => ({
  delayUs: us(delay),
  lossPpm: ppm(loss),
});

function checkDegrade(step: Degrade): string[] {
  const { delayUs, lossPpm } = degradationOf(step);
  const isLoop = step.peer === step.node && step.node !== 'follower';
  return [
    ...(delayUs + lossPpm === 0 ? [': needs a `delay` or a `loss` above 0; `heal` ends them'] : []),
    ...(delayUs > 1_000 * LINK_DELAY_MAX_MS
      ? [`.delay: must be at most ${LINK_DELAY_MAX_MS / 1_000}s; it is ${step.delay}`]
      : []),
    ...(lossPpm > 1_000_000 ? [`.loss: must be at most 100%; it is ${step.loss}`] : []),
    ...(isLoop ? [`.peer: must be another node than ${step.node}`] : []),
  ];
}

function namedIn(step: Step): readonly unknown[] {
  if ('node' in step) return [step.node, ...('to' in step ? [step.to] : [])];
  if (step.do !== 'cut') return [];
  const { cut } = step;
  if ('isolate' in cut) return [cut.isolate];
  return ('partition' in cut ? cut.partition : 'sides' in cut ? cut.sides : cut.links).flat();
}

const hasRoles = (sides: readonly (string | string[])[]): boolean =>
  sides.flat().some((member) => typeof who(member) === 'string');

function checkSides(sides: readonly (string | string[])[], nodes: number): string[] {
  const members = sides.flat();
  const twice = members.filter((one, i) => one !== 'follower' && members.indexOf(one) !== i);
  if (twice.length > 0) return [`${twice[0]} is named twice`];
  const count = members.filter((one) => one !== 'rest').length;
  if (count > nodes) return [`names ${count} nodes, but there are only ${nodes}`];
  const hasOneSide = sides.length === 1 && (count === nodes || members.includes('rest'));
  return hasOneSide ? ['all nodes are on one side, so nothing would be cut'] : [];
}

function stepsOf(s: StepIn, calmUs: number): Step[] {
  const times: { atUs: number; when?: NonNullable<Step['when']> }[] = [];
  if (s.after !== undefined)
    times.push({
      atUs: 0,
      when: { event: s.after.event, nth: s.after.nth, delayUs: us(s.after.delay) },
    });
  else if (s.every === undefined) times.push({ atUs: us(s.at ?? '0us') });
  else
    for (
      let atUs = us(s.at ?? '0us');
      atUs < (s.until === undefined ? calmUs : us(s.until));
      atUs += us(s.every)
    )
      times.push({ atUs });
  return times.map((time) => ({ ...time, ...actionOf(s, calmUs) }) as Step);
}

function actionOf(s: StepIn, calmUs: number): object {
  const lasting = (given: string | undefined): object =>
    given === undefined ? { forUs: calmUs, isOpen: true } : { forUs: us(given) };
  switch (s.do) {
    case 'partition':
      return {
        do: 'cut',
        cut: { partition: s.sides.map((side) => [side].flat().map(who)), oneWay: s.oneWay },
        ...lasting(s.for),
        kind: s.kind,
      };
    case 'kill':
      return s.for === undefined
        ? { do: 'crash', node: who(s.node) }
        : { do: 'restart', node: who(s.node), downUs: us(s.for), newAddress: false };
    case 'block':
      return {
        do: 'pause',
        node: who(s.node),
        forUs: us(s.for),
        wakeFirst: 'timers',
        why: 'blocked',
      };
    case 'isolate':
      return {
        do: 'cut',
        cut: {
          isolate: who(s.node),
          company: s.company,
          oneWay: s.oneWay === true ? 'mute' : s.oneWay || 'no',
        },
        ...lasting(s.for),
        kind: s.kind,
      };
    case 'cut':
      return {
        do: 'cut',
        cut: { sides: s.sides.map((side) => [side].flat().map(who)), oneWay: s.oneWay },
        ...lasting(s.for),
        kind: s.kind,
      };
    case 'cut-links':
      return {
        do: 'cut',
        cut: { links: s.links.map(([a, b]) => [who(a), who(b)]) },
        ...lasting(s.for),
        kind: s.kind,
      };
    case 'degrade': {
      const sides = [[who(s.node)], [s.peer === undefined ? 'rest' : who(s.peer)]];
      return {
        do: 'cut',
        cut: {
          sides: s.direction === 'in' ? sides.reverse() : sides,
          oneWay: s.direction !== 'both',
        },
        ...lasting(s.for),
        kind: 'slow',
        degradation: degradationOf(s),
      };
    }
    case 'resign':
      return {
        do: 'resign',
        node: who(s.node),
        election: s.election,
        reason: 'released',
        to: null,
      };
    case 'handover':
      return {
        do: 'resign',
        node: who(s.node),
        election: s.election,
        reason: 'handover',
        to: s.to === null ? null : who(s.to),
      };
    default:
      return toPlan(STEP_FIELDS, s);
  }
}
