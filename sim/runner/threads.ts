import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type ResourceLimits, Worker } from 'node:worker_threads';
import type { Mutant } from '../mutants/mutant.ts';
import { SCENARIOS } from './files.ts';

/** The module that `tsc` made of a source file. A clone has these, the package only the bundles. */
export const moduleOf = (file: string): string =>
  join(SCENARIOS, '../../dist', file.replace(/\.ts$/, '.js'));

const mutantWorker = (program: string): string => moduleOf(`mutants/${program}.js`);

export const canPlantBugs = (): boolean => existsSync(mutantWorker('worker'));

/** Starts a program of this folder in a thread, with the bug `workerData.mutant` if there is one. */
export function startThread(
  program: 'worker' | 'explore-worker',
  workerData: { readonly mutant: Mutant | null },
  resourceLimits: ResourceLimits = {},
): Worker {
  const file =
    workerData.mutant === null
      ? new URL(`./${program}.js`, import.meta.url)
      : mutantWorker(program);
  return new Worker(file, { execArgv: [], workerData, resourceLimits });
}
