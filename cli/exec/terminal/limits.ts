import { spawnSync } from 'node:child_process';

/**
 * Sets a soft resource limit of this process with `prlimit` of util-linux, as Node.js cannot.
 *
 * @returns Whether that has worked.
 */
export function setOwnLimit(name: 'core' | 'locks', value: number): boolean {
  const { status } = spawnSync('prlimit', [`--pid=${process.pid}`, `--${name}=${value}:`], {
    stdio: 'ignore',
    env: { PATH: `/usr/bin:/bin:${process.env['PATH'] ?? '/bin'}` },
  });
  return status === 0;
}
