import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import releases from '../../test/compat/releases.json' with { type: 'json' };
import { bundleLikeRelease } from './bundle.ts';
import { ROOT } from './results.ts';

/** The newest release that has a commit. */
export const LAST_RELEASE = releases.findLast(({ commit }) => commit !== null) as {
  readonly version: string;
  readonly commit: string;
};

/** Builds a release, unless the tests' cache has it. @returns The folder of its package. */
export function buildRelease(version: string): string {
  const script = join(ROOT, 'scripts/releases/build.mjs');
  return execFileSync(process.execPath, [script, version], { encoding: 'utf8' }).trim();
}

/** The pages leave out each table that has this column. */
export const LAST_TITLE = `Release ${LAST_RELEASE.version}`;

/** The URL of the library in a built package, as it is shipped. */
export const libraryIn = (folder: string): string =>
  pathToFileURL(join(folder, 'dist/index.js')).href;

export const lastLibrary = (): string => libraryIn(buildRelease(LAST_RELEASE.version));

/** @returns That release's library as one file. */
export const unpackRelease = (version: string): string => bundleLikeRelease(buildRelease(version));
