/* The forms of one line of a crontab, as cronie and Debian's cron read them. */

/** A mistake in one line of a crontab. */
export class BadLine extends Error {}

/** A line with a time and a command, in its parts. */
export interface JobText {
  /** Five fields, a nickname, or the words of an interval. */
  readonly time: readonly string[];
  /** Null unless the file has that column. */
  readonly user: string | null;
  readonly command: string;
  /** The command's standard input: the text after the first `%`, or empty if there is none. */
  readonly input: string;
  /** Set by cronie's `-n`. */
  readonly mailsOnlyFailures: boolean;
}

const SETTING = /^(?:"([^"=]+)"|'([^'=]+)'|([^\s='"][^\s=]*))\s*=\s*(.*)$/s;
/** cronie keeps a line that begins with `-` out of syslog. */
const TIME = /^-?(@every\s+\S+(?:\s+from\s+\d\S*)?|@\S*|\S+(?:\s+\S+){4})(?:\s+(.*))?$/is;
const DISABLED_JOB =
  /^#+\s*-?(?:@(?:(?:year|annual|month|week|dai|hour)ly|midnight|every|reboot)\s|(?:[\d*~][\d*~,/-]*\s+){3}\S+\s+\S+\s)/i;

/** @returns Null if the line sets no variable. */
export function settingIn(line: string): readonly [name: string, value: string] | null {
  const [, double, single, plain, value] = SETTING.exec(line) ?? [];
  if (value === undefined) return null;
  const name = (double ?? single ?? plain)!;
  const [quote] = value;
  if (quote !== '"' && quote !== "'") return [name, value];
  if (value.indexOf(quote, 1) === value.length - 1) return [name, value.slice(1, -1)];
  throw new BadLine(
    `the value of ${name} must end with its second ${quote}, and a comment needs a line of its own`,
  );
}

/** A comment with several words after `name:` is prose. @returns Null if it names nothing. */
export const nameIn = (comment: string): string | null =>
  /^#+\s*name\s*:\s*(\S+)$/i.exec(comment)?.[1] ?? null;

/**
 * Whether the comment is a commented-out job. A `# name:` above such a job must not pass to the
 * next one.
 */
export const isDisabledJob = (comment: string): boolean => DISABLED_JOB.test(comment);

export function jobIn(line: string, hasUser: boolean): JobText {
  if (/^export\s+\w+\s*=/.test(line)) throw new BadLine('write the variable without "export"');
  const [, time, rest = ''] = TIME.exec(line) ?? [];
  if (time === undefined)
    throw new BadLine('a line must be NAME=value, or five fields for the time and then a command');
  if (time.toLowerCase() === '@reboot')
    throw new BadLine(
      "@reboot names no time; leave it in the machine's own crontab, or use `bellwether exec` for a program that keeps running",
    );
  if (rest.startsWith('*'))
    throw new BadLine('the time has more than five fields; for seconds, write @every 30s');
  const user = hasUser ? rest.split(/\s/, 1)[0]! : null;
  const afterUser = rest.slice(user?.length ?? 0).trimStart();
  const text = afterUser.replace(/^-n\s+/, '');
  const [command, ...input] = splitAtPercents(text);
  if (command.trim() === '')
    throw new BadLine(`the time needs ${hasUser ? 'a user and ' : ''}a command after it`);
  return {
    // Lowers the case only up to an interval's start time, whose `T` and `Z` must stay capitals.
    time: time.replace(/^.*?(?=\d{4}-\d\d-\d\d|$)/s, (words) => words.toLowerCase()).split(/\s+/),
    user,
    command,
    input: input.join('\n').replace(/[^\n]$/, '$&\n'),
    mailsOnlyFailures: text !== afterUser,
  };
}

/** `\%` becomes `%`. Every other backslash stays, together with the character behind it. */
function splitAtPercents(text: string): [string, ...string[]] {
  const parts: [string, ...string[]] = [''];
  for (const [token] of text.matchAll(/\\.?|%|[^\\%]+/gs))
    if (token === '%') parts.push('');
    else parts[parts.length - 1] += token === '\\%' ? '%' : token;
  return parts;
}

/** The command without a comment at its end, and with single spaces. Only for names and digests. */
export const evenlySpaced = (command: string): string =>
  command
    .replace(/('[^']*'|"(?:\\.|[^"\\])*"|\\.)|[ \t]+(?:#.*)?/gs, (_, kept = ' ') => kept)
    .trim();
