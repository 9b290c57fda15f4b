import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { ROOT } from './results.ts';
import { temporaryFolder } from './scratch.ts';

/**
 * Packs a built library into one file. `unpackRelease` does the same, so their memory compares.
 *
 * @returns Its file.
 */
export function bundleLikeRelease(checkout: string = ROOT): string {
  const outfile = join(temporaryFolder(), 'library.mjs');
  const entryPoints = [join(checkout, 'dist/index.js')];
  buildSync({ entryPoints, outfile, bundle: true, minify: true, format: 'esm', platform: 'node' });
  return outfile;
}
