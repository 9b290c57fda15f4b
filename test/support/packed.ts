import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from './source.ts';

/**
 * Makes a user's project outside the checkout, which has only what `npm pack` ships.
 *
 * @param others Further packages of the project. They are links to ours, so this needs no network.
 * @returns Its folder, which the caller removes.
 */
export function projectWithPackage(others: readonly string[] = []): string {
  const project = mkdtempSync(join(tmpdir(), 'project-'));
  const installed = join(project, 'node_modules/bellwether');
  mkdirSync(installed, { recursive: true });
  // Some versions of npm run `prepare` all the same, and its build must not run beside the tests.
  const args = ['pack', '--silent', '--ignore-scripts', '--script-shell=true'];
  const tarball = execFileSync('npm', [...args, '--pack-destination', project], {
    cwd: ROOT,
    encoding: 'utf8',
  }).trim();
  execFileSync('tar', ['-xzf', tarball, '-C', installed, '--strip-components=1'], { cwd: project });
  for (const name of others)
    symlinkSync(join(ROOT, 'node_modules', name), join(project, 'node_modules', name));
  return project;
}
