import { describe, expect, it } from 'vitest';
import { runPlan } from '../../sim/index.ts';
import { reportedAnswerOf } from '../../sim/run/answer.ts';
import { tellRun } from '../../sim/run/report.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { cutFault } from '../../sim/timeline/cut-fault.ts';
import { recordRun } from '../../sim/timeline/recorded-run.ts';

const planOf = (steps: object[]) =>
  planOfScenario({ name: 'words', nodes: 5, duration: '20s', steps }).plan;
const ISOLATE = { at: '5s', do: 'isolate', node: 'leader', for: '10s' };

describe('a report', { tags: 'slow' }, () => {
  it('says that the leaders which an answer counts led in turn', async () => {
    const answer = 'There were {tenures leader}.';
    const { report, result } = await recordRun(planOf([ISOLATE]), { answer });
    expect(report.verdict).toMatch(
      /^There were \d leaders\. The leaders led in turn, never at once\.$/,
    );
    expect(reportedAnswerOf('Yes.', result)).toBe('Yes.');
    expect(reportedAnswerOf('{tenures leader}.', { ...result, acquisitions: 1 })).toBe(
      'One leader.',
    );
  });

  it('tells events in sentences, which do not change the hash of the run', async () => {
    const plan = planOf([ISOLATE]);
    const { report, result } = await recordRun(plan, {}, { trace: 'story' });
    for (const lines of [report.timeline.notes, result.story]) {
      const text = lines.map((line) => line.text).join('\n');
      expect(text).toMatch(/^n\d is a member of the cluster$/m);
      expect(text).toMatch(
        /^n\d stops leading 'leader', term \d+, because too few voters answered$/m,
      );
      expect(text).not.toMatch(/ is (minority|joined|isolated)$|: no-quorum$|undefined/m);
    }
    expect(result.traceHash).toBe(runPlan(plan).traceHash);
  });

  it('does not count on a node that is down to join two sides', () => {
    const sides = [
      ['n1', 'n2'],
      ['n3', 'n4'],
    ];
    const steps = [
      { at: '5s', do: 'crash', node: 'n5' },
      { at: '10s', do: 'cut', sides, for: '5s' },
    ];
    const text = tellRun(runPlan(planOf(steps)), '')
      .join('\n')
      .replaceAll(' (the leader)', '');
    expect(text).toMatch(/at 10 seconds: no direct links: n1 and n2 \| n3 and n4(;|$)/m);
  });

  it('claims no recovery that was excused, and no single leader where each partition has one', () => {
    const result = runPlan(planOf([]));
    const verdictOf = (more: object) => tellRun({ ...result, ...more }, '').at(-1);
    expect(verdictOf({ excuse: 'no voter runs' })).toBe(
      'PASS: there were never two leaders at once. The cluster could not recover: no voter runs.',
    );
    expect(verdictOf({ plan: { ...result.plan, parts: ['cache'] } })).toContain(
      'except where each partition is to have its own',
    );
  });
});

it('does not call a node cut off from others while a further one may relay', () => {
  const pairs = [
    [0, 1],
    [0, 2],
    [1, 0],
    [2, 0],
  ] as const;
  expect(
    cutFault(
      pairs,
      'stop',
      ['a', 'b', 'c', 'd'].map((name) => ({ name })),
    ).text,
  ).toBe('no direct links: a | b and c');
});
