import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { runPlan } from '../../sim/index.ts';
import { answerOf } from '../../sim/run/answer.ts';
import { tellAnswer } from '../../sim/run/report.ts';
import { readScenario } from '../../sim/harness/files.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { ROOT } from '../support/source.ts';

const GUIDE = `${ROOT}/docs/guides/simulator.md`;
const SAMPLE = /(npx bellwether sim run (\S+)\n```\n\n```text\n)[^]*?(?=```)/g;

/** After a change of the protocol, run `npm run generate`. */
it('the guide shows what `sim run` prints', async () => {
  const page = readFileSync(GUIDE, 'utf8');
  expect(page.match(SAMPLE)).toHaveLength(1);
  const fresh = page.replace(SAMPLE, (_, command, name) => {
    const { plan, question, answer } = readScenario(name);
    const result = runPlan(plan);
    expect(result.verdict).toBe('pass');
    return `${command}${tellAnswer(question, answerOf(answer!, result), result, '').join('\n')}\n`;
  });
  await expect(fresh).toMatchFileSnapshot(GUIDE);
});

it('the scenarios that the guide runs without showing their output pass', () => {
  const file = JSON.parse(/```json\n([^`]*)/.exec(readFileSync(GUIDE, 'utf8'))![1]!);
  for (const { plan } of [planOfScenario(file), readScenario('one-bad-link')])
    expect(runPlan(plan).verdict).toBe('pass');
});
