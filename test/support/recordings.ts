import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, visibleFilesIn } from './source.ts';

/** One archive for each release, with the state directories that `record-release.mjs` has left. */
const ARCHIVES = join(ROOT, 'test/platform/storage/released');

/** @returns A folder with the state directories of all releases. It is unpacked once. */
export function unpackRecordings(): string {
  const archives = visibleFilesIn(ARCHIVES).map((name) => join(ARCHIVES, name));
  const hash = createHash('sha256');
  for (const archive of archives) hash.update(readFileSync(archive));
  const folder = join(ROOT, 'build', `recordings-${hash.digest('hex').slice(0, 12)}`);
  if (existsSync(folder)) return folder;
  mkdirSync(join(ROOT, 'build'), { recursive: true });
  const cwd = mkdtempSync(`${folder}-unfinished-`);
  try {
    for (const archive of archives)
      execFileSync('tar', ['-xzf', '-'], { cwd, input: readFileSync(archive) });
    renameSync(cwd, folder);
  } catch (error) {
    // The rename is atomic, so parallel tests need no lock: the first to finish wins.
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
  return folder;
}
