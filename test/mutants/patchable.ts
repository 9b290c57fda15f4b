import { compileFunction } from 'node:vm';
import { workerData } from 'node:worker_threads';
import { type Mutant, applyMutant } from '../../sim/harness/mutant.ts';

const { mutant } = workerData as { readonly mutant: Mutant };

/**
 * Evaluates a module that the workers in `dist/mutants` contain as text, and plants this worker's
 * bug if it belongs there. `scripts/build/rolldown.mutants.ts` writes the calls.
 *
 * @param body The module as the body of a function, which returns its exports.
 */
export function evaluate(file: string, body: string, imports: Record<string, unknown>): unknown {
  const code = file === mutant.file ? applyMutant(body, mutant) : body;
  const run = compileFunction(`'use strict';${code}`, Object.keys(imports), { filename: file });
  return Reflect.apply(run, undefined, Object.values(imports));
}
