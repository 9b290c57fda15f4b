/** A link that is down. If it is one-way, the first node cannot send to the second. */
export type Link = readonly [string, string];

const ordersOf = (names: readonly string[]): string[][] =>
  names.length < 2
    ? [[...names]]
    : names.flatMap((first) =>
        ordersOf(names.filter((name) => name !== first)).map((rest) => [first, ...rest]),
      );

/** All sets of links that can be down, but for those that differ only in the nodes' names. */
export function graphsOf(names: readonly string[], isOneWay = false): Link[][] {
  const links = names.flatMap((a) =>
    names.filter((b) => (isOneWay ? a !== b : a < b)).map((b): Link => [a, b]),
  );
  const orders = ordersOf(names);
  const graphs = new Map<string, Link[]>();
  for (let bits = 1; bits < 1 << links.length; bits += 1) {
    const down = links.filter((_, i) => (bits >> i) & 1);
    const forms = orders.map((order) =>
      down
        .map((link) => link.map((name) => order[names.indexOf(name)]!))
        .map((link) => (isOneWay ? link : link.sort()).join(''))
        .sort()
        .join(),
    );
    graphs.set(forms.sort()[0]!, down);
  }
  return [...graphs.values()];
}

/** Whether datagrams pass both ways between the two. */
export const isLinked = (down: readonly Link[], a: string, b: string): boolean =>
  a === b || !down.some((link) => link.includes(a) && link.includes(b));

/** The voters that reach a majority. */
export const withQuorum = (voters: readonly string[], down: readonly Link[]): string[] =>
  voters.filter((a) => voters.filter((b) => isLinked(down, a, b)).length > voters.length / 2);
