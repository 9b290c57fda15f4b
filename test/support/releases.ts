import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { onTestFinished } from 'vitest';
import { builtRelease } from '../../scripts/releases/cache.mjs';
import { LAST_RELEASE } from '../../scripts/releases/list.mjs';
import { endAll } from './processes.ts';
import { ROOT } from './source.ts';

export { recordedSince, runnableSince } from '../../scripts/releases/list.mjs';

/** A file that `npm run record-release` has written. */
export const frozen = (version: string, file: string): Buffer =>
  readFileSync(join(ROOT, 'test/compat/releases', version, file));

/** The tags of a test that runs this release. Only `.ci/run --release` runs the older ones. */
export const tagsOf = (version: string): string[] =>
  version === LAST_RELEASE.version ? [] : ['release'];

/** A folder for one test. The test's processes are ended before it is removed. */
export function releaseFolder(): string {
  mkdirSync(join(ROOT, 'build'), { recursive: true });
  const dir = mkdtempSync(join(ROOT, 'build/release-'));
  onTestFinished(async () => {
    await endAll();
    rmSync(dir, { recursive: true });
  });
  return dir;
}

/** @returns What to import for the library of that release, which is built if need be. */
export const unpackLibrary = (version: string): string =>
  pathToFileURL(join(builtRelease(version), 'dist/index.js')).href;

/** @returns The script of that release's `bellwether`, which is built if need be. */
export const unpackCommands = (version: string): string =>
  join(builtRelease(version), 'dist/cli/main.js');
