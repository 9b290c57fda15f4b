/**
 * Shortens names to `room` characters, and keeps the parts in which they differ. Host names often
 * share their start, their end, or both.
 */
export function shortNames(names: readonly string[], room: number): Map<string, string> {
  const long = [...new Set(names)].filter(({ length }) => length > room);
  const cuts = [
    (name: string) => `${name.slice(0, room - 1)}…`,
    (name: string) => `…${name.slice(1 - room)}`,
  ];
  const cut =
    cuts.find((one) => new Set(long.map(one)).size === long.length) ?? aroundForks(long, room);
  return new Map(names.map((name) => [name, name.length > room ? cut(name) : name]));
}

/** Keeps as much as fits around each place at which a name parts from another. */
function aroundForks(names: readonly string[], room: number): (name: string) => string {
  const nextAfter = new Map<string, Set<string | undefined>>();
  for (const name of names)
    for (let i = 0; i <= name.length; i += 1) {
      const start = name.slice(0, i);
      nextAfter.getOrInsert(start, new Set()).add(name[i]);
    }
  return (name) => {
    const places = Array.from({ length: name.length + 1 }, (_, i) => i);
    const forks = places.filter((i) => nextAfter.get(name.slice(0, i))!.size > 1);
    for (let reach = room; ; reach -= 1) {
      const isKept = (i: number): boolean => forks.some((fork) => Math.abs(fork - i) <= reach);
      const text = name.replace(/./g, (char, i: number) => (isKept(i) ? char : '…'));
      const short = text.replace(/…+/g, '…');
      if (short.length <= room) return short;
      if (reach === 0) return short.replaceAll('…', '').slice(-room);
    }
  };
}
