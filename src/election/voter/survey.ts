import type { Bytes } from '../../common/wire/wire-types.ts';
import { type Body, type SurveyedName, electionTables, surveyedName } from '../messages.ts';
import { isLong } from '../values/reference.ts';
import type { NameState } from './name-state.ts';
import type { Records } from './records.ts';

/** The most datagrams that answer one request to list the voter's names. */
const PARTS = 16;
/** Bytes of a datagram before its list of elections, if the sender's name has 64 characters. */
const HEAD_BYTES = 96;
/** The most elections listed in one datagram, and in the whole answer to one request. */
const PART_NAMES_MAX = 256;
const NAMES_AT_ONCE = 1_024;

/**
 * Lists the elections whose names sort after `question.after`, in parts that fit into a datagram.
 * The voter keeps no cursor: the asker continues after the last name that it has received.
 */
export function* surveyedParts(
  question: Body<'survey'>,
  nameStates: ReadonlyMap<string, NameState>,
  records: Records,
  budget: number,
): Iterable<Body<'surveyed'>> {
  const { nonce, prefix } = question;
  const head = { type: 'surveyed', nonce, names: [], isLast: false, endsBatch: false } as const;
  const longest = { ...head, after: 'x'.repeat(64) };
  const emptyRoom = budget - HEAD_BYTES - electionTables.messages.surveyed.bytesOf(longest);
  const first = firstAfter(question.after, nameStates.keys());
  let { after } = question;
  let names: SurveyedName[] = [];
  let room = emptyRoom;
  let parts = 1;
  for (const name of first) {
    const { bids, lead: hold } = nameStates.get(name)!;
    // A vote carried over from an earlier session has the number 0. It renews no lease until its
    // node says again that it leads, so that node is not listed as the leader (session.S2).
    const lead = hold?.number === 0 ? null : hold;
    const record = records.of(name);
    const surveyed: SurveyedName = {
      name,
      bids,
      leader: lead?.to.instance.name ?? '',
      term: lead?.term ?? 0,
      record:
        record?.value && !isLong(record.value) && beginsWith(record.value, prefix) ? record : null,
    };
    const bytes = surveyedName.bytesOf(surveyed) + 1;
    if (names.length === PART_NAMES_MAX || (bytes > room && names.length > 0)) {
      yield { ...head, after, names, endsBatch: parts === PARTS };
      if (parts === PARTS) return;
      after = names.at(-1)!.name;
      names = [];
      room = emptyRoom;
      parts += 1;
    }
    room -= bytes;
    names.push(surveyed);
  }
  yield { ...head, after, names, isLast: first.length < NAMES_AT_ONCE, endsBatch: true };
}

/** The first names above `after`, in order. Sorting all 65,536 each time would delay renewals. */
function firstAfter(after: string, names: Iterable<string>): readonly string[] {
  let first: string[] = [];
  let bound: string | null = null;
  for (const name of names) {
    if (name <= after || (bound !== null && name > bound)) continue;
    if (first.push(name) < 2 * NAMES_AT_ONCE) continue;
    first = first.sort().slice(0, NAMES_AT_ONCE);
    bound = first.at(-1)!;
  }
  return first.sort().slice(0, NAMES_AT_ONCE);
}

export const beginsWith = (value: Bytes, prefix: Bytes): boolean =>
  prefix.every((byte, i) => value[i] === byte);
