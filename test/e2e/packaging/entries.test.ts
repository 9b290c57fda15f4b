import { buildSync } from 'esbuild';
import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { ROOT } from '../../support/source.ts';

/** Importing one of these starts it. The bundler may put shared code into any of them. */
const PROGRAM = /^dist\/(cli\/|lib\/(main|child|guard|worker|explore-worker)\.js)/;

/** The files that these can load, also by `import()`. */
function reachedFrom(entryPoints) {
  const { metafile } = buildSync({
    entryPoints,
    absWorkingDir: ROOT,
    outdir: 'unused',
    platform: 'node',
    format: 'esm',
    packages: 'external',
    bundle: true,
    splitting: true,
    ignoreAnnotations: true,
    metafile: true,
    write: false,
    logLevel: 'error',
  });
  return Object.keys(metafile.inputs);
}

it('no entry of the library reaches the command line or another program', () => {
  const entries = JSON.stringify(manifest.exports).match(/\.\/dist\/[\w/]+\.c?js/g);
  const reached = reachedFrom([...new Set(entries)]);
  expect(reached).toContain('dist/lib/storage.js'); // only `import()` leads there
  expect(reached.filter((file) => PROGRAM.test(file))).toEqual([]);
});
