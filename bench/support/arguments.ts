/** Ends the suite because of a wrong argument or a missing program. */
export function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

export function countOf(flag: string, text: string, least = 1): number {
  const count = Number(text);
  if (!Number.isInteger(count) || count < least)
    refuse(`${flag} must be a whole number from ${least} on, not "${text}"`);
  return count;
}

/** The entries that a comma-separated list names, in the order of `all`. Without a list: all. */
export function chosen<T>(
  flag: string,
  list: string | undefined,
  all: Readonly<Record<string, T>>,
): T[] {
  const known = Object.keys(all);
  const wanted = list?.split(',') ?? known;
  const unknown = wanted.find((name) => !known.includes(name));
  if (unknown !== undefined) refuse(`${flag} has "${unknown}", but takes ${known.join(', ')}`);
  return known.filter((name) => wanted.includes(name)).map((name) => all[name]!);
}
