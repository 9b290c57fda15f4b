import { describe, expect, it } from 'vitest';
import { tellRun } from '../../sim/index.ts';
import { measure } from '../../sim/run/measures.ts';
import { warningsOf } from '../../sim/run/report.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { NetworkState, cutOffSpans } from '../../sim/timeline/network.ts';
import { recordPlan } from '../../sim/timeline/record-plan.ts';

/** n1 leads, unless a step changes that. */
function run(steps, more = {}) {
  const { plan } = planOfScenario({
    nodes: [{ priority: 1 }, {}, {}],
    steps,
    duration: '16s',
    expect: [{ measure: 'tenures', atLeast: 1 }], // leaves out the closing faults
    ...more,
  });
  const { result, report } = recordPlan(plan, {});
  return { result, report, summary: tellRun(result, '').join('\n') };
}

const ONE_LINK = { at: '4s', do: 'cut', sides: ['n1', 'n2'], for: '10s' };
const unknownMs = (...args) => measure('leaderUnknownMs', run(...args).result);

describe('the measure leaderUnknownMs', { tags: 'slow' }, () => {
  it('leaves out a node that is cut off, paused or no candidate, and one broken link is brief', () => {
    expect(unknownMs([{ at: '4s', do: 'isolate', node: 'n2', for: '10s' }])).toBeLessThan(500);
    expect(unknownMs([{ at: '4s', do: 'pause', node: 'n2', for: '10s' }])).toBeLessThan(500);
    expect(unknownMs([ONE_LINK])).toBeLessThan(500);
  });

  it('shows a slow link, in the summary and the report, and can be bounded', () => {
    const steps = [
      { at: '3s', do: 'degrade', node: 'n4', delay: '300ms' },
      { at: '6s', do: 'crash', node: 'leader' },
    ];
    const nodes = (last) => [{}, {}, {}, last];
    const bound = [{ measure: 'leaderUnknownMs', atMost: 150 }];
    const { result, report, summary } = run(steps, {
      nodes: nodes({ priority: -1 }),
      voters: 3,
      expect: bound,
    });
    expect(result.missed).toEqual([expect.stringMatching(/^leaderUnknownMs is [34]\d\d/)]);
    expect(summary).toMatch(/knew the leader within [34]\d\d ms \(n4,/);
    expect(report.figures.find(({ label }) => label === 'Leader unknown').value).toMatch(
      /^[34]\d\d ms/,
    );
    expect(unknownMs(steps, { nodes: nodes({ role: 'observer' }), voters: 3 })).toBeLessThan(150);
  });
});

describe('the count of false failures', { tags: 'slow' }, () => {
  it('leaves out members that were dead, paused or cut off', () => {
    for (const step of [
      { do: 'restart', down: '8s' },
      { do: 'pause', for: '8s' },
      { do: 'isolate', for: '8s' },
    ]) {
      const { result, summary } = run([{ at: '4s', node: 'n2', ...step }]);
      expect(result.marks['held-failed']).toBeGreaterThan(0);
      expect(summary).toContain('no `failed` events about members that were running and reachable');
    }
  });

  it('has a member behind a lossy link', () => {
    const { result, report } = run([
      { at: '4s', do: 'degrade', node: 'n2', loss: '97%', for: '10s' },
    ]);
    expect(measure('falseFailures', result)).toBe(result.marks['held-failed']);
    expect(report.figures.map(({ label }) => label)).toContain('False failures');
  });
});

describe('the step handover', () => {
  const warnings = (fault, to) =>
    warningsOf(run([fault, { at: '9s', do: 'handover', node: 'leader', to }]).result);

  it.each([
    [ONE_LINK, 'n2', 'too few voters reach both n1 and n2'],
    [{ at: '4s', do: 'crash', node: 'n2' }, 'n2', 'n2 is no running candidate with a quorum'],
    [{ at: '4s', do: 'degrade', node: 'n1', delay: '300ms' }, 'n2', 'within a renewal time'],
  ])('warns where the call would reject (%#)', (fault, to, why) => {
    expect(warnings(fault, to)).toEqual([expect.stringMatching(`ERR_HANDOVER.*${why}`)]);
  });

  it('warns if there is no standby, and not where the call works', () => {
    const step = { at: '9s', do: 'handover', node: 'leader' };
    const alone = run([step], { nodes: [{}, { role: 'witness' }, { role: 'witness' }] });
    expect(warningsOf(alone.result)).toEqual([expect.stringContaining('n1 knows of no standby')]);
    expect(warnings(ONE_LINK, null)).toEqual([]);
    expect(warnings(ONE_LINK, 'n3')).toEqual([]);
  });
});

describe('the network of a report', () => {
  it('cuts a node off only while it has no quorum', () => {
    const { report } = run([
      ONE_LINK,
      { at: '6s', do: 'cut-links', links: [['n3', 'n2']], for: '2s' },
      { at: '10s', do: 'restart', node: 'n3', down: '1s' },
    ]);
    const spans = cutOffSpans(report.timeline).map(({ nodes, fromMs, toMs }) => [
      ...nodes,
      fromMs,
      toMs,
    ]);
    expect(spans).toEqual([
      ['n2', 6_000, 8_000],
      ['n1', 10_000, 11_000],
      ['n2', 10_000, 11_000],
    ]);
  });

  it('adds up the faults of each direction of a link', () => {
    const bad = { at: '4s', do: 'degrade', node: 'n1', peer: 'n2', direction: 'out' };
    const { timeline } = run([
      { ...bad, delay: '100ms', loss: '50%' },
      { ...bad, loss: '50%' },
      { ...bad, peer: 'n3', loss: '100%' },
      { ...ONE_LINK, kind: 'slow' },
    ]).report;
    const network = new NetworkState(timeline.nodes, timeline.faults);
    expect(network.harmOf('n1', 'n2')).toEqual({ isDown: false, delayMs: 500, loss: 0.75 });
    expect(network.harmOf('n2', 'n1')).toEqual({ isDown: false, delayMs: 400, loss: 0 });
    expect([network.harmOf('n1', 'n3').isDown, network.harmOf('n3', 'n1').isDown]).toEqual([
      true,
      false,
    ]);
  });
});
