import { existsSync } from 'node:fs';
import { homedir } from 'node:os';

/** Removes space, a CR and a pair of quotes, which `docker --env-file` and cmd.exe leave in. */
export function bare(text: string): string {
  return text
    .trim()
    .replace(/^(["'])(.*)\1$/s, '$2')
    .trim();
}

/** The path that a person means, where no shell has expanded `~/`. */
export function meantPath(text: string): string {
  const home = process.platform === 'win32' ? /^~(?=$|[/\\])/ : /^~(?=$|\/)/;
  return bare(text).replace(home, () => homedir());
}

/**
 * As `meantPath`, unless a file has exactly this odd name. It may be the state directory of a
 * voter, which must not start with an empty one.
 */
export function readPath(text: string): string {
  const meant = meantPath(text);
  return meant !== text && existsSync(text) ? text : meant;
}
