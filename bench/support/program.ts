import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { ROOT } from './results.ts';

const built = new Map<string, string>();

/**
 * A program for a process of its own, as JavaScript. Node.js takes 15 MB and 60 ms to strip types,
 * which would be in the figures of that process.
 *
 * @param source Its URL, from `import.meta.resolve`.
 * @returns The path to start.
 */
export function program(source: string): string {
  return built.getOrInsertComputed(fileURLToPath(source), (entry) => {
    const name = relative(join(ROOT, 'bench'), entry).replaceAll('/', '-').replace(/ts$/, 'mjs');
    const outfile = join(ROOT, 'bench/build', name);
    const format = { platform: 'node', format: 'esm', packages: 'external' } as const;
    buildSync({ entryPoints: [entry], outfile, bundle: true, ...format });
    return outfile;
  });
}
