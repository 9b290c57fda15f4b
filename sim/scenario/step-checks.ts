import { LINK_DELAY_MAX_MS } from '../kernel/degraded-links.ts';
import { type Plan, isFleet } from '../plan/plan.ts';
import { us } from './fields.ts';
import { type NodeNames, isRole } from './node-names.ts';
import type { StepIn } from './step-schema.ts';
import { type StepOf, degradationOf, isOfLinks } from './steps.ts';

type Unfinished = Omit<Plan, 'endUs'>;

/** Lists the mistakes in the steps. Each line names the step by its place in the file. */
export const wrongSteps = (
  steps: readonly StepIn[],
  plan: Unfinished,
  names: NodeNames,
): string[] =>
  steps.flatMap((step, i) =>
    [...wrongInAny(step, plan, names), ...wrongInKind(step, plan, names)].map(
      (problem) => `steps.${i}${problem}`,
    ),
  );

function wrongInAny(step: StepIn, plan: Unfinished, names: NodeNames): string[] {
  const named = namedIn(step);
  const unknown = named.find((name) => names.targetsOf(name).length === 0);
  const isLate = step.after === undefined && us(step.at ?? '0us') >= plan.calmUs;
  const isEndless = isOfLinks(step) && step.every !== undefined && step.for === undefined;
  return [
    unknown !== undefined &&
      `: names a node that is not there: "${unknown}"; there are ${names.choices}`,
    isFleet(plan) &&
      named.some((name) => name === 'leader' || name === 'old-leader') &&
      `: members have no leader; name a node, such as ${plan.nodes[0]?.name}`,
    isLate && `: would happen at ${step.at}, but \`duration\` has ended by then`,
    'election' in step &&
      !plan.elections.includes(step.election) &&
      ': there is no election of that name in `elections`',
    isEndless &&
      `: a ${step.do === 'degrade' ? 'degraded link' : 'cut'} that repeats needs \`for\``,
  ].filter((problem) => problem !== false);
}

/** The nodes, groups and roles that must exist. */
function namedIn(step: StepIn): string[] {
  if ('sides' in step) return step.sides.flat().filter((name) => name !== 'rest');
  if ('links' in step) return step.links.flat();
  if (!('node' in step)) return [];
  if (step.do === 'degrade') return [step.node, step.peer ?? step.node];
  if (step.do === 'handover') return [step.node, step.to ?? step.node];
  if (step.do !== 'voters') return [step.node];
  const { add = [], remove = [], replace = {} } = step.change;
  const changed = [...add, ...remove, ...Object.entries(replace).flat()];
  // A change may name a voter that never comes, such as n9 among five nodes.
  return [step.node, ...changed.filter((name) => !/^n[1-9][0-9]*$/.test(name))];
}

function wrongInKind(step: StepIn, { nodes }: Unfinished, names: NodeNames): string[] {
  switch (step.do) {
    case 'partition':
      return wrongSides(step.sides, nodes.length, names);
    case 'cut':
      return step.sides
        .flat()
        .some((name) => isRole(name) || name === 'rest' || names.isGroup(name))
        ? wrongSides(step.sides, nodes.length, names)
        : [];
    case 'cut-links':
      return step.links.some(([a, b]) => a === b && isRole(a))
        ? ['.links: a role means the same node at both ends; to part two followers, use `cut`']
        : [];
    case 'isolate':
      return step.company > 0 && names.isGroup(step.node)
        ? ['.company: is for one node; to cut off a group with other nodes, use `partition`']
        : [];
    case 'degrade':
      return wrongDegrade(step);
    case 'voters':
      return Object.entries(step.change.replace ?? {})
        .filter(([a, b]) => names.membersOf(a).length !== names.membersOf(b).length)
        .map(([a, b]) => `.change.replace: ${a} and ${b} must have the same number of nodes`);
    default:
      return [];
  }
}

function wrongDegrade(step: StepOf<'degrade'>): string[] {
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

function wrongSides(
  sides: readonly (string | string[])[],
  nodes: number,
  names: NodeNames,
): string[] {
  const given = sides.flat();
  const twice = given.find((one, i) => one !== 'follower' && given.indexOf(one) !== i);
  if (twice !== undefined) return [`.sides: ${twice} is named twice`];
  const members = names
    .sidesOf(sides)
    .flat()
    .filter((one) => one !== 'rest');
  // A leader is taken from the side that names it or its group, so it needs no node of its own.
  const count = members.filter((one) => one !== 'leader' && one !== 'old-leader').length;
  if (count > nodes) return [`.sides: names ${count} nodes, but there are only ${nodes}`];
  const hasOneSide = sides.length === 1 && (members.length >= nodes || given.includes('rest'));
  return hasOneSide ? ['.sides: all nodes are on one side, so nothing would be cut'] : [];
}
