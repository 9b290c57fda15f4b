/** "n1", "n1 and n2", "n1, n2, n3 and 97 more". */
export function namesText(names: readonly string[], most = 5): string {
  if (names.length > most)
    return `${names.slice(0, most - 1).join(', ')} and ${names.length - most + 1} more`;
  if (names.length < 2) return names.join();
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** "the clock of n1 runs 5% slow". */
export function driftText(node: string, ratePpm: number): string {
  const how = `${Number((Math.abs(ratePpm) / 10_000).toPrecision(3))}% ${ratePpm > 0 ? 'fast' : 'slow'}`;
  return `the clock of ${node} runs ${ratePpm === 0 ? 'true again' : how}`;
}

/** A node of a plan or of a timeline. */
export interface Grouped {
  readonly name: string;
  readonly group?: string | undefined;
}

/** The names of the nodes in each group, in the order of the nodes. */
export function groupsOf(nodes: readonly Grouped[]): Map<string, string[]> {
  const groups = new Map<string, string[]>();
  for (const { name, group } of nodes)
    if (group !== undefined) groups.getOrInsert(group, []).push(name);
  return groups;
}

/** Puts the name of a group in the place of its nodes, if there are several and all are listed. */
export function withGroups(names: readonly string[], nodes: readonly Grouped[]): string[] {
  const whole = [...groupsOf(nodes)].filter(
    ([, members]) => members.length > 1 && members.every((one) => names.includes(one)),
  );
  return [
    ...new Set(
      names.map((name) => whole.find(([, members]) => members.includes(name))?.[0] ?? name),
    ),
  ];
}
