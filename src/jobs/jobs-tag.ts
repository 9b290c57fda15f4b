/**
 * What only one node knows about its jobs, and `status` on any node should show.
 *
 * - `differs`: it gives this schedule another expression or zone than the leader does.
 * - `leaderless`: a due time of this schedule has passed, and nobody leads it.
 * - `failing`: `count` items of this distribution keep failing on it.
 * - `unserved`: it is not healthy, and no other node holds items of this distribution.
 */
export interface JobProblem {
  readonly kind: 'differs' | 'leaderless' | 'failing' | 'unserved';
  readonly name: string;
  readonly count: number;
}

const KINDS = ['differs', 'leaderless', 'failing', 'unserved'] as const;
/** Tags have 512 bytes in all. Problems beyond this length show when the first are solved. */
const TAG_CHARS = 160;

/**
 * The tag begins with a digest of the node's schedules and their expressions, or `-`. Each further
 * word is a problem: the first letter of its kind, its count, a colon and its name.
 *
 * @returns Null if there is nothing to say.
 */
export function encodeJobsTag(
  digest: string | null,
  problems: readonly JobProblem[],
): string | null {
  if (digest === null && problems.length === 0) return null;
  let text = digest ?? '-';
  for (const { kind, name, count } of problems) {
    const word = ` ${kind[0]}${count}:${name}`;
    if (text.length + word.length <= TAG_CHARS) text += word;
  }
  return text;
}

export const digestIn = (tag: string | undefined): string => tag?.split(' ', 1)[0] ?? '-';

export function problemsIn(tag: string | undefined): JobProblem[] {
  return (tag ?? '').split(' ').flatMap((word) => {
    const [, letter, count, name] = /^([a-z])(\d{1,6}):([\x21-\x7e]{1,64})$/.exec(word) ?? [];
    const kind = KINDS.find((one) => one[0] === letter);
    return kind === undefined ? [] : [{ kind, name: name!, count: Number(count) }];
  });
}
