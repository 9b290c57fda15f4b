import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkMutants } from '../../../sim/harness/score.ts';
import { MUTANTS } from '../../mutants/index.ts';
import { ROOT } from '../../support/source.ts';

it('each bug that the simulator must find matches one place in the built source', async () => {
  const read = (file) => readFile(join(ROOT, 'dist', file.replace(/\.ts$/, '.js')), 'utf8');
  await expect(checkMutants(MUTANTS, read)).resolves.toBeUndefined();
});
