import type * as v from 'valibot';
import { BellwetherError } from '../../src/common/errors.ts';
import { isNonVoting } from '../../src/node/options/options.ts';
import { checkOptions } from '../../src/node/options/validate.ts';
import { OF_FIXED_VOTERS } from '../plan/deployment.ts';
import { type Plan, type ReplicasPlan, TUNING, type Tuning, isFleet } from '../plan/plan.ts';
import { REPLICA_FIELDS, toPlan } from './fields.ts';
import type { node, scenarioSchema } from './scenario-schema.ts';

/* What a scenario says of its cluster in the words of `createNode`: options and roles. */

type Parsed = v.InferOutput<typeof scenarioSchema>;
type Nodes = readonly v.InferOutput<typeof node>[];

const DEFAULT_VOTERS = 5;

/** @returns Undefined if the preset is left as it is. */
export function tuningOf(scenario: Parsed): Tuning | undefined {
  const given = TUNING.filter((name) => scenario[name] !== undefined);
  if (given.length === 0) return undefined;
  return Object.fromEntries(given.map((name) => [name, scenario[name]]));
}

/** Lists what `createNode` would refuse. */
export function wrongOptions(scenario: Parsed): string[] {
  const { preset, maxBlock, maxBlockMs } = scenario;
  if (maxBlock !== undefined && maxBlockMs !== undefined)
    return ['maxBlock: means the same as maxBlockMs; leave one out'];
  try {
    checkOptions({
      preset,
      ...tuningOf(scenario),
      ...(maxBlockMs !== undefined && { maxBlockMs }),
    });
    return [];
  } catch (error) {
    if (!(error instanceof BellwetherError)) throw error;
    return error.details['problems'] as string[];
  }
}

const areAllMembers = (nodes: Nodes): boolean =>
  nodes.length > 0 && nodes.every(({ role }) => role === 'member');

export function defaultVoters(nodes: Nodes): number {
  if (areAllMembers(nodes)) return 0;
  const observer = nodes.findIndex(({ role }) => isNonVoting(role));
  const witness = nodes.findLastIndex(({ role }) => role === 'witness');
  return Math.min(
    observer < 0 ? nodes.length : Math.max(1, observer),
    Math.max(DEFAULT_VOTERS, witness + 1),
  );
}

/** @returns Undefined if the nodes are no replicas. */
export function replicasOf({ replicas, steps }: Parsed, nodes: number): ReplicasPlan | undefined {
  if (replicas !== undefined)
    return { count: replicas.min, ...toPlan(REPLICA_FIELDS, replicas) } as ReplicasPlan;
  if (!steps.some((step) => ['deploy', 'scale', 'observe'].includes(step.do))) return undefined;
  const min = Math.min(3, nodes);
  return { min, count: min, seedsListAll: false, dns: 'exact' };
}

export function wrongReplicas(plan: Omit<Plan, 'endUs'>): string[] {
  const { replicas, steps, nodes, voters } = plan;
  if (replicas === undefined) return [];
  const kinds = [...new Set(steps.map((step) => step.do))];
  const fixed = [
    ...kinds.filter((kind) => OF_FIXED_VOTERS.test(kind)).map((kind) => `the step \`${kind}\``),
    ...(['stateDirs', 'otherVoters', 'replacesVoters', 'ownSeeds'] as const).filter(
      (key) => plan[key],
    ),
    ...(plan.parts === undefined ? [] : ['parts']),
    ...(nodes.some(({ witness }) => witness) ? ['a role'] : []),
  ];
  const most = Math.max(replicas.min, replicas.count);
  return [
    ...fixed.map((what) => `replicas: cannot be combined with ${what}`),
    ...(most > nodes.length
      ? [`replicas: ${most} need as many nodes; there are ${nodes.length}`]
      : []),
    ...([1, 3, 5, 7].includes(voters) ? [] : ['voters: must be 1, 3, 5 or 7 with replicas']),
  ];
}

export function wrongRoles(nodes: Nodes, voters: number): string[] {
  if (areAllMembers(nodes))
    return voters === 0 ? [] : ['voters: all nodes have the role member, so leave it out'];
  const order = `the first ${voters === 1 ? 'node votes' : `${voters} nodes vote`}; list the voters first, and count them in \`voters\``;
  const wrong = nodes.flatMap(({ role }, i) => {
    if (isNonVoting(role) && i < voters)
      return [
        `nodes.${i}.role: ${role === 'member' ? 'a member' : 'an observer'} does not vote, but ${order}`,
      ];
    return role === 'witness' && i >= voters
      ? [`nodes.${i}.role: a witness votes, but only ${order}`]
      : [];
  });
  const hasNoCandidate =
    nodes.length > 0 && nodes.every(({ role = 'candidate' }) => role !== 'candidate');
  return hasNoCandidate ? [...wrong, 'nodes: none is a candidate, so nobody could lead'] : wrong;
}

const FEATURES_OF_VOTERS = [
  'turns',
  'handOn',
  'order',
  'disaster',
  'saves',
  'longValues',
  'records',
  'queues',
  'otherVoters',
  'slowVoters',
  'replacesVoters',
] as const;

/** Lists what would test nothing in a cluster without voters. */
export function wrongForFleet(plan: Omit<Plan, 'endUs'>): string[] {
  if (!isFleet(plan)) return [];
  const kinds = [...new Set(plan.steps.map((step) => step.do))];
  return [
    ...kinds
      .filter((kind) => kind === 'voters' || kind === 'overlap')
      .map((kind) => `the step \`${kind}\``),
    ...FEATURES_OF_VOTERS.filter((key) => plan[key]),
  ].map((what) => `role: all nodes are members, but ${what} needs voters`);
}
