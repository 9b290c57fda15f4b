/** "n1", "n1 and n2", "n1, n2, n3 and 97 more". */
export function namesText(names: readonly string[], most = 5): string {
  if (names.length > most)
    return `${names.slice(0, most - 1).join(', ')} and ${names.length - most + 1} more`;
  if (names.length < 2) return names.join();
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}
