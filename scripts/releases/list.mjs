// Reads the list of releases, from which all tests of compatibility take their versions.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(import.meta.dirname, '../..');
export const RELEASES_FILE = 'test/compat/releases.json';

/**
 * All releases, oldest first. The newest may lack its commit, because no commit can name itself.
 *
 * @type {{ version: string, commit: string | null }[]}
 */
export const RELEASES = JSON.parse(readFileSync(join(ROOT, RELEASES_FILE), 'utf8'));

/** The newest release that has a commit, and so the one that users will upgrade from. */
export const LAST_RELEASE = RELEASES.findLast(({ commit }) => commit !== null);

/** @param {string} version */
export function releaseOf(version) {
  const release = RELEASES.find((each) => each.version === version);
  if (release === undefined) throw new Error(`${RELEASES_FILE} has no release ${version}`);
  return release;
}

/**
 * @param {string} first
 * @returns {string[]} This version and all later ones, for tests of recorded data.
 */
export const recordedSince = (first) =>
  RELEASES.slice(RELEASES.indexOf(releaseOf(first))).map(({ version }) => version);
