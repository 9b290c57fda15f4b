import { MANY_MEMBERS } from '../../../common/member.ts';
import { listed } from '../../../common/text/words.ts';
import { groups } from '../lists.ts';
import type { MergedNote } from '../merge.ts';
import { type Changes, changed } from './join.ts';

/** With `wan`, the first and the last verdict on one partition are almost this far apart. */
const TOGETHER_MS = 20_000;

const PREDICATES: Readonly<Record<string, string>> = {
  failed: 'failed together',
  returned: 'answer again, without a restart',
  crashed: 'had ended with no shutdown on record, probably by a crash or a power cut',
  started: 'started again',
};

/** One entry for many members that failed together, and one for each way in which many came back. */
export function foldOutages(all: readonly MergedNote[]): MergedNote[] {
  const events = all.filter(
    ({ note }) => note.kind === 'member' && Object.hasOwn(PREDICATES, note.reason),
  );
  const losses = crowdsIn(events.filter(({ note }) => note.reason === 'failed'));
  const lost = new Set(losses.flat());
  const sequels = new Set(
    groups(events, ({ note }) => note.node).flatMap((ofOne) =>
      ofOne.flatMap((one, i) => (lost.has(one) ? sequelsOf(one, ofOne.slice(i + 1, i + 3)) : [])),
    ),
  );
  const returns = groups(
    events.filter((one) => sequels.has(one)),
    ({ note }) => note.reason,
  ).flatMap(crowdsIn);
  const changes: Changes = new Map();
  for (const crowd of [...losses, ...returns]) {
    const first = crowd[0]!;
    const members = crowd.map(({ note }) => note.node).sort();
    const text = `and ${crowd.length - 1} more members ${PREDICATES[first.note.reason]}`;
    const others = members.filter((name) => name !== first.note.node);
    for (const one of crowd) changes.set(one, null);
    changes.set(first, {
      ...first,
      members,
      parts: crowd,
      text: () => `${text}: ${listed(others)}`,
    });
  }
  return changed(all, changes);
}

/** The return of a failed member, or its next start and the crash that this proves. */
function sequelsOf(failure: MergedNote, next: readonly MergedNote[]): MergedNote[] {
  if (next[0]?.note.reason === 'returned') return [next[0]];
  return [
    next.find(({ note }) => note.reason === 'crashed' && note.id === failure.note.id),
    next.find(({ note }) => note.reason === 'started'),
  ].filter((one) => one !== undefined);
}

/** The runs of entries that are about many different members within a short time. */
function crowdsIn(entries: readonly MergedNote[]): MergedNote[][] {
  const runs: MergedNote[][] = [];
  const nodes = new Set<string>();
  for (const one of entries) {
    const { atMs, node } = one.note;
    if (nodes.has(node) || atMs - (runs.at(-1)?.[0]?.note.atMs ?? -Infinity) > TOGETHER_MS) {
      runs.push([]);
      nodes.clear();
    }
    runs.at(-1)!.push(one);
    nodes.add(node);
  }
  return runs.filter(({ length }) => length >= MANY_MEMBERS);
}
