import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { type Mutant, applyMutant } from '../mutants/mutant.ts';

/** Module hooks of a worker. They patch one file in memory as it is loaded. */
let mutant: Mutant | null = null;

export function initialize(given: { readonly mutant: Mutant | null }): void {
  ({ mutant } = given);
}

type Load = (
  url: string,
  context: object,
) => Promise<{ format: string; source: unknown; shortCircuit?: boolean }>;

export async function load(
  url: string,
  context: object,
  nextLoad: Load,
): Promise<{ format: string; source: unknown; shortCircuit?: boolean }> {
  const patched = mutant !== null && url.endsWith(`/${mutant.file.replace(/\.ts$/, '.js')}`);
  if (!url.startsWith('file:') || !patched) return nextLoad(url, context);
  const source = applyMutant(await readFile(fileURLToPath(url), 'utf8'), mutant!);
  return { format: 'module', source, shortCircuit: true };
}
