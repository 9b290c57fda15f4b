import { describe, expect, it } from 'vitest';
import { runPlan, tellRun } from '../../sim/index.ts';
import { NO_NOISE } from '../../sim/plan/plan.ts';
import { readScenario } from '../../sim/harness/files.ts';
import { scenarioOfPlan } from '../../sim/scenario/scenario-of-plan.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import type { World } from '../../sim/world/world.ts';
import { Links } from '../../sim/world/links.ts';

/** n3 leads from the start. */
const BASE = {
  preset: 'loopback',
  nodes: [{}, {}, { priority: 1 }],
  network: { delay: '1ms', jitter: '0us' },
  duration: '5s',
  expect: [{ measure: 'tenures' }],
};
const degrade = (step: object) => ({ at: '2s', do: 'degrade', node: 'n1', delay: '30ms', ...step });
const planOf = (...steps: object[]) => planOfScenario({ ...BASE, steps }).plan;

/** The links that are slower than the network at `atMs`, such as `1>2 30`. */
function slowLinks(atMs: number, ...steps: object[]): string {
  const found: string[] = [];
  const look = ({ network, nowUs }: World): void => {
    for (const from of [0, 1, 2])
      for (const to of [0, 1, 2]) {
        const extraMs = (network.releaseUs(from, to, nowUs) - nowUs) / 1_000 - 1;
        if (extraMs > 0) found.push(`${from + 1}>${to + 1} ${extraMs}`);
      }
  };
  runPlan(planOf(...steps), { onWorld: (world) => world.after(1_000 * atMs, () => look(world)) });
  return found.join(', ');
}

describe('the step degrade', () => {
  const CASES = [
    [{}, '1>2 30, 1>3 30, 2>1 30, 3>1 30', 'n1 has 30 ms of delay each way'],
    [{ direction: 'out' }, '1>2 30, 1>3 30', '30 ms of delay from n1 to n2 and n3'],
    [{ direction: 'in' }, '2>1 30, 3>1 30', '30 ms of delay from n2 and n3 (the leader) to n1'],
    [
      { peer: 'n2', loss: '0.5%' },
      '1>2 30, 2>1 30',
      'link n1–n2 has 30 ms of delay and 0.5% loss each way',
    ],
    [{ peer: 'leader', direction: 'in' }, '3>1 30', '30 ms of delay from n3 (the leader) to n1'],
  ] as const;

  it.each(CASES)('%j slows these links, and says so', (step, links, said) => {
    expect(slowLinks(3_000, degrade(step))).toBe(links);
    expect(tellRun(runPlan(planOf(degrade(step))), '').join('\n')).toContain(said);
  });

  it.each(CASES)('%j is the same when its plan is written out again', (step) => {
    const plan = planOf(degrade(step));
    expect(planOfScenario(scenarioOfPlan(plan, 'again', 'Is it the same?')).plan.steps).toEqual(
      plan.steps,
    );
  });

  it('adds up, and ends with `for`, `heal` or the faults', () => {
    const one = degrade({ peer: 'n2', direction: 'out' });
    const two = [one, { ...one, delay: '5ms', for: '1s' }];
    expect(slowLinks(2_500, ...two)).toBe('1>2 35');
    expect(slowLinks(3_500, ...two)).toBe('1>2 30');
    expect(slowLinks(3_500, one, { at: '3s', do: 'heal' })).toBe('');
    expect(slowLinks(5_001, one)).toBe('');
  });

  it('loses the given share, and each of two degradations loses its own', () => {
    const links = new Links(1, 2, NO_NOISE);
    const lostOf = (from: number, to: number): number =>
      Array.from({ length: 20_000 }, () => links.send(from, to, 0, 0)).filter(
        (fate) => fate === 'lost',
      ).length / 20_000;
    const bad = { delayUs: 0, lossPpm: 200_000 };
    links.cut(0, 1, bad, 1);
    expect(lostOf(0, 1)).toBeCloseTo(0.2, 1);
    expect(lostOf(1, 0)).toBe(0);
    links.cut(0, 1, bad, 1);
    expect(lostOf(0, 1)).toBeCloseTo(0.36, 1);
    links.cut(0, 1, bad, -1);
    expect(lostOf(0, 1)).toBeCloseTo(0.2, 1);
  });

  it.each([
    [{ delay: undefined }, 'steps.0: needs a `delay` or a `loss`'],
    [{ delay: '-5ms' }, 'steps.0.delay: must be a duration'],
    [{ delay: '2min' }, 'steps.0.delay: must be at most 60s'],
    [{ loss: '5' }, 'steps.0.loss: must be a share, such as 5%'],
    [{ loss: 0.05 }, 'steps.0.loss: must be a share, such as 5%'],
    [{ delay: 300 }, 'steps.0.delay: must be a duration with its unit'],
    [{ loss: '101%' }, 'steps.0.loss: must be at most 100%'],
    [{ peer: 'n1' }, 'steps.0.peer: must be another node than n1'],
    [{ peer: 'n4' }, 'steps.0: names a node that is not there'],
    [{ every: '1s' }, 'a degraded link that repeats needs `for`'],
  ])('refuses %j', (step, message) => expect(() => planOf(degrade(step))).toThrow(message));
});

it('one-bad-link is right that the preset fast elects nobody over that link', () => {
  const { plan } = readScenario('one-bad-link');
  const steps = plan.steps.map((step) => ({ ...step, atUs: step.atUs / 10 }));
  const { gaps } = runPlan({ ...plan, timing: 'fast', steps, calmUs: 12_000_000 });
  expect(gaps.longestUs).toBeGreaterThanOrEqual(6_000_000);
});
