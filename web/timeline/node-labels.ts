import { shortNames } from './short-names.ts';

/** A shorter label could not tell much. */
const PART_MIN = 3;
const SEPARATOR = ' · ';

interface Named {
  readonly name: string;
  readonly group?: string;
}

export const labelOf = ({ name, group }: Named): string =>
  group === undefined ? name : name + SEPARATOR + group;

/**
 * Fits names into `room` characters. Long ones lose the words with which all of them begin and
 * end, so `db-fra1-01.example.net` beside `db-ams3-01.example.net` becomes `fra1`.
 */
export function tellingParts(names: readonly string[], room: number): Map<string, string> {
  const long = [...new Set(names)].filter(({ length }) => length > room);
  // Separators are at the odd places, so a step of two drops a word with its separator.
  let lists = long.map((name) => name.split(/([-._ ])/));
  const share = (place: number): boolean =>
    lists.length > 1 &&
    lists.every((words) => words.length > 1 && words.at(place) === lists[0]!.at(place));
  while (share(0)) lists = lists.map((words) => words.slice(2));
  while (share(-1)) lists = lists.map((words) => words.slice(0, -2));
  const parts = new Map(names.map((name) => [name, lists[long.indexOf(name)]?.join('') ?? name]));
  if (new Set(parts.values()).size < parts.size) return shortNames(names, room);
  const short = shortNames([...parts.values()], room);
  return new Map([...parts].map(([name, part]) => [name, short.get(part)!]));
}

/** Shortens each node's name and group to `room` characters together. The names come first. */
export function shortLabels(nodes: readonly Named[], room: number): Map<string, string> {
  const [names, groups] = [
    nodes.map(({ name }) => name),
    nodes.flatMap(({ group }) => group ?? []),
  ];
  const longest = (texts: readonly string[]): number =>
    Math.max(0, ...texts.map(({ length }) => length));
  const shared = room - SEPARATOR.length;
  const groupRoom = Math.min(
    longest(groups),
    Math.max(shared - longest(names), Math.floor(shared / 2)),
  );
  const nameRoom = shared - groupRoom;
  if (groups.length === 0 || nameRoom < Math.min(PART_MIN, longest(names)))
    return shortNames(names, room);
  const [ofName, ofGroup] = [tellingParts(names, nameRoom), tellingParts(groups, groupRoom)];
  if (new Set(ofName.values()).size < names.length) return shortNames(names, room);
  return new Map(
    nodes.map(({ name, group }) => [
      name,
      labelOf({
        name: ofName.get(name)!,
        ...(group !== undefined && { group: ofGroup.get(group)! }),
      }),
    ]),
  );
}
