/** Operators, redirections, substitutions, and paths that a shell would expand. */
const IN_WORD = /^(?:\|[|&]?$|&&?$|[\d&]?>|<(?!.*>)|~\/)|;$|>\/|>&|`|\$[({]|\$(?=[A-Z_]{2})/;
const PATH_PATTERN = /^\.{0,2}\/.*\*/;
/** The word after one of these is a script or a pattern for the program itself. */
const TAKES_CODE = /^(?:-[a-z]{0,3}[ce]|-path|--(?:eval|command|exclude|include))$/;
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
  const isOfFind = command.some((word) => /^-(?:exec|ok)(?:dir)?$/.test(word));
  const words = command.filter(
    (word, i) => !TAKES_CODE.test(command[i - 1] ?? '') && !(isOfFind && word === ';'),
  );
  const bare = (text: string): string => text.replace(/[\s"'\\]/g, '');
  if (bare(line) === bare(command.join(''))) {
    // Double quotes do not keep a shell from substituting.
    const unquoted = line.replace(QUOTED, (part) =>
      part.startsWith('"') && words.some((word) => word.includes(part.slice(1, -1)))
        ? part.replace(/[^$`\w({]/g, '-')
        : '-',
    );
    return IN_LINE.exec(isOfFind ? unquoted.replace(' ;', '') : unquoted)?.[0] ?? null;
  }
  // Somebody has quoted a word with a space on purpose.
  for (const word of words.filter((one) => !/\s/.test(one))) {
    const found = IN_WORD.exec(word)?.[0] ?? (PATH_PATTERN.test(word) ? '*' : null);
    if (found !== null) return found;
  }
  return null;
}

/** Begins a shell command. Otherwise SIGTERM would end the shell, and hide how its command ends. */
export const AWAIT_COMMAND = "trap 'exit $?' TERM; ";

export const hasUncheckedPipe = (line: string): boolean =>
  !line.includes('pipefail') && /(?<!\|)\|(?!\|)/.test(line.replace(QUOTED, ''));

/** Whether a shell goes to its directory anew with each run, and so follows a link that has moved. */
export const changesDirectory = ([, flag, line = '']: readonly string[]): boolean =>
  flag === '-c' && /^\s*cd\s+["']?[/~]/.test(line.replace(AWAIT_COMMAND, ''));
