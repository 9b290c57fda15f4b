import { type SentRecord, isLater } from '../messages.ts';
import type { Configuration } from '../reconfiguration/configuration.ts';
import { VoterRead } from './voter-read.ts';

export interface RecordPage {
  /** The latest record of each name, tombstones too. */
  readonly records: ReadonlyMap<string, SentRecord>;
  /** The last name of this page; null if no page follows. */
  readonly last: string | null;
}

/** One page of all records, as far as a majority of the voters has listed them. */
export class ListRead extends VoterRead<RecordPage> {
  constructor(after: string, drawNonce: () => number) {
    super(after, drawNonce, { isListing: true });
  }

  finish(list: Configuration): RecordPage | null {
    const answers = this.majority(list);
    if (answers === null) return null;
    const ends = answers.flatMap(({ isLast, records }) => (!isLast && records.at(-1)?.name) || []);
    const [last = null] = ends.sort();
    const records = new Map<string, SentRecord>();
    for (const { name, record } of answers.flatMap((answer) => answer.records)) {
      if (last !== null && name > last) continue;
      if (isLater(record, records.getOrInsert(name, record))) records.set(name, record);
    }
    return { records, last };
  }
}
