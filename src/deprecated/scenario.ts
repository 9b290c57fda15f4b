import type { Leaders } from './options.ts';

/** The fields of a simulator's plan that release 0.1 had. */
export interface DeprecatedPlan {
  /** @deprecated Has no effect. Make the nodes that must not lead witnesses. */
  readonly leaders?: Leaders | undefined;
  /** @deprecated Has no effect: the first `voters` nodes vote. */
  readonly founding?: boolean | undefined;
  /** @deprecated Has no effect. */
  readonly reclaim?: boolean | undefined;
  /** @deprecated Has no effect: each voter has one vote. */
  readonly weights?: readonly number[] | undefined;
}

type Fields = Record<string, unknown>;

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const listIn = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);

/** Marks that only mechanisms of 0.1 could set. */
const FORMER_MARKS: readonly unknown[] = [
  'founded',
  'reclaim',
  'roll',
  'voter-cold-start',
  'voter-read',
];

/**
 * Rewrites a scenario file of release 0.1. Anything that is wrong in it stays, for the schema to
 * report.
 *
 * @returns The scenario, and the names of what was left out.
 */
export function currentScenario(json: unknown): { scenario: unknown; ignored: readonly string[] } {
  if (!isObject(json)) return { scenario: json, ignored: [] };
  const scenario = JSON.parse(JSON.stringify(json)) as Fields;
  const ignored = new Set<string>();
  const drop = (from: Fields, key: string): void => {
    if (key in from) ignored.add(key);
    delete from[key];
  };

  for (const key of ['reclaim', 'founding', 'weights']) drop(scenario, key);
  if (isObject(scenario['order'])) drop(scenario['order'], 'fair');
  if (scenario['leaders'] === 'voters') makeOthersWitnesses(scenario);
  if (scenario['leaders'] === 'voters' || scenario['leaders'] === 'any') delete scenario['leaders'];

  for (const step of listIn(scenario['steps'])) {
    if (!isObject(step) || !isObject(step['change'])) continue;
    drop(step['change'], 'weigh');
    rename(step['change'], 'exclude', 'remove');
    rename(step['change'], 'include', 'add');
  }

  for (const key of ['marks', 'expect']) {
    if (!Array.isArray(scenario[key])) continue;
    scenario[key] = listIn(scenario[key]).filter((one) => {
      const mark = isObject(one) ? one['measure'] : one;
      if (FORMER_MARKS.includes(mark)) ignored.add(`the mark ${mark as string}`);
      return !FORMER_MARKS.includes(mark);
    });
  }
  return { scenario, ignored: [...ignored] };
}

/** In the simulator a witness is any node that never leads. */
function makeOthersWitnesses(scenario: Fields): void {
  const { nodes, voters } = scenario;
  if (typeof voters !== 'number') return;
  const isCount = Number.isInteger(nodes) && Number(nodes) <= 64;
  const list: unknown = isCount ? Array.from({ length: Number(nodes) }, () => ({})) : nodes;
  if (!Array.isArray(list)) return;
  scenario['nodes'] = list.map((node: unknown, i) =>
    i >= voters && isObject(node) ? { ...node, witness: true } : node,
  );
}

function rename(change: Fields, former: string, present: string): void {
  if (!Array.isArray(change[former])) return;
  change[present] = [...listIn(change[present]), ...listIn(change[former])];
  delete change[former];
}
