/**
 * What only one node knows about its jobs, and `status` on any node should show.
 *
 * - `differs`: it gives this schedule another expression or zone than the leader does.
 * - `leaderless`: a due time of this schedule has passed, and nobody leads it.
 * - `failing`: `count` items of this distribution keep failing on it.
 * - `unserved`: it is not healthy, and no other node holds items of this distribution.
 * - `crashing`: it holds back `item` of this distribution, which has crashed `count` processes.
 * - `watch`: processes of this distribution keep dying, and all nodes should watch their items.
 * - `abandoned`: this job's last candidate has crashed `count` times, lately on the node `item`.
 */
export interface JobProblem {
  readonly kind: (typeof KINDS)[number];
  readonly name: string;
  readonly count: number;
  readonly item?: string;
}

const KINDS = [
  'differs',
  'leaderless',
  'failing',
  'unserved',
  'crashing',
  'watch',
  'abandoned',
] as const;
/** Tags have 512 bytes in all. Problems beyond this length show when the first are solved. */
const TAG_CHARS = 160;
const ITEM_CHARS = 80;

/** As much of an item as fits into the tag. */
export function itemLabel(item: string): string {
  let [label, chars] = ['', 0];
  for (const char of item.slice(0, ITEM_CHARS).replace(/[\ud800-\udfff]/gu, '\ufffd')) {
    chars += encodeURIComponent(char).length;
    if (chars > ITEM_CHARS) break;
    label += char;
  }
  return label;
}

/**
 * The tag begins with a digest of the node's schedules and their expressions, or `-`. Each further
 * word is a problem: the first letter of its kind, its count, a colon and its name. An item
 * follows after a slash, encoded as in a URL. Readers skip the kinds that they do not know.
 *
 * @returns Null if there is nothing to say.
 */
export function encodeJobsTag(
  digest: string | null,
  problems: readonly JobProblem[],
): string | null {
  if (digest === null && problems.length === 0) return null;
  let text = digest ?? '-';
  for (const { kind, name, count, item } of problems) {
    const suffix = item === undefined ? '' : `/${encodeURIComponent(itemLabel(item))}`;
    const word = ` ${kind[0]}${count}:${name}${suffix}`;
    if (text.length + word.length <= TAG_CHARS) text += word;
  }
  return text;
}

export const digestIn = (tag: string | undefined): string => tag?.split(' ', 1)[0] ?? '-';

export function problemsIn(tag: string | undefined): JobProblem[] {
  return (tag ?? '').split(' ').flatMap((word): JobProblem[] => {
    const [, letter, count, name] = /^([a-z])(\d{1,6}):([\x21-\x7e]{1,160})$/.exec(word) ?? [];
    const kind = KINDS.find((one) => one[0] === letter);
    if (kind === undefined) return [];
    const subject = kind === 'crashing' || kind === 'abandoned' ? itemIn(name!) : { name: name! };
    return subject === null ? [] : [{ kind, count: Number(count), ...subject }];
  });
}

function itemIn(text: string): { readonly name: string; readonly item: string } | null {
  const slash = text.lastIndexOf('/');
  try {
    const item = decodeURIComponent(text.slice(slash + 1));
    return slash < 1 ? null : { name: text.slice(0, slash), item };
  } catch {
    return null; // no node writes such a tag
  }
}
