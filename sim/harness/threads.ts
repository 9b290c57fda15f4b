import { existsSync, readFileSync } from 'node:fs';
import { type ResourceLimits, Worker } from 'node:worker_threads';
import { ownPath, startOwnThread } from '../../src/platform/installation.ts';
import type { Mutant } from './mutant.ts';

/** The module that `tsc` made of a source file. A clone has these, the package only the bundles. */
export const moduleOf = (file: string): string => ownPath(`dist/${file.replace(/\.ts$/, '.js')}`);

const mutantWorker = (program: string): string => moduleOf(`mutants/${program}.js`);

/** The mutants and scripts of the workers in `dist/mutants`. The build writes it beside them. */
export interface Catalogue {
  readonly mutants: readonly Mutant[];
  readonly directed: readonly { readonly id: string; readonly says: string }[];
}

/** Returns null outside a clone: our own tests are not shipped. */
export function readCatalogue(): Catalogue | null {
  const file = ownPath('dist/mutants/catalogue.json');
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Catalogue) : null;
}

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
