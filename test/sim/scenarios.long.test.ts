import { describe, expect, it } from 'vitest';
import { BUGS, readScenario, scenarioNames } from '../../sim/harness/files.ts';
import type { Scenario } from '../../sim/scenario/scenario-schema.ts';
import { scenarioOfPlan } from '../../sim/scenario/scenario-of-plan.ts';
import { ScenarioError, planOfScenario } from '../../sim/scenario/scenario.ts';
import { answerOf } from '../../sim/run/answer.ts';
import { planOf, runPlan, tellRun } from '../../sim/index.ts';
import { DIRECTED } from '../directed/index.ts';

const names = scenarioNames();

describe('the scenarios that ship', () => {
  it('are at least forty, and each asks a question', () => {
    expect(names.length).toBeGreaterThanOrEqual(40);
    for (const name of names) expect(readScenario(name).question).toMatch(/\?$/);
  });

  it.each(names)('%s', (name) => {
    const { plan, answer } = readScenario(name);
    const result = runPlan(plan);
    expect(result.verdict, tellRun(result, `bellwether sim run ${name} --story`).join('\n')).toBe(
      'pass',
    );
    expect(answerOf(answer!, result)).toMatch(/^[A-Z0-9][^{}]*\.$/);
    expect(answerOf(answer!, result)).not.toMatch(/Infinity|NaN/);
  });

  it('give an answer with the numbers of the run, and none if the run failed', () => {
    const result = runPlan(readScenario('crash-leader').plan);
    expect(
      answerOf('{takeoverMs}, {tenures leader}, {lost-released resignation}.', {
        ...result,
        gaps: { ...result.gaps, longestUs: 1_849_999 },
      }),
    ).toBe('1.8 seconds, 2 leaders, no resignations.');
    expect(answerOf('{takeoverMs}.', { ...result, verdict: 'liveness' })).toBe(null);
  });
});

describe('failures that were found once', () => {
  const bugs = scenarioNames(BUGS);
  it('are kept as scenarios', () => expect(bugs.length).toBeGreaterThan(0));
  it.each(bugs)('do not come back: %s', (name) => {
    const result = runPlan(readScenario(name).plan);
    expect(result.verdict, tellRun(result, `bellwether sim run ${name} --story`).join('\n')).toBe(
      'pass',
    );
  });
});

describe('scripts', () => {
  it.each(DIRECTED.map(({ id, says, run }) => [id, says, run] as const))('%s: %s', (_, __, run) =>
    expect(run()).toBe(null),
  );
});

describe('the language of scenarios', () => {
  const base: Scenario = {
    name: 'x',
    question: 'Does this read?',
    nodes: 3,
    voters: 3,
    duration: '10s',
  };

  it('reports every mistake and where it is', () => {
    const read = (change: object): string => {
      try {
        planOfScenario({ ...base, ...change });
      } catch (error) {
        expect(error).toBeInstanceOf(ScenarioError);
        return (error as Error).message;
      }
      return '';
    };
    expect(read({})).toBe('');
    expect(read({ duratoin: '3s', duration: '10 parsecs' })).toContain(
      'unknown key "duratoin" (did you mean "duration"?)',
    );
    expect(read({ remarks: 'mine' })).toMatch(/^the file: unknown key "remarks" /);
    expect(read({ comment: 'mine' })).toBe('the file: unknown key "comment" (remove it)');
    expect(read({ duratoin: '3s', duration: '10 parsecs' })).toContain(
      'duration: must be a duration',
    );
    expect(read({ steps: [{ at: '1s', do: 'crash', node: 'n9' }] })).toContain(
      'steps.0: names a node that is not there',
    );
    const crash = (at: string, node: string): object => ({ at, do: 'crash', node });
    expect(read({ steps: [crash('5s', 'n9'), crash('1s', 'n1')] })).toBe(
      'steps.0: names a node that is not there: "n9"; there are n1, n2, n3, leader, old-leader and follower',
    );
    expect(read({ steps: [crash('10s', 'n1')] })).toContain('steps.0: would happen at 10s');
    const handover = { at: '1s', do: 'handover', node: 'leader', to: 'n6' };
    expect(read({ steps: [handover] })).toContain('steps.0: names a node that is not there');
    expect(read({ steps: [{ ...handover, to: 'n2', election: 'cron' }] })).toContain(
      'steps.0: there is no election',
    );
    expect(read({ expect: [{ measure: 'takeOverMs', atMost: 1 }] })).toContain(
      'expect.0.measure: there is no measure "takeOverMs"',
    );
    expect(read({ answer: '{takeOverMs}.' })).toContain('answer: there is no measure');
    expect(read({ marks: ['leader-crash'] })).toBe('');
    expect(read({ nodes: [{ rate: '20%' }], voters: 1 })).toContain('nodes.0.rate: beyond');
    expect(read({ voters: 5 })).toContain('voters: there are only 3 nodes');
    expect(read({ handOn: true })).toContain('handOn: needs stateDirs');
    expect(read({ disaster: true })).toContain('disaster: needs stateDirs');
    expect(read({ earlierLease: '1ms' })).toContain('earlierLease: must be longer than');
    expect(
      read({
        stateDirs: true,
        earlierLease: '10s',
        steps: [{ at: '1s', do: 'voters', node: 'n1', change: { remove: ['n3'] } }],
      }),
    ).toContain('earlierLease: the voters cannot change');
  });

  it(
    'can express the plan of every seed: written and read back, it gives the same run',
    { timeout: 60_000 },
    () => {
      for (let seed = 1; seed <= 60; seed += 1) {
        const plan = planOf(seed);
        const { plan: again } = planOfScenario(
          JSON.parse(JSON.stringify(scenarioOfPlan(plan, `seed-${seed}`, 'Is it the same run?'))),
        );
        expect({
          ...again,
          features: [],
          expect: [],
          marks: [],
          endUs: 0,
          noise: { ...again.noise, burstUs: 0, tailUs: 0, duplicateUs: 0, reorderUs: 0 },
          application: {},
        }).toEqual({
          ...plan,
          features: [],
          expect: [],
          marks: [],
          endUs: 0,
          noise: { ...plan.noise, burstUs: 0, tailUs: 0, duplicateUs: 0, reorderUs: 0 },
          application: {},
        });
        if (seed <= 6) expect(runPlan(again).traceHash).toBe(runPlan(plan).traceHash);
      }
    },
  );

  it('has steps that wait for an event, and steps that are repeated', () => {
    const { plan } = planOfScenario({
      ...base,
      steps: [
        { after: { event: 'elected', nth: 1, delay: '1s' }, do: 'crash', node: 'leader' },
        { at: '2s', every: '1s', until: '5s', do: 'tag', node: 'n1', value: 1 },
      ],
    });
    expect(plan.steps.filter((step) => step.do === 'tag').map((step) => step.atUs)).toEqual([
      2_000_000, 3_000_000, 4_000_000,
    ]);
    const result = runPlan({ ...plan, marks: ['leader-crash'] });
    expect(result.verdict).toBe('pass');
    expect(result.acquisitions).toBeGreaterThanOrEqual(2);
  });

  it('reports an expectation that was not met, and a mark that was never hit', () => {
    const missed = runPlan(
      planOfScenario({ ...base, expect: [{ measure: 'tenures', atMost: 0 }] }).plan,
    );
    expect(missed).toMatchObject({
      verdict: 'liveness',
      missed: ['tenures is 1, expected at most 0'],
    });
    expect(runPlan(planOfScenario({ ...base, marks: ['leader-crash'] }).plan)).toMatchObject({
      verdict: 'vacuous',
      missed: ["the mark 'leader-crash' was never hit"],
    });
  });
});
