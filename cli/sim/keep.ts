import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Mutant } from '../../sim/harness/mutant.ts';
import { openWorker } from '../../sim/harness/pool.ts';
import { scenarioOfPlan } from '../../sim/scenario/scenario-of-plan.ts';
import { shrinkPlan, signatureOf } from '../../sim/harness/shrink.ts';
import type { Plan } from '../../sim/index.ts';
import { withFile, writeText } from './options.ts';

/** Most failures of one sweep come from one bug, so the first few are enough. */
const KEPT_MAX = 3;

export interface KeptBug {
  readonly file: string;
  readonly steps: number;
  readonly small: string;
  readonly smallSteps: number;
}

/**
 * Writes failing plans into a folder as scenario files, each as it was and shrunk. They can be
 * replayed, and tests can run them again.
 */
export async function keepBugs(
  directory: string,
  plans: readonly Plan[],
  mutant: Mutant | undefined,
  onKept: (kept: KeptBug) => void,
): Promise<void> {
  if (plans.length === 0) return;
  withFile(() => mkdirSync(directory, { recursive: true }));
  await using worker = openWorker(mutant ?? null);
  for (const plan of plans.slice(0, KEPT_MAX)) {
    const [row] = await worker.run([plan]);
    const signature = signatureOf(row!);
    const name = nameOfBug(signature, plan);
    const small = await shrinkPlan(plan, (some) => worker.run(some));
    const write = (title: string, kept: Plan, question: string): string => {
      const path = join(directory, `${title}.json`);
      writeScenario(path, scenarioOfPlan(kept, title, question));
      return path;
    };
    const question = `Does this still break ${signature}?`;
    const steps = plan.steps.length;
    onKept({
      file: write(name, plan, question),
      steps,
      small: write(`${name}-small`, small.plan, `${question} (shrunk from ${steps} steps)`),
      smallSteps: small.plan.steps.length,
    });
  }
}

export const nameOfBug = (signature: string, { seed }: Plan): string =>
  `${signature.replace(/[^a-z0-9]+/gi, '-').toLowerCase()}-${seed}`;

export const writeScenario = (path: string, scenario: object): void =>
  writeText(path, `${JSON.stringify(scenario, null, 2)}\n`);
