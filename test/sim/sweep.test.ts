import { describe, expect, it } from 'vitest';
import { internalError } from '../../sim/harness/summary.ts';
import { sweepFigures } from '../../sim/harness/sweep-figures.ts';
import { runPlan } from '../../sim/index.ts';
import { underSeed } from '../../sim/plan/reseed.ts';
import { warningsOf } from '../../sim/run/report.ts';
import { scenarioOfPlan } from '../../sim/scenario/scenario-of-plan.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';

const SEEDS = Array.from({ length: 16 }, (_, i) => i + 1);
const planOf = (more: object) =>
  planOfScenario({ nodes: 3, duration: '4s', expect: [{ measure: 'tenures' }], ...more }).plan;
const runsOf = (more: object) => SEEDS.map((seed) => runPlan(underSeed(planOf(more), seed)));

describe('the seeds of a scenario', { tags: 'slow' }, () => {
  it.each<[object, string[]]>([
    [{}, ['n1', 'n2', 'n3']],
    [{ nodes: [{}, { priority: 1 }, { priority: 1 }] }, ['n2', 'n3']],
    [{ role: 'member', parts: ['cache'] }, ['n1', 'n2', 'n3']],
    [{ role: 'member', parts: ['cache'], nodes: [{ priority: -1 }, {}, {}] }, ['n2', 'n3']],
  ])('vary who leads among equals: %j', (more, leaders) => {
    const firsts = runsOf(more).map(({ ledBy }) => ledBy![0]);
    expect(new Set(firsts)).toEqual(new Set(leaders));
  });

  it('strike at any point between two renewals, and cut no fault short', () => {
    const steps = [{ at: '5s', do: 'restart', node: 'leader', down: '3s' }];
    const runs = runsOf({ steps, duration: '8s' });
    const failoversMs = runs.map(({ failoverUs }) => failoverUs! / 1_000);
    expect(Math.max(...failoversMs) - Math.min(...failoversMs)).toBeGreaterThan(200);
    expect(runs.flatMap(warningsOf)).toEqual([]);
  });

  it("leave the scenario's own run as it is", () => {
    const plan = planOf({ seed: 7 });
    expect(underSeed(plan)).toBe(plan);
    expect(underSeed(plan, 7)).toBe(plan);
  });

  it('give runs that a kept file repeats', () => {
    const plan = underSeed(planOf({ steps: [{ at: '3s', do: 'isolate', node: 'n1' }] }), 5);
    const kept = planOfScenario(scenarioOfPlan(plan, 'again', 'Is it the same?')).plan;
    expect(runPlan(kept).traceHash).toBe(runPlan(plan).traceHash);
  });
});

describe('the figures of a sweep', () => {
  const plan = planOf({ nodes: [{ group: 'east' }, {}, { role: 'witness' }] });
  const row = (seed: number, failoverMs: number, leaderlessMs: number, ...ledBy: string[]) => ({
    ...internalError(seed, ''),
    figures: { failoverUs: 1_000 * failoverMs, leaderlessUs: 1_000 * leaderlessMs, ledBy },
  });

  it('are those of the runs that had a failover, or no leader', () => {
    const rows = [
      row(4, 900, 30, 'n1', 'n2'),
      row(2, 0, 0, 'n2'),
      row(3, 100, 10, 'n1', 'n2'),
      row(1, 0, 70, 'n1'),
    ];
    expect(sweepFigures(rows, plan)).toEqual({
      failover: { runs: 2, medianMs: 500, worstMs: 900, worstSeed: 4 },
      leaderless: { runs: 3, medianMs: 30, worstMs: 70, worstSeed: 1 },
      leaders: [
        { node: 'n1', group: 'east', firstIn: 3, ledIn: 3 },
        { node: 'n2', group: null, firstIn: 1, ledIn: 3 },
      ],
      worstSeed: 4,
    });
  });

  it('name as the worst run one without a leader, or none', () => {
    expect(sweepFigures([row(1, 0, 0, 'n1'), row(2, 0, 5)], plan).worstSeed).toBe(2);
    expect(sweepFigures([row(1, 0, 0, 'n1')], plan).worstSeed).toBe(null);
  });
});
