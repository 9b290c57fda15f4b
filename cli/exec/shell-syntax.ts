import { basename } from 'node:path';
import { findProgram } from './find-program.ts';

/** Operators, redirections, substitutions, and paths that a shell would expand. */
const IN_WORD = /^(?:\|[|&]?$|&&?$|[\d&]?>|<(?!.*>)|~\/)|;$|>\/|>&|`|\$[({]|\$(?=[A-Z_]{2})/;
const PATH_PATTERN = /^\.{0,2}\/.*\*/;
/** The word after one of these is a script or a pattern for the program itself. */
const TAKES_CODE =
  /^(?:-[a-z]{0,3}[ce]|-i?(?:name|path)|-cp|-classpath|--(?:class-path|eval|command|exclude|include))$/;
const QUOTED = /\\.|'[^']*'|"(?:\\.|[^"\\])*"/g;
const IN_LINE = /[|&;<>`]+|\$(?=[\w({])|(?<=\s)~|(?<=\s[^\s=]*)\*/;

/**
 * Finds what only a shell would understand in a command that no shell reads.
 *
 * @param line `COMMAND` of bellwether-exec@.service. If the words come from it, its quotes show
 * which of them are meant literally.
 * @returns Only the operator, because the rest may be secret. Null if there is none.
 */
export function shellSyntaxIn(command: readonly string[], line = ''): string | null {
  if (/^[A-Za-z_]\w*=/.test(command[0] ?? '')) return '=';
  if (comesFrom(line, command)) return syntaxInLine(command, line);
  // Somebody has quoted a word with a space on purpose.
  for (const word of plainWords(command).filter((one) => !/\s/.test(one))) {
    const found = IN_WORD.exec(word)?.[0] ?? (PATH_PATTERN.test(word) ? '*' : null);
    if (found !== null) return found;
  }
  return null;
}

const isOfFind = (command: readonly string[]): boolean =>
  command.some((word) => /^-(?:exec|ok)(?:dir)?$/.test(word));

/** The words that are no script or pattern for the program itself. */
const plainWords = (command: readonly string[]): string[] =>
  command.filter(
    (word, i) => !TAKES_CODE.test(command[i - 1] ?? '') && !(word === ';' && isOfFind(command)),
  );

function syntaxInLine(command: readonly string[], line: string): string | null {
  const words = plainWords(command);
  // Double quotes do not keep a shell from substituting.
  const unquoted = line
    .replace(OWN_PATTERN, (word) => word.replaceAll('*', '-'))
    .replace(QUOTED, (part) =>
      part.startsWith('"') && words.some((word) => word.includes(part.slice(1, -1)))
        ? part.replace(/[^$`\w({]/g, '-')
        : '-',
    );
  return IN_LINE.exec(isOfFind(command) ? unquoted.replace(' ;', '') : unquoted)?.[0] ?? null;
}

const withoutQuoting = (text: string): string => text.replace(/[\s"'\\]/g, '');

const comesFrom = (line: string, command: readonly string[]): boolean =>
  withoutQuoting(line) === withoutQuoting(command.join(''));

/** A URL or a setting, in which `&`, `;`, `|` and `*` are ordinary text. */
const VALUE = /(?<=:\/\/|=)(?:(?!>[/&>]|;(?:\s|$))[^\s$`])+/g;
/** A pattern that the program expands by itself. */
const OWN_PATTERN =
  /(?<=\s(?:-i?(?:name|path)|-cp|-classpath|--class-path|--(?:ex|in)clude)\s+)\S+/g;

/**
 * As `shellSyntaxIn`, but only for what no program is likely to expect as an argument. Such a
 * command would succeed without doing its work.
 *
 * @returns The reason to refuse it, or null.
 */
export function unreadSyntaxProblem(command: readonly string[], line = ''): string | null {
  if (command.length === 0) return null;
  if (comesFrom(line, command)) {
    const plain = line.replace(/(["']).*?\1|[^"']+/g, (part, quote) =>
      quote === undefined ? part.replace(VALUE, '-') : part,
    );
    const syntax = /^[A-Za-z_]\w*=/.test(line) ? '=' : syntaxInLine(command, plain);
    if (syntax === null) return null;
    return `no shell reads COMMAND, so its "${syntax}" would be plain text; rename COMMAND to BELLWETHER_SHELL_COMMAND, or put that word in single quotes if the program should get it`;
  }
  // ssh gives its words to a shell on the other machine.
  if (command.some((word) => basename(word) === 'ssh')) return null;
  const isScript = (i: number): boolean =>
    TAKES_CODE.test(command[i - 1] ?? '') &&
    command.slice(0, i).some((word) => word.endsWith('sh'));
  const syntax = command.find(
    (word, i) =>
      (/^[\d&]?(?:>&\d$|>>?\/)/.test(word) && !isScript(i)) ||
      (/^(?:\|\|?|&&)$/.test(word) && findProgram(command[i + 1] ?? '') !== null),
  );
  if (syntax === undefined) return null;
  return `no shell reads the words after --, so "${/^[^/]+/.exec(syntax)![0]}" would be plain text; pass the line as --shell-command 'LINE'`;
}
