import { existsSync } from 'node:fs';
import { type ResourceLimits, Worker } from 'node:worker_threads';
import { ownPath, startOwnThread } from '../../src/platform/installation.ts';
import type { Mutant } from './mutant.ts';

/** The module that `tsc` made of a source file. A clone has these, the package only the bundles. */
export const moduleOf = (file: string): string => ownPath(`dist/${file.replace(/\.ts$/, '.js')}`);

const mutantWorker = (program: string): string => moduleOf(`mutants/${program}.js`);

export const canPlantBugs = (): boolean => existsSync(mutantWorker('worker'));

/** Starts a program of this folder in a thread, with the bug `workerData.mutant` if there is one. */
export function startThread(
  program: 'worker' | 'explore-worker',
  workerData: { readonly mutant: Mutant | null },
  resourceLimits: ResourceLimits = {},
): Worker {
  const options = { execArgv: [], workerData, resourceLimits };
  return workerData.mutant === null
    ? startOwnThread(program, options)
    : new Worker(mutantWorker(program), options);
}
