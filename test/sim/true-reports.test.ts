import { describe, expect, it } from 'vitest';
import { summaryOf, sweepReport } from '../../sim/harness/summary.ts';
import { runPlan, tellRun } from '../../sim/index.ts';
import { underSeed } from '../../sim/plan/reseed.ts';
import { reportedAnswerOf } from '../../sim/run/answer.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { recordPlan } from '../../sim/timeline/record-plan.ts';

const planOf = (more: object) =>
  planOfScenario({ nodes: 3, duration: '12s', expect: [{ measure: 'tenures' }], ...more }).plan;
const textOf = (plan) => tellRun(runPlan(plan), '').join('\n');

describe('the report of a scenario', { tags: 'slow' }, () => {
  it("gives the last tenure no end from the simulator's own faults", () => {
    const steps = [{ at: '5s', do: 'isolate', node: 'leader', for: '4s' }];
    const { tenures } = recordPlan(planOf({ steps, expect: [] }), {}).report.timeline;
    expect(tenures[0]).toMatchObject({ reason: 'no-quorum' });
    expect(Object.keys(tenures.at(-1)!)).toEqual(['election', 'node', 'term', 'fromMs', 'toMs']);
  });

  it('names a seed in the file apart from one that varies the file', () => {
    const [written, varied] = [planOf({ seed: 18 }), underSeed(planOf({}), 18)];
    expect(textOf(written)).toContain('lan, seed 18\n');
    expect(textOf(varied)).toContain('lan, varied by seed 18\n');
    expect(JSON.stringify(recordPlan(varied, {}).report.figures)).toContain('varied by seed 18');
  });

  it('counts a node that is elected again as one leader', () => {
    const result = runPlan(
      planOf({
        nodes: [{}, { role: 'witness' }, { role: 'witness' }],
        steps: [{ at: '5s', every: '8s', do: 'isolate', node: 'n1', for: '4s' }],
        duration: '27s',
      }),
    );
    expect(tellRun(result, '').join('\n')).toMatch(/leaders +one, elected 4 times, first after/);
    expect(reportedAnswerOf('It had {leaders leader}.', result)).toBe(
      'It had one leader. Only n1 led.',
    );
  });

  it('of a sweep has the worst failure first', () => {
    const steps = [{ at: '5s', do: 'crash', node: 'leader' }];
    const plan = planOf({ steps, expect: [{ measure: 'failoverMs', atMost: 100 }] });
    const rows = Array.from({ length: 8 }, (_, i) => summaryOf(runPlan(underSeed(plan, i + 1))));
    const longest = rows.toSorted((a, b) => b.figures!.failoverUs - a.figures!.failoverUs);
    expect(longest[0]!.seed).not.toBe(1);
    expect(sweepReport(rows).failures).toEqual(longest);
  });
});
