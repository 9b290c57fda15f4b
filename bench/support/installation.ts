import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { temporaryFolder } from './scratch.ts';

const npm = (cwd: string, ...args: string[]): string =>
  execFileSync('npm', args, { cwd, encoding: 'utf8' }).trim();

/** Packs a checkout as it is built. @returns The path of the tarball. */
export function pack(checkout: string): string {
  const copy = temporaryFolder();
  const isWanted = (path: string): boolean =>
    path !== join(checkout, 'build') && !['node_modules', '.git'].includes(basename(path));
  cpSync(checkout, copy, { recursive: true, filter: isWanted });
  npm(copy, 'pkg', 'delete', 'scripts'); // some versions of npm run `prepare` in any case
  return join(copy, npm(copy, 'pack', '--silent'));
}

/** Installs a package into an empty project. @returns The project's folder. */
export function install(wanted: string): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }');
  npm(folder, 'install', '--silent', '--no-audit', '--no-fund', '--prefer-offline', wanted);
  return folder;
}

export function installedMb(project: string): number {
  const files = readdirSync(join(project, 'node_modules'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  return files.reduce((bytes, file) => bytes + statSync(file).size, 0) / 1e6;
}
