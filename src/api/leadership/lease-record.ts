import { VALUE_MAX } from '../../election/values/reference.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { type Schema, signal, storedText } from '../../node/options/arguments.ts';
import { optionsError } from '../../node/options/election-options.ts';
import type { OpenCalls } from './open-calls.ts';

export interface SaveOptions {
  /** Ends the wait. A value that was already on its way may still be saved. */
  readonly signal?: AbortSignal | undefined;
}

/** The saved value of an election, and whether a later one may have been lost. */
export interface SavedText {
  /** The saved value, or null if there is none. */
  readonly value: string | null;
  /**
   * If false, `value` is the last saved value, and null means that none was saved or it was
   * deleted. If true, a later value may have been lost, because too many voters without a state
   * directory were down together, or a list of voters was forced. The next `save` makes it false.
   */
  readonly mayBeLost: boolean;
}

/** Access to the saved value: a string that the voters keep for an election's next leader. */
export interface LeaseRecord {
  /**
   * Saves a value for the next leader, such as the position that this leader has reached. Each
   * call replaces the saved value. This works until another node may lead, so a job can still save
   * its position after `signal` has aborted.
   *
   * The voters keep the value in memory, and also on disk if they have a state directory. If saving
   * takes longer than a lease, the node warns `save-waits`.
   * @param value At most 4,096 bytes in UTF-8.
   * @returns Resolves when a majority of the voters has the value. The next leader will then find
   *   it.
   * @throws BellwetherError `ERR_NOT_LEADER` if the lease ended before that. The next leader then
   *   finds this value or the one before. `ERR_OPTIONS` if `value` is too long, or could not be
   *   read back unchanged, like an object or binary data. `ERR_FULL` if the voters have no room for
   *   this election's first value, or for a longer one; the former value then stays. For more than
   *   256 bytes: `ERR_VERSION` while a voter or a candidate runs 0.13, and `ERR_TIMEOUT` if the
   *   network drops large datagrams, after which the value may still be saved. The reason of
   *   `options.signal` if it aborts.
   */
  readonly save: (value: string, options?: SaveOptions) => Promise<void>;
  /**
   * Reads this election's saved value, whether this leader or an earlier one saved it. Takes one
   * round trip to the voters.
   *
   * @returns Null if there is none. `inspectSaved` tells whether one may have been lost.
   * @throws BellwetherError `ERR_NOT_LEADER` if the lease ended before the voters answered. The
   *   reason of `options.signal` if it aborts.
   */
  readonly saved: (options?: SaveOptions) => Promise<string | null>;
  /** Does the same as `saved`, and also tells whether a later value may have been lost. */
  readonly inspectSaved: (options?: SaveOptions) => Promise<SavedText>;
  /** Deletes the saved value, which frees its place at the voters. Settles as `save` does. */
  readonly deleteSaved: (options?: SaveOptions) => Promise<void>;
}

/** Gives a job the user's value in place of a record that the library has saved. */
export type UsersValue = (
  name: string,
  found: SavedText,
  signal?: AbortSignal,
) => Promise<SavedText>;

const SAVE_OPTIONS: Schema<SaveOptions> = { signal };
const encoder = new TextEncoder();
/** Keeps a leading byte order mark, which a decoder would otherwise strip from a saved value. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** @internal */
export const savedText = ({
  value,
  mayBeLost,
}: Awaited<ReturnType<NodeBackend['saved']>>): SavedText => ({
  value: value === null ? null : decoder.decode(value),
  mayBeLost,
});

/** @internal @throws BellwetherError `ERR_OPTIONS` if the text is too long. */
export function bytesToSave(text: string): Uint8Array {
  const bytes = encoder.encode(text);
  if (bytes.length <= VALUE_MAX) return bytes;
  throw optionsError(`a saved value must have at most ${VALUE_MAX} bytes; it has ${bytes.length}`);
}

/**
 * Creates a lease's functions for its saved value, which check their arguments and call the
 * backend.
 *
 * @param checkWrite Throws if the holder may no longer write.
 * @param usersValue Null for a lease of the library's own.
 */
export function createLeaseRecord(
  backend: NodeBackend,
  name: string,
  term: number,
  checkWrite: () => void,
  calls: OpenCalls,
  usersValue: UsersValue | null,
): LeaseRecord {
  const write = (bytes: Uint8Array | null, signal: AbortSignal | undefined): Promise<void> => {
    checkWrite();
    return calls.track(backend.save(name, term, bytes, signal));
  };
  const signalOf = (method: string, options: SaveOptions | undefined): AbortSignal | undefined =>
    backend.check.options(method, options, SAVE_OPTIONS).signal;
  const read = async (method: string, options: SaveOptions | undefined): Promise<SavedText> => {
    const signal = signalOf(method, options);
    const found = savedText(await calls.track(backend.saved(name, term, signal)));
    return usersValue?.(name, found, signal) ?? found;
  };
  return {
    async save(value, options) {
      const bytes = bytesToSave(backend.check.one('save', 'value', value, storedText));
      await write(bytes, signalOf('save', options));
    },
    saved: async (options) => (await read('saved', options)).value,
    inspectSaved: (options) => read('inspectSaved', options),
    deleteSaved: async (options) => write(null, signalOf('deleteSaved', options)),
  };
}
