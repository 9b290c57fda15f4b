import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';

/** Renews the pages of benchmarks and their charts from the saved results. */
export async function writeBenchmarks() {
  const outfile = 'build/write-benchmarks.mjs';
  const entryPoints = ['bench/page/write.ts'];
  await build({ entryPoints, outfile, bundle: true, format: 'esm', platform: 'node' });
  const { writePage } = await import(pathToFileURL(outfile).href);
  writePage();
}
