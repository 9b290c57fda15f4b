import { RECORD_MAX } from '../election/messages.ts';
import type { NodePort } from '../node/port.ts';
import { storedText } from '../options/arguments.ts';
import { optionsError } from '../options/election-options.ts';

/** A short text that the leaders of one election pass on to each other. The voters store it. */
export interface LeaseRecord {
  /**
   * Saves a short text for the next leader, such as the position that this leader has reached. Each
   * call replaces the text before. This works until another node may lead, so a job can still save
   * its position after `signal` has aborted.
   *
   * The voters keep the text in memory, and also on disk if they have a state directory.
   *
   * @param value At most 256 bytes in UTF-8.
   * @returns Resolves when a majority of the voters has the text. The next leader will then find
   * it.
   * @throws BellwetherError `ERR_NOT_LEADER` if the lease ended before that. The next leader then
   * finds this text or the one before. `ERR_OPTIONS` if the text is too long, or if `value`
   * could not be read back unchanged, like an object or binary data.
   */
  readonly save: (value: string) => Promise<void>;
  /**
   * Reads the text that was saved last for this election, by this leader or an earlier one. Takes
   * one round trip to the voters.
   *
   * @returns Null if nothing was ever saved.
   * @throws BellwetherError `ERR_NOT_LEADER` if the lease ended before the voters answered.
   */
  readonly saved: () => Promise<string | null>;
}

const encoder = new TextEncoder();
/** By default, a decoder drops a byte order mark at the start. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Creates the functions `save` and `saved` of a lease. `node/records.ts` does their work. */
export function createLeaseRecord(port: NodePort, name: string, term: number): LeaseRecord {
  return {
    async save(value) {
      const bytes = encoder.encode(port.check.one('save', 'value', value, storedText));
      if (bytes.length > RECORD_MAX)
        throw optionsError(
          `a saved value must have at most ${RECORD_MAX} bytes; it has ${bytes.length}`,
        );
      await port.save(name, term, bytes);
    },
    async saved() {
      const value = await port.saved(name, term);
      return value === null ? null : decoder.decode(value);
    },
  };
}
