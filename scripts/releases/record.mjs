// npm run record-release                     records this checkout as the release in package.json.
// npm run record-release -- --commit COMMIT  gives the recorded release its commit.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { format, resolveConfig } from 'prettier';
import { LIST as CHANGED_TESTS } from '../../.ci/released/changed.mjs';
import { RELEASES, RELEASES_FILE, ROOT } from './list.mjs';

const STATE_DIRECTORIES = 'test/platform/storage/released';
const finished = RELEASES.filter(({ commit }) => commit !== null);
const pending = RELEASES.find(({ commit }) => commit === null);

/** @type {(program: string, ...args: string[]) => void} */
const run = (program, ...args) => void execFileSync(program, args, { stdio: 'inherit' });
/** @type {(...args: string[]) => string} */
const git = (...args) => execFileSync('git', args, { encoding: 'utf8' }).trim();

/** @param {{ version: string, commit: string | null }} release */
async function writeNewest(release) {
  const options = { ...(await resolveConfig(RELEASES_FILE)), filepath: RELEASES_FILE };
  writeFileSync(RELEASES_FILE, await format(JSON.stringify([...finished, release]), options));
}

/** @param {string} version */
function recordStateDirectories(version) {
  console.log('Recording the state directories. Some of their jobs fail on purpose.');
  const folder = mkdtempSync(join(tmpdir(), 'recording-'));
  try {
    run('node', 'test/platform/storage/record-release.mjs', version, 'dist/index.js', folder);
    const archive = join(STATE_DIRECTORIES, `${version}.tar.gz`);
    run('tar', '-czf', archive, '-C', folder, ...readdirSync(folder));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Records what later releases must still read. It replaces a recording that has no commit yet. */
async function record() {
  const version = JSON.parse(readFileSync('package.json', 'utf8')).version.split('.', 2).join('.');
  if (finished.some((release) => release.version === version))
    throw new Error(`${version} is released already: raise the version in package.json`);
  if (pending !== undefined && pending.version !== version)
    throw new Error(`first give release ${pending.version} its commit, with --commit`);

  run('npm', 'run', '--silent', 'build');
  run('npm', 'run', '--silent', 'api-report');
  run('node', 'scripts/releases/record-datagrams.mjs', version, '.');
  run('node', 'scripts/releases/record-lease-api.mjs', version, '.');
  recordStateDirectories(version);
  await writeNewest({ version, commit: null });
  run('npx', 'vitest', 'run', 'test/compat', 'test/e2e/library/released-directories');
}

/**
 * Makes the recorded release the last one. No test has changed since, so that list is emptied.
 *
 * @param {string} revision
 */
async function setCommit(revision) {
  if (pending === undefined) throw new Error(`each release in ${RELEASES_FILE} has its commit`);
  const { version } = pending;
  const commit = git('rev-parse', '--verify', `${revision}^{commit}`);
  if (git('ls-tree', commit, `test/compat/releases/${version}`) === '')
    throw new Error(`${revision} does not contain the recording of ${version}`);
  await writeNewest({ version, commit });
  const [heading] = readFileSync(CHANGED_TESTS, 'utf8').split('\n');
  writeFileSync(CHANGED_TESTS, `${heading}\n`);
}

const { values } = parseArgs({ options: { commit: { type: 'string' } } });
process.chdir(ROOT);
await (values.commit === undefined ? record() : setCommit(values.commit));
