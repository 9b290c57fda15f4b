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

/**
 * Warns of what looks like a comment in the option's variable. It may be meant, as in `rack #2`, so
 * the value stays whole, and the option's own check decides.
 *
 * @returns A problem if the comment would make the node start without its stored state.
 */
export function checkComment(option: Option, text: string): string | null {
  const cause = describeComment(option.envVar!, text);
  // A shell reads a command's comment, and `checkVoterList` asks the stored state.
  if (cause === null || option.flags.includes('<COMMAND>') || option.name() === 'voters')
    return null;
  if (takesPath(option)) {
    const path = readPath(text);
    const at = path.search(COMMENT);
    const end = path.slice(at).search(/(?<=[^\s/])[/\\]/);
    // A folder such as `/mnt/disk #2` is no comment.
    if (end >= 0 && existsSync(path.slice(0, at + end))) return null;
    if (existsSync(path)) {
      warn(`${cause}; that path exists and is used, so move it when you move the comment`);
      return null;
    }
    const withoutComment = readPath(text.slice(0, text.search(COMMENT)).trimEnd());
    if (option.name() === 'state-dir' && existsSync(withoutComment))
      return `${cause}; move it there, or this node would ignore its state in ${withoutComment}. If the whole name is meant, create that directory`;
  }
  warn(`${cause}; it stays part of the value, so move it there unless it is meant`);
  return null;
}
