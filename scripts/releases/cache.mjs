// Builds earlier releases from their commits into build/releases, which Git ignores.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { RELEASES_FILE, ROOT, releaseOf } from './list.mjs';

/** A release bundles its dependencies, so it is built with the versions in its own lock file. */
const BUILD = `
  git -C "$0" archive "$1" | tar -x
  flags='--prefix=. --ignore-scripts --prefer-offline --no-audit --no-fund'
  npm ci --include=dev $flags
  npm run build --prefix=.
  npm prune --omit=dev $flags
  rm -r test`;

/**
 * Throws unless this clone has the release's commit.
 *
 * @param {{ version: string, commit: string }} release
 */
export function requireCommit({ version, commit }) {
  if (spawnSync('git', ['cat-file', '-e', commit], { cwd: ROOT }).status !== 0)
    throw new Error(
      `release ${version} needs the commit ${commit}, which is not here: use a Git clone, ` +
        'and run `git fetch --unshallow` if it is shallow',
    );
}

/**
 * Builds a release unless the cache has it. Only the build needs Git's history and npm's registry.
 *
 * @param {string} version
 * @returns {string} The folder with its `package.json` and `dist`.
 */
export function builtRelease(version) {
  const { commit } = releaseOf(version);
  if (commit === null) throw new Error(`release ${version} has no commit in ${RELEASES_FILE} yet`);
  // Outside node_modules, vitest would transform the release and give it our embedded programs.
  const folder = join(ROOT, 'build/releases', commit, 'node_modules/bellwether');
  if (existsSync(folder)) return folder;

  requireCommit({ version, commit });
  mkdirSync(dirname(folder), { recursive: true });
  const cwd = mkdtempSync(join(ROOT, 'build/releases/unfinished-'));
  try {
    const build = spawnSync('sh', ['-ec', BUILD, ROOT, commit], { cwd, encoding: 'utf8' });
    if (build.status !== 0)
      throw new Error(`release ${version} does not build:\n${build.stdout}${build.stderr}`);
    renameSync(cwd, folder);
  } catch (error) {
    // The rename is atomic, so parallel builds need no lock: the first to finish wins.
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
  return folder;
}
