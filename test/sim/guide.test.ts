import { readFileSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import * as output from '../../cli/common/output.ts';
import { printSweep } from '../../cli/sim/sweep-output.ts';
import { loadScenario } from '../../sim/harness/files.ts';
import { summaryOf, sweepReport } from '../../sim/harness/summary.ts';
import { sweepFigures } from '../../sim/harness/sweep-figures.ts';
import { runPlan } from '../../sim/index.ts';
import { underSeed } from '../../sim/plan/reseed.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { ROOT } from '../support/source.ts';

const GUIDE = `${ROOT}/docs/guides/simulator.md`;
const page = readFileSync(GUIDE, 'utf8');
const SAMPLE = /(npx bellwether sim sweep two-racks --seeds 1\.\.20\n```\n\n```text\n)[^]*?(?=```)/;
const [example, steps, cluster] = [...page.matchAll(/```json\n([^`]*)/g)].map(([, text]) =>
  text!.trim(),
);
const { json, named } = loadScenario('two-racks');

/** After a change of the protocol, run `npm run generate`. */
it('the guide shows what `sim sweep` prints', { tags: 'slow' }, async () => {
  const { plan, question } = named;
  const rows = Array.from({ length: 20 }, (_, i) => summaryOf(runPlan(underSeed(plan, i + 1))));
  const write = vi.spyOn(output, 'writeNow').mockImplementation(() => {});
  printSweep({
    report: sweepReport(rows),
    rows,
    answer: { question, ...sweepFigures(rows, plan) },
    ...{ exitCode: 0, unhit: [], isTooLenient: false, missing: 0 },
    replayOf: (seed) => `bellwether sim run two-racks --seed ${seed} --story`,
  });
  const [printed] = write.mock.lastCall!;
  write.mockRestore();
  expect(printed).toContain('\nPASS.');
  expect(page).toMatch(SAMPLE);
  await expect(page.replace(SAMPLE, (_, command) => command + printed)).toMatchFileSnapshot(GUIDE);
});

it("the guide's main example is the bundled scenario, in under 25 lines", () => {
  expect(JSON.parse(example!)).toEqual(json);
  expect(example!.split('\n').length).toBeLessThan(25);
});

it("the guide's other scenario passes, and so does each of its steps", { tags: 'slow' }, () => {
  const { nodes } = JSON.parse(example!);
  const withSteps = steps!.split('\n').map((step) => ({ nodes, steps: [JSON.parse(step)] }));
  for (const file of [JSON.parse(cluster!), ...withSteps])
    expect(runPlan(planOfScenario(file).plan).verdict).toBe('pass');
});
