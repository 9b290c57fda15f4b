import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { onTestFinished } from 'vitest';
import { builtRelease } from '../../scripts/releases/cache.mjs';
import { LAST_RELEASE } from '../../scripts/releases/list.mjs';
import { endAll } from './processes.ts';
import { ROOT } from './source.ts';

export { recordedSince } from '../../scripts/releases/list.mjs';

/** The only release that works beside this one, such as `0.13`. */
export const PREVIOUS: string = LAST_RELEASE.version;

/** A file that `npm run record-release` has written. */
export const frozen = (version: string, file: string): Buffer =>
  readFileSync(join(ROOT, 'test/compat/releases', version, file));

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

/** @returns What to import for the library of the previous release, which is built if need be. */
export const previousLibrary = (): string =>
  pathToFileURL(join(builtRelease(PREVIOUS), 'dist/index.js')).href;

/** @returns The script of the previous release's `bellwether`, which is built if need be. */
export const previousCommands = (): string => join(builtRelease(PREVIOUS), 'dist/cli/main.js');
