import { execFileSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const changedMs = (path: string) =>
  statSync(join(ROOT, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;

/** Folders count too, because they change when a file is deleted. */
const below = (folder: string) => [
  folder,
  ...readdirSync(join(ROOT, folder), { recursive: true }).map((name) => join(folder, name)),
];

function isBuilt(): boolean {
  const settings = readdirSync(ROOT).filter((name) => /^(package|tsconfig)/.test(name));
  const folders = ['src', 'sim', 'cli', 'web', 'scripts/build', 'test/directed', 'test/mutants'];
  const sources = [...settings, ...folders.flatMap(below)];
  const builtMs = Math.min(...['dist/index.js', 'dist/cli/main.js'].map(changedMs));
  return sources.every((path) => changedMs(path) < builtMs);
}

/** Builds the package for the end-to-end tests, unless `npm ci` or an earlier run just did. */
export default function build(): void {
  if (!isBuilt())
    execFileSync('npm', ['run', '--silent', 'build'], { cwd: ROOT, stdio: 'inherit' });
}
