import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { ROOT } from './results.ts';
import { temporaryFolder } from './scratch.ts';

/**
 * Packs the built library as that of `unpackRelease` was packed, so that their memory compares.
 *
 * @returns Its file.
 */
export function bundleLikeRelease(): string {
  const outfile = join(temporaryFolder(), 'library.mjs');
  const entryPoints = [join(ROOT, 'dist/index.js')];
  buildSync({ entryPoints, outfile, bundle: true, minify: true, format: 'esm', platform: 'node' });
  return outfile;
}
