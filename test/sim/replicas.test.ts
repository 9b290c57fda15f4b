import { expect, it, vi } from 'vitest';
import { planOf } from '../../sim/plan/generate.ts';
import { scenarioOfPlan } from '../../sim/scenario/scenario-of-plan.ts';
import { runPlan } from '../../sim/run/run.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { QuietPeriod } from '../../src/node/replicas/quiet-period.ts';

/** The three replicas are cut off, and three more start on the other side. */
const splitWith = (dns: string) =>
  runPlan(
    planOfScenario({
      preset: 'loopback',
      nodes: 6,
      replicas: { min: 3, dns },
      steps: [
        { at: '12s', do: 'partition', sides: [['n1', 'n2', 'n3'], 'rest'] },
        { at: '13s', do: 'scale', to: 6 },
      ],
      duration: '25s',
    }).plan,
  );

it.each(['exact', 'cached', 'partial'])(
  'there is one leader while %s DNS keeps the condition',
  { tags: 'slow' },
  (dns) => {
    expect(splitWith(dns)).toMatchObject({ verdict: 'pass', violations: [] });
  },
);

it('the simulator finds two leaders if DNS lists only the replicas that it reaches', () => {
  const { verdict, violations } = splitWith('reachable');
  expect(verdict).toBe('safety');
  expect(violations[0].words).toMatch(/could each elect a leader/);
});

it('a voter that restarts in place is not taken for one that has lost its state', () => {
  const steps = [{ at: '5s', do: 'restart', node: 'n2', down: '100ms' }];
  const short = { preset: 'loopback', duration: '8s', expect: [{ measure: 'tenures' }] };
  const { plan } = planOfScenario({ nodes: 3, replicas: { min: 3 }, steps, ...short });
  expect(runPlan(plan)).toMatchObject({ verdict: 'pass', violations: [] });
});

it('it finds replicas that take longer to begin than the guarantees allow', () => {
  vi.spyOn(QuietPeriod.prototype, 'endMs').mockReturnValue(Infinity);
  const replicas = { min: 1, seedsListAll: true, cache: '35s' };
  const { plan } = planOfScenario({ nodes: 1, replicas, steps: [], duration: '1s' });
  expect(runPlan(plan).violations).toMatchObject([{ id: 'live.L15', atUs: 91_500_000 }]);
});

it('a failure can be kept as a scenario, with its caches and observers', () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const drawn = planOf(seed, { hasReplicas: true });
    const { plan } = planOfScenario(scenarioOfPlan(drawn, 'kept', 'Why did it fail?'));
    expect([plan.replicas, plan.steps]).toEqual([drawn.replicas, drawn.steps]);
  }
});

it.each([
  [{ stateDirs: true, steps: [{ at: '1s', do: 'deploy' }] }, 'cannot be combined with stateDirs'],
  [{ nodes: 2, replicas: { min: 3 } }, '3 need as many nodes'],
])('the scenario %j is refused', (scenario, words) => {
  expect(() => planOfScenario({ steps: [], ...scenario })).toThrow(words);
});
