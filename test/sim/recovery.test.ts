import { expect, it } from 'vitest';
import { tellRun } from '../../sim/run/report.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { recordPlan } from '../../sim/timeline/record-plan.ts';

function run(steps, more = {}) {
  // A scenario with an expectation gets no further faults from the simulator.
  const bounds = [{ measure: 'leaderlessMs', atLeast: 0 }];
  const { plan } = planOfScenario({ preset: 'wan', nodes: 3, duration: '2min', steps, ...more });
  const { result, report } = recordPlan({ ...plan, expect: bounds }, {});
  return { result, shown: report.figures.find(({ label }) => label === 'Recovery').value };
}

const OUTAGE = ['n1', 'n2', 'n3'].map((node) => ({
  at: '30s',
  do: 'power-cut',
  node,
  down: '30s',
}));

it.each([
  ['long before the end of the scenario', OUTAGE, {}],
  ['shortly before it', OUTAGE, { duration: '64s' }],
  ['with the scenario', OUTAGE, { duration: '60s' }],
  ['on a lossy network', OUTAGE, { network: { loss: '1%' } }],
  ['before a leader resigns', [...OUTAGE, { at: '100s', do: 'resign', node: 'leader' }], {}],
])('the recovery counts from the end of an outage that ends %s', (_, steps, more) => {
  const { result, shown } = run(steps, more);
  const leaderlessUs = result.failoverUs - 30_000_000;
  expect(leaderlessUs).toBeGreaterThan(10_000_000);
  expect(result.recoveryUs).toBeGreaterThanOrEqual(leaderlessUs);
  expect(result.recoveryUs).toBeLessThan(leaderlessUs + 1_000_000);
  expect(shown).toMatch(/^1[01](\.\d+)?\ss$/);
  expect(tellRun(result, '').join('\n')).toMatch(
    / 1[01](\.\d)? seconds after the last fault ended/,
  );
});

it('the recovery is at once if nobody has noticed the last fault', () => {
  expect(run([...OUTAGE, { at: '100s', do: 'pause', node: 'n1', for: '5ms' }]).shown).toBe(
    'at once',
  );
});

it('a run without faults has no recovery', () => expect(run([]).shown).toBe('–'));
