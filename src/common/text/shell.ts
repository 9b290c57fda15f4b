/** As one word for a shell. zsh expands a word that begins with `=`. */
export const quoted = (word: string): string =>
  /^[\w./:@%+,-][\w./:@%+=,-]*$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;

/**
 * A command that users can paste, whatever their names and paths contain.
 *
 * @param start The command's own words, such as `bellwether voters force`.
 * @param flags They follow the operands, unless those need `--` not to be taken for flags.
 */
export function commandLine(
  start: string,
  operands: readonly string[],
  ...flags: string[]
): string {
  const words = operands.map(quoted);
  const hasDash = operands.some((operand) => operand.startsWith('-'));
  return [start, ...(hasDash ? [...flags, '--', ...words] : [...words, ...flags])].join(' ');
}

/** A flag with its value, which may begin with a dash. */
export const flagWith = (flag: string, value: string): string =>
  `${flag}${value.startsWith('-') ? '=' : ' '}${quoted(value)}`;

/** The command that removes these files. Other nodes may have theirs in the same directory. */
export const removal = (files: readonly string[]): string => commandLine('rm -f', files);
