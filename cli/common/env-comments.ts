import { existsSync } from 'node:fs';
import type { Option } from 'commander';
import { readPath } from '../../src/platform/input/typed-text.ts';
import { takesPath, warn } from './flag-values.ts';

/** systemd drops the space before the `#` if the value is empty or in quotes. */
const COMMENT = /\s(#|;|\/\/)|#\s/;

/** @returns Why the end of this value is probably not meant; null if it has no comment. */
export function describeComment(label: string, text: string): string | null {
  const at = text.search(COMMENT);
  if (at < 0) return null;
  return `${label} has the comment "${text.slice(at).trim()}" in its value, because systemd and docker --env-file know only comments on a line of their own`;
}

/** @returns A problem if the option's variable has a comment that cannot belong to its value. */
export function checkComment(option: Option, text: string): string | null {
  const cause = describeComment(option.envVar!, text);
  // A shell reads a command's comment, and `checkVoterList` asks the stored state.
  if (cause === null || option.flags.includes('<COMMAND>') || option.name() === 'voters')
    return null;
  if (option.name() === 'tag') {
    warn(`${cause}; it stays part of the tag`);
    return null;
  }
  if (takesPath(option)) {
    const path = readPath(text);
    const end = path.slice(path.search(COMMENT)).search(/(?<=[^\s/])[/\\]/);
    // A folder such as `/mnt/disk #2` is no comment.
    if (end >= 0 && existsSync(path.slice(0, path.search(COMMENT) + end))) return null;
    if (existsSync(path)) {
      warn(`${cause}; that path exists and is used, so move it when you move the comment`);
      return null;
    }
  }
  return `${cause}; move it there`;
}
