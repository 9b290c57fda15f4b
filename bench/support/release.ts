import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { ROOT } from './results.ts';
import { temporaryFolder } from './scratch.ts';

/** @returns The file of that release's library, which the compatibility tests keep. */
export function unpackRelease(version: string): string {
  const file = join(temporaryFolder(), 'library.mjs');
  const packed = readFileSync(join(ROOT, 'test/compat/releases', version, 'library.mjs.gz'));
  writeFileSync(file, gunzipSync(packed));
  return file;
}

/**
 * Builds a commit once, for a suite that also needs the command line of a release.
 *
 * @returns Its folder `dist`.
 */
export function buildRelease(commit: string): string {
  const kept = join(ROOT, 'node_modules/.cache', `bellwether-${commit}`);
  const script = `git -C "$0" archive ${commit} | tar -x
    npm ci --no-audit --ignore-scripts; npm run build; mv dist package.json "$1"`;
  if (!existsSync(join(kept, 'package.json'))) {
    mkdirSync(kept, { recursive: true });
    execFileSync('sh', ['-ec', script, ROOT, kept], { cwd: temporaryFolder() });
  }
  return join(kept, 'dist');
}
