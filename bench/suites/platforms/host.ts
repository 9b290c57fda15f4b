import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { refuse } from '../../support/arguments.ts';
import { atExit } from '../../support/scratch.ts';

export const CACHE = join(
  process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'),
  'bellwether-platforms',
);

/** Prints a line of progress, with the time since the suite began. */
export function say(text: string): void {
  console.log(`${new Date(performance.now()).toISOString().slice(11, 19)} ${text}`);
}

/** One word for a shell. */
export const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** Runs a bash script on this machine, up to its first failure. @returns Its output. */
export async function onHost(script: string, cwd: string): Promise<string> {
  const options = { cwd, maxBuffer: Infinity };
  const { stdout } = await promisify(execFile)('bash', ['-eo', 'pipefail', '-c', script], options);
  return stdout.trim();
}

/** @param programs Where to get each program, by its name. */
export function requirePrograms(programs: Readonly<Record<string, string>>): void {
  const folders = process.env['PATH']?.split(delimiter) ?? [];
  const missing = Object.entries(programs)
    .filter(([name]) => !folders.some((folder) => existsSync(join(folder, name))))
    .map(([name, source]) => `  ${name}, from ${source}`);
  if (missing.length > 0) refuse(['These programs are not on the PATH:', ...missing].join('\n'));
}

/**
 * A folder that `make` fills once, and that later runs use again.
 *
 * @param recipe All that its content depends on.
 */
export async function cached(
  name: string,
  recipe: string,
  make: (folder: string) => Promise<unknown>,
): Promise<string> {
  const hash = createHash('sha256').update(recipe).digest('hex').slice(0, 12);
  const folder = join(CACHE, `${name}-${hash}`);
  if (existsSync(folder)) return folder;
  say(`making ${folder}`);
  mkdirSync(CACHE, { recursive: true });
  const draft = mkdtempSync(`${folder}.draft-`);
  atExit(() => rmSync(draft, { recursive: true, force: true }));
  await make(draft);
  if (!existsSync(folder)) renameSync(draft, folder);
  return folder;
}
