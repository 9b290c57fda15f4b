import {
  type Body,
  Standing,
  type WatchedRecord,
  electionTables,
  isSame,
  namedRecord,
} from '../messages.ts';
import { justBefore } from '../record-read.ts';
import { isLong } from '../values/reference.ts';
import type { NameState } from './name-state.ts';
import type { Records } from './records.ts';

/** The most datagrams that answer one request for records. */
export const RECALL_PARTS = 16;

/** Bytes of a datagram before its records, if the sender's name has 64 characters. */
const HEAD_BYTES = 96;

export type Recalled = Body<'recalled'>;

/** The answer to a read of one record (record.D15). */
export function firstRecordOnly(first: Recalled, records: Records): Recalled {
  const [named] = records.after(first.after, 0);
  if (named === undefined) return first;
  // A reader of 0.13 drops an answer with a reference, even if that belongs to another name.
  if (isLong(named.record.value) && justBefore(named.name) !== first.after) return first;
  return { ...first, records: [named], isLast: false };
}

/** The answer to a watcher, without a value that it has (value.W1, W2). */
export function watchedRecord(
  first: Recalled,
  watched: WatchedRecord,
  records: Records,
  nameState: NameState | undefined,
): Recalled {
  const { name } = watched;
  const { stored = null, latest = null, isFromHolder = false } = records.entryOf(name) ?? {};
  const isRetractable = stored !== null && records.mayBeRetracted(stored);
  const isContested =
    latest !== stored ||
    nameState?.mayHaveMissed(stored?.term ?? 0) === true ||
    (isRetractable && nameState?.hold?.term === stored.term);
  const standing =
    (isFromHolder && !isRetractable ? Standing.fromHolder : 0) |
    (isContested ? Standing.contested : 0) |
    (nameState?.isGranted === true ? Standing.granted : 0) |
    (records.isHalfFull ? Standing.halfFull : 0);
  if (stored === null) return { ...first, standing };
  const record = isSame(stored, watched) ? { ...stored, value: null } : stored;
  return { ...first, standing, records: [{ name, record }] };
}

/**
 * The answers to a question for records, in parts that fit into a datagram.
 *
 * @param first The first answer, still without records.
 */
export function* recalledParts(
  first: Recalled,
  records: Records,
  budget: number,
): Iterable<Recalled> {
  const longest = { ...first, after: 'x'.repeat(64) };
  const emptyRoom = budget - HEAD_BYTES - electionTables.messages.recalled.bytesOf(longest);
  let { after } = first;
  let part: Recalled['records'][number][] = [];
  let room = emptyRoom;
  let parts = 1;
  for (const named of records.after(after, first.since)) {
    const bytes = namedRecord.bytesOf(named) + 1;
    if (bytes > room && part.length > 0) {
      yield { ...first, after, records: part, isLast: false };
      if (parts === RECALL_PARTS) return;
      after = part.at(-1)!.name;
      part = [];
      room = emptyRoom;
      parts += 1;
    }
    room -= bytes;
    part.push(named);
  }
  yield { ...first, after, records: part, isLast: true };
}
