import { ms } from '../../common/clocks.ts';
import { BellwetherError } from '../../common/errors.ts';
import type { Campaigns } from '../leadership/campaigns.ts';
import {
  type SavedText,
  type UsersValue,
  bytesToSave,
  savedText,
} from '../leadership/lease-record.ts';
import type { Lease } from '../leadership/lease.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { checkElectionName } from '../../node/options/election-options.ts';
import { Stop, onAbort, pause } from '../../node/waiting.ts';
import type { Locks } from './locks/locks.ts';
import { runValueOf } from './schedule/run-value.ts';
import { isScheduleRecord } from './schedule/schedule-record.ts';
import { watchValue } from './value-watch.ts';

/** How long a worker gets to hand its name over. Its drain timeout is not known here. */
const BORROW_MS = 60_000;

/**
 * Finds the user's value of a name. If the name has the record of a schedule, that is the value
 * which its runs have saved.
 *
 * @internal
 */
export const usersValueAt =
  (backend: NodeBackend): UsersValue =>
  async (name, found, signal) =>
    isScheduleRecord(found.value) ? savedText(await backend.peek(runValueOf(name), signal)) : found;

/**
 * Saved values, for those who do not hold their leases.
 *
 * @internal
 */
export class SavedValues {
  readonly #backend: NodeBackend;
  readonly #campaigns: Campaigns;
  readonly #locks: Locks;

  constructor(backend: NodeBackend, campaigns: Campaigns, locks: Locks) {
    this.#backend = backend;
    this.#campaigns = campaigns;
    this.#locks = locks;
  }

  /** See `ScheduleHost.lockValue`. */
  async lockForRun({ name, term }: Lease): Promise<Lease> {
    const tenure = this.#campaigns.tenureOf(name);
    const lost = (): BellwetherError =>
      new BellwetherError('ERR_NOT_LEADER', 'the lease has ended');
    if (tenure?.term !== term) throw lost();
    // A run that ignores its signal outlives the lease, and must not keep the next one waiting.
    const over = new Stop();
    tenure.onEnded = () => over.abort(lost());
    return this.#locks.lockValue(runValueOf(name), 3 * this.#backend.longestLeaseMs(), over);
  }

  /**
   * Lends a client of the agent the lock of a schedule's value, also while the node closes.
   *
   * @param signal Ends the wait, and has no effect after it.
   */
  async lend(
    lockName: string,
    use: (lock: Lease) => Promise<void>,
    { waitMs, signal }: { readonly waitMs: number; readonly signal: AbortSignal },
  ): Promise<void> {
    checkElectionName(lockName);
    signal.throwIfAborted();
    const wait = new Stop();
    const stopListening = onAbort(signal, () => wait.abort(signal.reason));
    const lock = await this.#locks
      .lockValue(lockName, waitMs, wait, 'lent-value')
      .finally(stopListening);
    await use(lock).finally(lock.release);
  }

  /** For a schedule, this is the value of its runs. */
  async read(name: string, signal?: AbortSignal): Promise<SavedText> {
    return usersValueAt(this.#backend)(name, await this.#peek(name, signal), signal);
  }

  /** See `ClusterNode.watchSaved`. */
  watch(name: string, signal?: AbortSignal): AsyncIterableIterator<string | null> {
    return watchValue(this.#backend, this.#locks, name, signal);
  }

  /**
   * Sets a value for an operator. A worker stops for that, and starts again.
   *
   * @param text Null deletes the value.
   * @throws BellwetherError `ERR_BUSY` if the holder cannot be stopped from here.
   */
  async replace(name: string, text: string | null): Promise<void> {
    const bytes = text === null ? null : bytesToSave(text);
    const isSchedule = isScheduleRecord((await this.#peek(name)).value);
    if (isSchedule || !(await this.#replaceOwn(name, bytes)))
      await this.#replaceOfRuns(name, bytes);
    this.#backend.note({ kind: 'saved', name, reason: text === null ? 'deleted' : 'set' });
  }

  async #peek(name: string, signal?: AbortSignal): Promise<SavedText> {
    return savedText(await this.#backend.peek(name, signal));
  }

  async #replaceOfRuns(name: string, bytes: Uint8Array | null): Promise<void> {
    const backend = this.#backend;
    const waitMs = ms(backend.settings.election.leaseUs);
    const lock = await this.#locks
      .lockValue(runValueOf(name), waitMs, new Stop())
      .catch((error: unknown) => {
        const holder = holderIn(error);
        throw holder === null ? error : atWork(name, holder, 'try again when that run has ended');
      });
    await backend.save(lock.name, lock.term, bytes, undefined).finally(lock.release);
  }

  /** @returns False if the name has turned out to be a schedule's, whose record must stay. */
  async #replaceOwn(name: string, bytes: Uint8Array | null): Promise<boolean> {
    const backend = this.#backend;
    const [tenure, kind] = [this.#campaigns.tenureOf(name), this.#campaigns.kindOf(name)];
    // A lock is not stopped, because nothing would start its function again.
    if (tenure !== null && (kind === 'worker' || kind === 'item'))
      return tenure.stopAndSave(bytes).then(() => true);
    const save = async ({ term }: Lease): Promise<boolean> => {
      // A schedule may have saved its first record since the caller has looked.
      if (isScheduleRecord((await this.#peek(name)).value)) return false;
      await backend.save(name, term, bytes, undefined);
      return true;
    };
    try {
      return await this.#borrow(name, save);
    } catch (error) {
      const isBusy = (error as BellwetherError).code === 'ERR_BUSY';
      const holder = isBusy ? backend.knownLeader(name).name : holderIn(error);
      if (holder === null) throw isBusy ? standsBy(name) : error;
      const advice =
        holder === backend.settings.name
          ? 'try again when that has ended'
          : 'for a worker or an item, run this command there; for a worker, --join works too; for a lock, wait until it is free';
      throw atWork(name, holder, advice);
    }
  }

  /** Takes a free name, or asks a worker to hand it over. A node with that job cannot bid twice. */
  async #borrow<T>(name: string, use: (lock: Lease) => Promise<T>): Promise<T> {
    const take = (waitMs: number): Promise<T> =>
      this.#locks.withLock(name, use, { waitMs, work: 'borrowed' });
    try {
      return await take(0);
    } catch (error) {
      const holder = holderIn(error);
      if (holder === null) throw error;
      const { rows } = await this.#backend.askForJob(name, holder);
      const isOurs = this.#campaigns.kindOf(name) !== undefined;
      if (isOurs || !rows.some(({ kind }) => kind === 'job')) throw error;
    }
    const over = new Stop();
    this.#keepAsking(name, over).catch(() => {}); // the node has closed, which `take` reports
    return take(BORROW_MS).finally(() => over.abort());
  }

  /** A holder hands over only once the voters know of the bid, and the holder may change. */
  async #keepAsking(name: string, over: Stop): Promise<void> {
    const backend = this.#backend;
    const { name: self, election } = backend.settings;
    while (!over.aborted) {
      const holder = backend.knownLeader(name).name;
      if (holder !== null && holder !== self) await backend.reclaim(holder, self, [name]);
      await pause(backend, ms(election.renewUs), over);
    }
  }
}

/** The node that a lock's error names. */
function holderIn(error: unknown): string | null {
  const holder = error instanceof BellwetherError ? error.details['holder'] : null;
  return typeof holder === 'string' ? holder : null;
}

const standsBy = (election: string): BellwetherError =>
  new BellwetherError(
    'ERR_BUSY',
    `this node has the job '${election}' but does not lead it now; try again, or run this command with --join`,
    { election, holder: null },
  );

const atWork = (election: string, holder: string, advice: string): BellwetherError =>
  new BellwetherError('ERR_BUSY', `'${election}' is at work on ${holder}; ${advice}`, {
    election,
    holder,
  });
