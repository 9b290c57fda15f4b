import { ms } from '../../../../common/clocks.ts';
import { NOTES } from '../../../../common/names/controls-name.ts';
import type { Campaigns } from '../../../leadership/campaigns.ts';
import { lead } from '../../../leadership/lead.ts';
import type { Lease } from '../../../leadership/lease.ts';
import type { NodeBackend } from '../../../../node/backend.ts';
import { abortsWith, waitFor } from '../../../../node/waiting.ts';
import { electionOf } from '../../items.ts';

/** A saved value of the library's own. An item's saved value belongs to the application. */
export interface CrashNote {
  readonly text: string | null;
  /** Never rejects, and gives up after a lease time. @param text Null deletes the note. */
  write(text: string | null): Promise<void>;
}

/**
 * Locks the note about `subject` and calls `use`, unless `signal` aborts first or the voters refuse.
 * The lock is named like a controls lock, which is kept out of sight.
 *
 * @param subject Has a space, so that the lock is named by a hash, as `isNote` expects.
 * @returns Resolves when the lock is free again. Never rejects: work must go on without notes.
 */
export async function withNote(
  backend: NodeBackend,
  campaigns: Campaigns,
  subject: string,
  signal: AbortSignal,
  use: (note: CrashNote) => Promise<void>,
): Promise<void> {
  using stop = abortsWith(signal);
  const timeoutMs = ms(backend.settings.election.leaseUs);
  const job = async (lease: Lease): Promise<void> => {
    const write = (text: string | null): Promise<void> =>
      waitFor(backend, { timeoutMs }, (done) => {
        (text === null ? lease.deleteSaved() : lease.save(text)).then(done, () => done());
      });
    // If the lease ends before the voters have answered, `lead` bids again.
    const text = await lease.saved({ signal: lease.signal }).catch(() => undefined);
    if (text === undefined) return;
    await use({ text, write });
    stop.abort();
  };
  const candidate = { priority: 0, group: '', work: 'note' } as const;
  const options = { signal: stop.signal, onError: 'throw' } as const;
  try {
    await lead(backend, campaigns, {
      kind: 'lock',
      name: electionOf(NOTES, subject),
      job,
      candidate,
      options,
      placed: null,
    });
  } catch (error) {
    backend.logger.debug({ err: error }, `cannot keep a note of the ${subject}`);
  }
}
