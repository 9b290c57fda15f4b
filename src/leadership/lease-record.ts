import { BellwetherError } from '../common/errors.ts';
import { RECORD_MAX, type SavedRecord } from '../election/messages.ts';
import type { NodeDriver } from '../node/driver.ts';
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

/**
 * Creates the functions `save` and `saved` of a lease. They work until another node may lead, so
 * also while a job ends after its `signal` has aborted.
 *
 * @param atEnd These are called when another node may lead. A promise would keep the callback of
 * each call of `save` until then, and a leader may save a million times.
 */
export function createLeaseRecord(
  driver: NodeDriver,
  name: string,
  term: number,
  atEnd: Set<() => void>,
): LeaseRecord {
  const { election } = driver;
  // A closed node no longer learns that its lease has ended.
  const leads = (): boolean => !driver.isClosed && election.termOf(name) === term;

  /**
   * @returns False if the tenure ended before a majority had confirmed this version or a later one.
   */
  const untilSaved = (version: number): Promise<boolean> =>
    new Promise((resolve) => {
      const check = (isOver: boolean): void => {
        const isSaved = leads() && election.isSaved(name, version);
        if (!isSaved && !isOver) return;
        stop();
        atEnd.delete(onEnd);
        resolve(isSaved);
      };
      const onEnd = (): void => check(true); // a closed node calls no `afterRun`
      const stop = driver.afterRun(() => check(!leads()));
      atEnd.add(onEnd);
      check(!leads()); // the voters may have it already
    });

  const confirmed = async (write: () => SavedRecord): Promise<SavedRecord> => {
    const record = driver.run(() => (leads() ? write() : null));
    if (record !== null && (await untilSaved(record.version))) return record;
    throw new BellwetherError(
      'ERR_NOT_LEADER',
      `the lease of '${name}' in term ${term} ended before a majority of the voters had answered`,
      { election: name, term },
    );
  };

  return {
    async save(value) {
      const bytes = encoder.encode(driver.check.one('save', 'value', value, storedText));
      if (bytes.length > RECORD_MAX)
        throw optionsError(
          `a saved value must have at most ${RECORD_MAX} bytes; it has ${bytes.length}`,
        );
      await confirmed(() => election.save(name, bytes));
    },
    async saved() {
      const { value } = await confirmed(() => election.load(name));
      return value === null ? null : decoder.decode(value);
    },
  };
}
