import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { onTestFinished } from 'vitest';
import { endAll } from './processes.ts';
import { ROOT } from './source.ts';

/** A file that `scripts/record-release.mjs` or `scripts/record-commands.mjs` has frozen. */
export const frozen = (version: string, file: string): Buffer =>
  readFileSync(join(ROOT, 'test/compat/releases', version, file));

/** The newest release that users have, and so the one that they will upgrade from. */
const LAST_RELEASE = '0.8';

/** The tags of a test that runs this release. Only `.ci/run --release` runs the older ones. */
export const tagsOf = (version: string): string[] => (version === LAST_RELEASE ? [] : ['release']);

/** A folder for one test. It is inside the repository, where a release finds its dependencies. */
export function releaseFolder(): string {
  mkdirSync(join(ROOT, 'build'), { recursive: true });
  const dir = mkdtempSync(join(ROOT, 'build/release-'));
  onTestFinished(async () => {
    await endAll();
    rmSync(dir, { recursive: true });
  });
  return dir;
}

/** @returns What to import for the library of that release. */
export function unpackLibrary(version: string, dir: string): string {
  const file = join(dir, `${version}.mjs`);
  writeFileSync(file, gunzipSync(frozen(version, 'library.mjs.gz')));
  return pathToFileURL(file).href;
}

/** @returns The script of that release's `bellwether`. */
export function unpackCommands(version: string, dir: string): string {
  const files = JSON.parse(String(gunzipSync(frozen(version, 'commands.json.gz'))));
  for (const [name, text] of Object.entries<string>(files)) {
    mkdirSync(dirname(join(dir, version, name)), { recursive: true });
    writeFileSync(join(dir, version, name), text);
  }
  return join(dir, version, 'main.js' in files ? 'main.js' : 'dist/cli/main.js');
}
