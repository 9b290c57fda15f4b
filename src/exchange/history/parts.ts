import type { HistoryEntry } from './entries.ts';
import { spansMsOf } from './fold/join.ts';
import type { MergedNote } from './merge.ts';
import { entryOf } from './text.ts';
import { isMove } from './trouble.ts';

/** The entries that the page shows when a folded line is opened. */
export interface Parts<Entry = HistoryEntry> {
  /** The oldest first. */
  readonly entries: readonly Entry[];
  /** How many more there are. */
  readonly leftOut: number;
}

/** Maximum single entries for one line, and for all lines of an answer. */
const OF_LINE_MAX = 100;
const OF_ANSWER_MAX = 4_000;

/**
 * The single entries behind one of `lines` lines. Of too many, it keeps the newest and those whose
 * figures the line may quote.
 *
 * @returns Null if the line is not folded.
 */
export function openLine({ parts }: MergedNote, lines: number): Parts | null {
  if (parts === undefined) return null;
  const all = parts.toSorted((a, b) => a.note.atMs - b.note.atMs);
  const longestMs = (one: MergedNote): number => Math.max(0, ...spansMsOf(one));
  const longest = all.toSorted((a, b) => longestMs(b) - longestMs(a));
  const kept = new Set([
    ...all.slice(-Math.min(OF_LINE_MAX, Math.ceil(OF_ANSWER_MAX / lines))),
    longest.find(({ note }) => isMove(note)),
    longest.find(({ note }) => !isMove(note)),
  ]);
  const entries = all.filter((one) => kept.has(one)).flatMap((one) => entryOf(one) ?? []);
  return { entries, leftOut: all.length - entries.length };
}
