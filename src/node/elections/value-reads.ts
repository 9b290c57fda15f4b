import { BellwetherError } from '../../common/errors.ts';
import type { SavedRecord, SentRecord, WatchedRecord } from '../../election/messages.ts';
import { RecordRead } from '../../election/record-read.ts';
import { ConfirmedRead, type NoNews } from '../../election/values/confirmed-read.ts';
import { ListRead, type RecordPage } from '../../election/values/list-read.ts';
import type { Fetched } from '../../election/values/part-fetcher.ts';
import { isReference } from '../../election/values/reference.ts';
import type { VoterRead } from '../../election/values/voter-read.ts';
import type { NodeDriver } from '../driver/driver.ts';
import { waitFor } from '../waiting.ts';
import { Peeks } from './peeks.ts';
import { type SavedValue, partsAreLost } from './records.ts';

/**
 * The ways to read saved values without their leases. Each throws what `Peeks.read` does, and
 * `ERR_TIMEOUT` if the parts of a long value do not arrive.
 */
export class ValueReads {
  readonly #driver: NodeDriver;
  readonly #peeks: Peeks;

  constructor(driver: NodeDriver) {
    this.#driver = driver;
    this.#peeks = new Peeks(driver);
  }

  async latest(name: string, signal: AbortSignal | undefined): Promise<SavedValue> {
    const begin = (drawNonce: () => number): RecordRead => new RecordRead(name, drawNonce);
    const { value, mayBeLost = false } = await this.#whole<never>(name, name, begin, signal);
    return { value, mayBeLost };
  }

  /** @param shown The record that brought the watcher its value. */
  confirmed(watched: WatchedRecord, shown?: SavedRecord): Promise<SavedRecord | NoNews> {
    const begin = (drawNonce: () => number): ConfirmedRead =>
      new ConfirmedRead(watched, drawNonce, shown);
    const key = [...Object.values(watched), shown?.term, shown?.version].join(' ');
    return this.#whole<NoNews>(key, watched.name, begin, undefined);
  }

  /** The records after this name. Long values stay references, which tell their lengths. */
  async page(after: string, signal: AbortSignal | undefined): Promise<RecordPage> {
    const begin = (drawNonce: () => number): ListRead => new ListRead(after, drawNonce);
    return (await this.#peeks.read(`after ${after}`, begin, signal)).result;
  }

  /** Reads again if the voter has replaced a long value, and once if its parts do not arrive. */
  async #whole<Word extends string>(
    key: string,
    name: string,
    begin: (drawNonce: () => number) => VoterRead<SentRecord | Word>,
    signal: AbortSignal | undefined,
  ): Promise<SavedRecord | Word> {
    const driver = this.#driver;
    for (let silent: string | undefined; ;) {
      const { read, result } = await this.#peeks.read(key, begin, signal);
      if (typeof result === 'string') return result;
      const reference = result.value;
      if (!isReference(reference)) return result as SavedRecord;
      const sources = read.sourcesOf(reference);
      const voter = sources.find((one) => one !== silent) ?? sources[0]!;
      const fetch = (
        done: (outcome: Fetched) => void,
        fail: (error: Error) => void,
      ): (() => void) => {
        driver.run(() => driver.election.fetchValue(voter, name, reference, done));
        const check = (): void => {
          if (driver.isClosed) fail(new BellwetherError('ERR_CLOSED', 'the node has closed'));
        };
        check();
        return driver.afterAdvance(check);
      };
      const value = await waitFor<Fetched>(driver, { signal }, fetch, () => {
        throw signal!.reason;
      });
      if (typeof value !== 'string') return { ...result, value };
      if (value === 'silent' && silent !== undefined)
        throw partsAreLost(name, `come from ${voter}`);
      if (value === 'silent') silent = voter;
    }
  }
}
