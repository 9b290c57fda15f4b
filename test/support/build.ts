import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** Builds the package before the end-to-end tests, because they run the built files. */
export default function build(): void {
  // Each project that has such tests calls this, with a copy of the module.
  if (process.env['TESTS_BUILT_BY'] === String(process.pid)) return;
  process.env['TESTS_BUILT_BY'] = String(process.pid);
  const root = fileURLToPath(new URL('../..', import.meta.url));
  execFileSync('npm', ['run', '--silent', 'build'], { cwd: root, stdio: 'inherit' });
}
