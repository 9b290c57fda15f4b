import type { LeaseBroker } from '../../../src/admin/leases/lease-broker.ts';
import { COMPLETE } from '../../../src/api/jobs/schedule/schedule-attempt.ts';
import type { RunWithCheckpoint } from '../../../src/api/jobs/schedule/schedule.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import { onAbort } from '../../../src/node/waiting.ts';
import type { TableLine } from '../cluster/table.ts';
import type { FromAgent, Told } from './protocol.ts';

type Ending = Extract<Told, { type: 'ended' }>;

export interface Borrower {
  readonly send: (message: FromAgent) => void;
  readonly drainMs: number;
  /** Called if the client has let the lease of a run expire. */
  readonly onSilent: () => void;
}

/** The runs for which the agent has lent a line's lease to its client. */
export class LentRuns {
  readonly #leases: LeaseBroker;
  readonly #runs = new Map<string, { readonly onStarted: () => void; ending: Ending | null }>();

  constructor(leases: LeaseBroker) {
    this.#leases = leases;
  }

  get size(): number {
    return this.#runs.size;
  }

  /**
   * Has the client carry out one run. It returns or throws as `runDue` does, once the client has
   * revoked the lease or the lease has expired.
   */
  async run(
    { form }: TableLine,
    run: RunWithCheckpoint,
    lease: Lease,
    onStarted: () => void,
    { send, drainMs, onSilent }: Borrower,
  ): Promise<typeof COMPLETE> {
    const { granted, freed } = this.#leases.lendForRun(lease, run, drainMs);
    const lent = { onStarted, ending: null as Ending | null };
    this.#runs.set(granted.id, lent);
    const { due, attempt, manual, signal } = run;
    send({ type: 'run', ...granted, form, dueMs: due.getTime(), attempt, manual });
    using _stop = onAbort(signal, () => send({ type: 'stop', id: granted.id }));
    await freed;
    this.#runs.delete(granted.id);
    if (lent.ending === null) onSilent();
    const { error = 'the crontab no longer answers', isInterrupted = true } = lent.ending ?? {};
    if (error === null) return COMPLETE;
    // A run counts as interrupted only if the lease is given up.
    if (isInterrupted && !signal.aborted) lease.resign();
    throw new Error(error);
  }

  take(told: Extract<Told, { type: 'started' | 'ended' }>): void {
    const lent = this.#runs.get(told.id);
    if (told.type === 'started') lent?.onStarted();
    else if (lent !== undefined) lent.ending = told;
  }
}
