import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { NAME_MAX } from '../../../src/common/wire/read-fields.ts';

/**
 * The election of a crontab without `--election`. Any other election name becomes a prefix of the
 * generated names of its lines.
 */
export const DEFAULT_CRONTAB = 'crontab';
/** The longest name of a crontab. It leaves room in a line's name for a word of the command. */
export const CRONTAB_NAME_MAX = 40;

const WORDS_MAX = 24;
const DIGITS = 6;
/** Room for the hash, and for the number of a repeated command. */
const SUFFIX_MAX = '-123456-9999'.length;
/** Programs that only start another one, and so say nothing about a line. */
const STARTERS =
  /^(?:(?:ba|da|z)?sh|env|exec|nice|ionice|nohup|timeout|flock|chronic|sudo|command)$/;
/** Commands that only prepare the one after them. */
const PREPARING = /^\s*(?:cd|test|\[|\.|source|sleep|export|umask)\s/;

/** The next word of these is data, such as the password in `echo word | gpg`. */
const PRINTERS = /^(?:echo|printf|yes)$/;

export const digestOf = (value: unknown, digits = 16): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, digits);

/** The name of a line without `# name:`, such as `php-artisan-1f0c3a`. */
export function nameFrom(command: string, identity: unknown, crontab: string): string {
  const prefix = crontab === DEFAULT_CRONTAB ? '' : `${crontab}.`;
  const room = Math.min(WORDS_MAX, NAME_MAX - SUFFIX_MAX - prefix.length);
  const words = wordsOf(command)
    .slice(0, room)
    .replace(/[-._]+$/, '');
  return `${prefix}${words || 'job'}-${digestOf(identity, DIGITS)}`;
}

/** Replaces the hash at the end of a generated name. */
export const withDigestOf = (name: string, identity: unknown): string =>
  name.slice(0, -DIGITS) + digestOf(identity, DIGITS);

/**
 * Returns the program's name, and the next word if that is a plain one. Options, URLs and quoted
 * text are left out, because they may hold passwords and all members see the name of a line.
 */
function wordsOf(command: string): string {
  const commands = command.split(/&&|\|\||;/);
  const words = (commands.find((one) => !PREPARING.test(one)) ?? command)
    .replace(/'[^']*'|"(?:\\.|[^"\\])*"/g, '""')
    .split(/[\s(){}]+/)
    .map((word) => (/^[\w.~$/+-]+$/.test(word) ? basename(word) : ''));
  const at = words.findIndex(
    (word) => /^[a-z]/i.test(word) && !STARTERS.test(word) && !/\.(?:lock|lck|pid)$/.test(word),
  );
  if (at < 0) return '';
  const [program, next = ''] = words.slice(at);
  const isPlain = /^[a-z][a-z._-]*$/.test(next) && !PRINTERS.test(program!);
  return `${program}${isPlain ? `-${next}` : ''}`.replace(/[^\w.-]/g, '');
}
