import type { BellwetherError } from '../../common/errors.ts';
import { type SavedRecord, type WatchedRecord } from '../../election/messages.ts';
import { NOTHING_KNOWN, shownAfter } from '../../election/values/confirmed-read.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { LinkedStop, type Stop, type StopSignal, onAbort, pause } from '../../node/waiting.ts';
import { LatestValueIterator } from '../leadership/latest-value-iterator.ts';
import { savedText } from '../leadership/lease-record.ts';
import type { Locks } from './locks/locks.ts';
import { runValueOf } from './schedule/run-value.ts';
import { isScheduleRecord } from './schedule/schedule-record.ts';

/** With the round trips and one repeat, a change arrives within two seconds. */
const POLL_MS = 1_000;
/** A save that is under way is confirmed soon, so the next poll comes earlier. */
const UNSETTLED_MS = 250;
/** After so many polls without an outcome, only a write can bring one (value.W3). */
const STUCK_POLLS = 4;

/**
 * Yields the confirmed values of a name. For a schedule, those are the values of its runs.
 *
 * @internal
 */
export function watchValue(
  backend: NodeBackend,
  locks: Locks,
  name: string,
  signal: AbortSignal | undefined,
): AsyncIterableIterator<string | null> {
  const stop = new LinkedStop(signal, backend.closing.signal);
  const reader = new LatestValueIterator<string | null>(() => stop.abort());
  let last: string | null | undefined;
  let ofRuns: Stop | null = null;
  const show = (text: string | null): void => {
    if (text !== last) reader.push((last = text));
  };
  const onText = (text: string | null): void => {
    if (!isScheduleRecord(text)) {
      ofRuns?.abort();
      ofRuns = null;
      show(text);
    } else if (ofRuns === null)
      void follow(backend, locks, runValueOf(name), (ofRuns = new LinkedStop(stop)), show);
  };
  void follow(backend, locks, name, stop, onText);
  if (stop.aborted) reader.end();
  else onAbort(stop, () => reader.end());
  return reader;
}

/** Polls the voters until `stop` aborts. It never rejects, because a later poll may succeed. */
async function follow(
  backend: NodeBackend,
  locks: Locks,
  name: string,
  stop: StopSignal,
  onText: (text: string | null) => void,
): Promise<void> {
  let known: SavedRecord | null = null;
  let shown: SavedRecord | undefined;
  let unsettled = 0;
  let isInDoubt = false;
  const poll = async (): Promise<SavedRecord | null> => {
    const { term, version } = known ?? NOTHING_KNOWN;
    const watched: WatchedRecord = { name, term, version, isStuck: unsettled >= STUCK_POLLS };
    const news = await backend.peekConfirmed(watched, shown);
    unsettled = news === 'held' || news === 'free' ? unsettled + 1 : 0;
    if (typeof news !== 'string') return news;
    return news === 'free' && watched.isStuck && !stop.aborted
      ? settle(backend, locks, name)
      : null;
  };
  while (!stop.aborted) {
    const record = await poll().catch((error: unknown) => {
      if ((error as BellwetherError).details?.['reason'] === 'parts-lost')
        backend.logger.warn({ election: name }, (error as Error).message);
      return null;
    });
    if (record !== null && !stop.aborted) {
      const { value, mayBeLost } = savedText({ ...record, mayBeLost: record.mayBeLost === true });
      if (mayBeLost && !isInDoubt)
        backend.events.warn('record-doubtful', { election: name, hasValue: value !== null });
      isInDoubt = mayBeLost;
      // Voters that have lost state may have an older value than this node has yielded.
      if (!mayBeLost || known === null) {
        known = record;
        shown = shownAfter(shown, record);
        onText(value);
      }
    }
    const isEarly = unsettled > 0 && unsettled <= STUCK_POLLS;
    await pause(backend, isEarly ? UNSETTLED_MS : POLL_MS, stop);
  }
}

/** Reads a free name under its lock, which saves what it finds under a new term (value.W3). */
function settle(backend: NodeBackend, locks: Locks, name: string): Promise<SavedRecord> {
  return locks.withLock(
    name,
    async ({ term }) => ({ term, version: 0, ...(await backend.saved(name, term, undefined)) }),
    { waitMs: 0, work: 'borrowed' },
  );
}
