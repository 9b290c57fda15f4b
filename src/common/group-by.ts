/** `Map.groupBy`, which Node.js 20 lacks. */
export function groupBy<T, K>(all: Iterable<T>, keyOf: (one: T) => K): Map<K, [T, ...T[]]> {
  const groups = new Map<K, [T, ...T[]]>();
  for (const one of all) {
    const key = keyOf(one);
    if (groups.get(key)?.push(one) === undefined) groups.set(key, [one]);
  }
  return groups;
}
