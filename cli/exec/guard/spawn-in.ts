import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';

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
  if (directory === undefined) return spawn(file!, args, { stdio, env, detached: true });
  // `spawn` would say that the program is missing.
  if (!existsSync(directory)) throw new Error(`the working directory ${directory} does not exist`);
  const there = { cwd: directory, env: { ...env, PWD: directory } };
  return spawn(file!, args, { stdio, ...there, detached: true });
}
