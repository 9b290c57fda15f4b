import { CALM_APPLICATION, NO_NOISE, type Noise, type Plan } from '../plan/plan.ts';
import type { RunSummary } from './summary.ts';

/**
 * What must stay the same while a plan shrinks: the first broken invariant, or else the verdict.
 */
export type Signature = string;

export const signatureOf = (row: RunSummary): Signature => row.invariant ?? row.verdict;

export interface Shrunk {
  readonly plan: Plan;
  readonly runs: number;
  readonly last: RunSummary;
}

/**
 * Makes a failing plan smaller, until nothing more can be left out: steps (delta debugging, Zeller
 * and Hildebrandt 2002), noise, clocks, jobs, nodes and durations. Leaving one part out does not
 * change the others, because each random decision is a hash of what it is about.
 *
 * @param run Runs plans and returns a summary of each, in order.
 */
export async function shrinkPlan(
  failing: Plan,
  run: (plans: readonly Plan[]) => Promise<readonly RunSummary[]>,
  onBetter: (plan: Plan, runs: number) => void = () => {},
): Promise<Shrunk> {
  const [first] = await run([failing]);
  const signature = signatureOf(first!);
  let best: Plan = failing;
  let last = first!;
  let runs = 1;
  const tryPlan = async (plan: Plan): Promise<boolean> => {
    const [row] = await run([plan]);
    runs += 1;
    if (row === undefined || row.verdict === 'pass' || signatureOf(row) !== signature) return false;
    best = plan;
    last = row;
    onBetter(plan, runs);
    return true;
  };

  // Whatever follows the violation cannot matter, so the run ends there.
  if (first!.invariant !== null)
    await tryPlan(endingAt(best, Math.min(best.calmUs, first!.simulatedUs + 1)));
  for (let changed = true; changed;) {
    const before = JSON.stringify(best);
    await fewerSteps(() => best, tryPlan);
    for (const simpler of simplifications(best)) await tryPlan(simpler(best));
    const fewest = Math.max(best.voters, best.replicas?.count ?? 1, best.replicas?.min ?? 1);
    for (let nodes = best.nodes.length - 1; nodes >= fewest; nodes -= 1)
      if (!(await tryPlan(withNodes(best, nodes)))) break;
    await shorter(() => best, tryPlan);
    changed = JSON.stringify(best) !== before;
  }
  return { plan: best, runs, last };
}

function endingAt(plan: Plan, calmUs: number): Plan {
  return {
    ...plan,
    calmUs,
    steps: plan.steps.filter((step) => step.when !== undefined || step.atUs < calmUs),
    endUs: plan.endUs - (plan.calmUs - calmUs),
  };
}

/** Leaves out steps (ddmin): first halves, then quarters, down to single ones. */
async function fewerSteps(
  best: () => Plan,
  tryPlan: (plan: Plan) => Promise<boolean>,
): Promise<void> {
  for (
    let chunk = Math.ceil(best().steps.length / 2);
    chunk >= 1;
    chunk = chunk === 1 ? 0 : Math.ceil(chunk / 2)
  ) {
    for (let from = 0; from < best().steps.length;) {
      const { steps } = best();
      const without = [...steps.slice(0, from), ...steps.slice(from + chunk)];
      if (!(await tryPlan({ ...best(), steps: without }))) from += chunk;
    }
  }
}

function simplifications(plan: Plan): ((plan: Plan) => Plan)[] {
  const noise = (Object.keys(NO_NOISE) as (keyof Noise)[])
    .filter((key) => plan.noise[key] !== NO_NOISE[key])
    .map((key) => (p: Plan): Plan => ({ ...p, noise: { ...p.noise, [key]: NO_NOISE[key] } }));
  return [
    (p) => ({ ...p, noise: NO_NOISE }),
    ...noise,
    (p) => ({ ...p, application: CALM_APPLICATION }),
    (p) => ({ ...p, lyingView: false }),
    ({ disaster: _, ...p }) => p,
    ({ otherVoters: _, ...p }) => p,
    ({ slowVoters: _, ...p }) => p,
    ({ slowVoterLink: _, ...p }) => p,
    ({ outage: _, ...p }) => p,
    ({ massLoss: _, ...p }) => p,
    ({ notices: _, ...p }) => p,
    ({ handOn: _, ...p }) => p,
    ({ earlierGrantUs: _, ...p }) => p,
    ({ mixedLeasesUs: _, ...p }) => p,
    ({ order: _, ...p }) => p,
    (p) => (needsStateDirs(p) ? p : { ...p, stateDirs: false }),
    (p) => ({ ...p, silentHosts: false }),
    ({ diskUs: _, ...p }) => p,
    ({ ownSeeds: _, ...p }) => p,
    ({ maxBlockUs: _, ...p }) => p,
    ({ queues: _, ...p }) => p,
    ({ longValues: _, ...p }) => p,
    ({ records: _, ...p }) => p,
    withFewerRecords,
    (p) => (p.replicas?.lookUpUs ? { ...p, replicas: { ...p.replicas, lookUpUs: 0 } } : p),
    (p) => (p.replicas?.cacheUs ? { ...p, replicas: { ...p.replicas, cacheUs: 0 } } : p),
    ({ saves: _, ...p }) => p,
    ({ replacesVoters: _, ...p }) => p,
    (p) => ({ ...p, nodes: p.nodes.map(({ hasWrongAddress: _, ...node }) => node) }),
    (p) => ({ ...p, nodes: p.nodes.map(({ hasNoStateDir: _, ...node }) => node) }),
    ({ turns: _, ...p }) => p,
    (p) => ({ ...p, elections: p.elections.slice(0, 1) }),
    (p) => ({ ...p, nodes: p.nodes.map((node) => ({ ...node, ratePpm: 0 })) }),
    (p) => ({ ...p, nodes: p.nodes.map((node) => ({ ...node, wallMs: 0, wallDrifts: true })) }),
    (p) => ({ ...p, nodes: p.nodes.map(({ wallTickUs: _, uptimeTickUs: __, ...node }) => node) }),
    (p) => ({ ...p, nodes: p.nodes.map((node) => ({ ...node, priority: 0 })) }),
    (p) => ({ ...p, nodes: p.nodes.map((node, i) => ({ ...node, startUs: i * 1_000 })) }),
  ];
}

function withFewerRecords(plan: Plan): Plan {
  const { records } = plan;
  return records === undefined
    ? plan
    : { ...plan, records: { ...records, names: Math.ceil(records.names / 2) } };
}

function needsStateDirs({ steps, disaster = false, handOn = false }: Plan): boolean {
  return (
    disaster || handOn || steps.some((step) => step.do === 'voters' || step.do.startsWith('disk-'))
  );
}

function withNodes(plan: Plan, count: number): Plan {
  const there = (index: unknown): boolean => typeof index !== 'number' || index < count;
  const steps = plan.steps
    .filter((step) => !('node' in step) || there(step.node))
    .map((step) => {
      if (step.do !== 'cut') return step;
      if ('partition' in step.cut) {
        const sides = step.cut.partition.map((side) => side.filter(there));
        return {
          ...step,
          cut: { ...step.cut, partition: sides.filter((side) => side.length > 0) },
        };
      }
      if ('sides' in step.cut)
        return {
          ...step,
          cut: {
            ...step.cut,
            sides: step.cut.sides.map((side) => side.filter(there)),
          },
        };
      return 'links' in step.cut
        ? { ...step, cut: { links: step.cut.links.filter(([a, b]) => there(a) && there(b)) } }
        : step;
    });
  return { ...plan, nodes: plan.nodes.slice(0, count), steps };
}

/** Halves durations and rounds times to tenths of a second, wherever the plan still fails. */
async function shorter(best: () => Plan, tryPlan: (plan: Plan) => Promise<boolean>): Promise<void> {
  for (let i = 0; i < best().steps.length; i += 1) {
    const step = best().steps[i]!;
    const replaced = (changed: object): Plan => ({
      ...best(),
      steps: best().steps.map((s, at) => (at === i ? { ...s, ...changed } : s)),
    });
    const rounded = Math.round(step.atUs / 100_000) * 100_000;
    if (rounded !== step.atUs && rounded < best().calmUs)
      await tryPlan(replaced({ atUs: rounded }));
    for (const field of ['forUs', 'downUs', 'offlineUs'] as const) {
      if (!(field in step)) continue;
      for (let value = (step as Record<string, unknown>)[field] as number; value > 20_000;) {
        value = Math.floor(value / 2 / 1_000) * 1_000;
        if (!(await tryPlan(replaced({ [field]: value })))) break;
      }
    }
  }
}
