import { expect, it } from 'vitest';
import { parseScript } from '../../../cli/demo/script.ts';
import { timeUs } from '../../../cli/sim/options.ts';
import { planOfScenario } from '../../../sim/scenario/scenario.ts';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { parseDurationUs } from '../../../src/common/text/duration.ts';

it.each([
  ['7us', 7],
  ['250ms', 250_000],
  ['1.1s', 1_100_000],
  ['.5s', 500_000],
  ['7m', 420_000_000],
  ['10min', 600_000_000],
  ['2h', 7_200_000_000],
  ['1d', 86_400_000_000],
])('reads %s', (text, us) => expect(parseDurationUs(text)).toBe(us));

it.each(['', 's', '3', '-1s', '1.2.3s', '1e3s', '3 s', '3w', '3M', '3s\n'])('refuses %j', (text) =>
  expect(parseDurationUs(text)).toBe(null),
);

it('gives a number without a unit the one that the caller names', () => {
  expect(['3', '3ms', ''].map((text) => parseDurationUs(text, 's'))).toEqual([3e6, 3e3, null]);
});

it.each(['1.8m', '1.8min', '108000ms', '.03h', '0.00125d'] as const)(
  '%s is 108 s in the test cluster, a scenario, a flag and a script of the demo',
  async (text) => {
    const cluster = createTestCluster({ voters: ['a'] });
    const fromMs = cluster.now.getTime();
    await cluster.advance(text);
    expect(cluster.now.getTime() - fromMs).toBe(108_000);
    await cluster.close();

    const planWith = (time) =>
      planOfScenario({ duration: time, nodes: [{ wall: `-${time}` }] }).plan;
    expect(planWith(text)).toEqual(planWith('108s'));
    expect(timeUs(text)).toBe(108e6);
    expect(parseScript(`pause n1 @${text} for ${text}`).steps).toMatchObject([
      { atMs: 108_000, forMs: 108_000 },
    ]);
  },
);
