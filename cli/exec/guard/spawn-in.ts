import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import type { GuardUser } from './guard-messages.ts';

/**
 * Starts a command in a session of its own, by which its children can be found.
 *
 * @param directory Default: that of this process.
 * @throws Error for some failures. `spawn` reports the others by an event.
 */
export function spawnIn(
  directory: string | undefined,
  [file, ...args]: readonly string[],
  { stdio, env }: Required<Pick<SpawnOptions, 'stdio' | 'env'>>,
): ChildProcess {
  if (directory !== undefined && existsSync(directory))
    return spawn(file!, args, {
      stdio,
      cwd: directory,
      env: { ...env, PWD: directory },
      detached: true,
    });
  // A deleted directory has no old release that could run, and many programs need none.
  if (directory !== undefined && !isOwnDirectoryDeleted())
    throw new Error(`the working directory ${directory} does not exist`);
  return spawn(file!, args, { stdio, env, detached: true });
}

/**
 * The options `uid` and `gid` of `spawn` would leave the command without the user's other groups.
 */
export function becomeUser({ name, uid, gid }: GuardUser): void {
  (process as typeof process & { initgroups(user: string, gid: number): void }).initgroups(
    name,
    gid,
  );
  process.setgid!(gid);
  process.setuid!(uid);
}

function isOwnDirectoryDeleted(): boolean {
  try {
    realpathSync.native('.');
    return false;
  } catch {
    return true;
  }
}
