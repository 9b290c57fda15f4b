/**
 * Splits each `K=V` at its first `=`.
 *
 * @param label What the user knows these words as, such as `--tag`.
 * @param problems Gets a sentence for each word that is no pair.
 */
export function tagPairsOf(
  label: string,
  words: readonly string[],
  problems: string[],
): [key: string, value: string][] {
  const pairs: [key: string, value: string][] = [];
  for (const word of words) {
    const equals = word.indexOf('=');
    if (equals < 1) problems.push(`${label} must be K=V; it is "${word}"`);
    else pairs.push([word.slice(0, equals), word.slice(equals + 1)]);
  }
  return pairs;
}

/** Commander's parser for a flag that may be repeated. */
export const collect = (word: string, earlier: readonly string[] = []): string[] => [
  ...earlier,
  word,
];
