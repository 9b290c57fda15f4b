import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { TESTED_MUTANTS } from '../mutants/tested.ts';
import { checkMutants } from '../../sim/harness/score.ts';
import { ROOT } from '../support/source.ts';

it('each bug that a test must find matches one place in the source', async () => {
  const read = async (file: string) => readFileSync(join(ROOT, file), 'utf8');
  await expect(checkMutants(TESTED_MUTANTS, read)).resolves.toBeUndefined();
});
