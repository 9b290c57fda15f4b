import { describe, expect, it } from 'vitest';
import { summaryOf } from '../../sim/harness/summary.ts';
import { runPlan, simulate, tellRun } from '../../sim/index.ts';
import { CLOSING, storyOf } from '../../sim/run/closing.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { recordPlan } from '../../sim/timeline/record-plan.ts';

describe('a run whose leader has a slow clock and is cut off', () => {
  const scenarioWith = (rate: string, more = {}) => ({
    nodes: 3,
    duration: '12s',
    steps: [
      { at: '4s', do: 'drift' as const, node: 'leader', rate },
      { at: '7s', do: 'isolate' as const, node: 'leader', for: '4s' },
    ],
    expect: [{ measure: 'tenures' }],
    ...more,
  });

  it.each([
    ['-6%', 'PASS', '6% slow'],
    ['20%', 'PASS', '20% fast'],
    ['-50%', 'FAIL', '50% slow'],
  ])('is outside the guarantees at %s, in each verdict', async (rate, word, how) => {
    const scenario = scenarioWith(rate);
    const { result, report } = recordPlan(planOfScenario(scenario).plan, {});
    const why = `the clock of ${result.ledBy![0]} runs ${how}, and driftPpm allows for 5%`;
    expect(tellRun(result, '').join('\n')).toContain(
      `${word}, but outside the guarantees (${why}): `,
    );
    expect(report).toMatchObject({ outcome: word.toLowerCase(), outside: why });
    expect(summaryOf(result).outsideGuarantees).toBe(why);
    const { verdict } = await simulate({ scenario, resources: {}, job: ({ sleep }) => sleep(10) });
    expect(verdict).toContain(`but the run is outside the guarantees: ${why}`);
  });

  it.each([
    ['-5%', {}],
    ['-8%', { driftPpm: 80_000 }],
  ])('is within them at %s with %j', (rate, more) => {
    const { result, report } = recordPlan(planOfScenario(scenarioWith(rate, more)).plan, {});
    expect(tellRun(result, '').at(-1)).toMatch(/^PASS: /);
    expect(report).not.toHaveProperty('outside');
  });
});

it('replicas whose seeds hide some of them are outside the guarantees', () => {
  const scenario = { nodes: 3, replicas: { min: 3, dns: 'reachable' }, duration: '1s' };
  const { plan } = planOfScenario({ ...scenario, expect: [{ measure: 'tenures' }] });
  expect(tellRun(runPlan(plan), '').at(-1)).toContain('outside the guarantees (the seeds do not');
});

describe("the simulator's own faults after a scenario", () => {
  const FAULT = /crashes|is paused|stands still|left out|deploy/;
  const run = (more: object) =>
    runPlan(planOfScenario({ preset: 'loopback', duration: '2s', ...more }).plan, {
      trace: 'story',
    });

  it.each([{ seed: 1 }, { seed: 2 }, { seed: 3 }, { nodes: 4, replicas: { min: 3 } }])(
    'are neither in its story nor in the counts of a sweep: %j',
    (more) => {
      const result = run(more);
      expect(result.story.some(({ text }) => FAULT.test(text))).toBe(true);
      expect(storyOf(result).filter(({ text }) => FAULT.test(text))).toEqual([]);
      expect(storyOf(result).map(({ text }) => text)).toContain('nothing goes wrong from here on');
      const { marks, simulatedUs } = summaryOf(result);
      expect(marks['elected']).toBe(result.acquisitions);
      expect(Object.keys(marks).join()).not.toMatch(/core|deployed|held-/);
      expect(simulatedUs).toBeLessThan(result.simulatedUs);
    },
  );

  it('are told under a heading if they have broken something', () => {
    const passed = run({});
    const violation = { id: 'live.L6', atUs: passed.simulatedUs, words: 'it broke' } as const;
    const result = { ...passed, verdict: 'safety', violations: [violation] } as const;
    const texts = storyOf(result).map(({ text }) => text);
    expect(texts.indexOf(CLOSING)).toBe(storyOf(passed).length);
    expect(texts).toHaveLength(passed.story.length + 1);
    expect(tellRun(result, '').at(-2)).toContain("in the simulator's own checks");
    expect(summaryOf(result).words).toBe("it broke (in the simulator's own checks)");
  });
});

it('the story gives times and rates as people write them', () => {
  const steps = [
    { at: '1s', do: 'wall', node: 'n1', step: '-1h' },
    { at: '1s', do: 'drift', node: 'n1', rate: '-2%' },
    { at: '1s', do: 'pause', node: 'n2', for: '1h' },
    { at: '1s', do: 'slow', node: 'n3', for: '5min', each: '2ms' },
    { at: '1s', do: 'disk-full', node: 'n3', for: '5min' },
    { at: '1s', do: 'isolate', node: 'n4', for: '1500ms' },
  ];
  const { plan } = planOfScenario({ steps, duration: '2s', expect: [{ measure: 'tenures' }] });
  const text = runPlan(plan, { trace: 'story' })
    .story.map((line) => line.text)
    .join('\n');
  expect(text).toMatch(
    /is set 1 h back\n.*runs 2% slow\n.*paused for 1 h\n.*for 5 min\n.*for 5 min\ncut for 1\.5 s: n4→n1/,
  );
  expect(text).not.toMatch(/ppm|[0-9]{4} ms/);
});
