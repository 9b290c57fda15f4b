import { BellwetherError } from '../../../../common/errors.ts';
import type { Lease } from '../../../leadership/lease.ts';
import type { NameTurns } from '../../../leadership/name-turns.ts';
import type { NodeBackend } from '../../../../node/backend.ts';
import { checkElectionName } from '../../../../node/options/election-options.ts';
import { abortsWith, waitFor } from '../../../../node/waiting.ts';
import type { JobWatch } from '../../job-watch.ts';
import type { Locks } from '../../locks/locks.ts';
import type { JobRegistry } from '../../job-registry.ts';
import { ControlCall } from './control-call.ts';
import type { RemovalQueue } from './removal-queue.ts';
import { controlsOf } from './schedule-controls.ts';
import { runValueOf } from '../run-value.ts';
import { decodeRecord } from '../schedule-record.ts';

interface Parts {
  readonly backend: NodeBackend;
  readonly turns: NameTurns;
  readonly locks: Locks;
  readonly watch: JobWatch;
  readonly jobRegistry: JobRegistry;
  readonly queue: RemovalQueue;
}

/** Stands for the unknown name of a candidate that neither leads nor lists the schedule. */
const UNNAMED = 'another node';

/**
 * One call of `removeSchedule`. It deletes the record and the controls under their own leases, so
 * no leader can write beside it, and the voters see only ordinary deletions.
 */
export class ScheduleRemoval {
  readonly #parts: Parts;
  readonly #name: string;
  readonly #call: ControlCall;
  /** Who had the schedule at the last look. */
  #holder: string | null;
  /** A member that has not said whether it has the schedule. */
  #silent: string | null = null;
  /** A voter reports the schedule as crashed, or is about to. */
  #isMissed = false;
  #hadRecord = false;
  #isDone = false;

  constructor(parts: Parts, name: string) {
    checkElectionName(name);
    this.#parts = parts;
    this.#name = name;
    this.#holder = parts.backend.settings.name;
    this.#call = new ControlCall(parts.backend, parts.watch, name, 'remove');
  }

  /** @returns Whether the voters had a record. */
  async run(): Promise<boolean> {
    const { backend, turns } = this.#parts;
    const call = this.#call;
    try {
      // This waits for a `schedule` that was aborted, and one that follows waits for this.
      const busy = (): BellwetherError => this.#busy();
      await turns.take(this.#name, call.signal, busy, () => this.#inTurn(), { isBrief: true });
      if (this.#isDone && this.#hadRecord)
        backend.note({ kind: 'pause', name: this.#name, reason: 'removed' });
      if (this.#isDone) return this.#hadRecord;
      const isInUse =
        this.#holder !== null && !backend.closing.signal.aborted && backend.hasQuorum();
      throw isInUse ? busy() : await call.timeout(this.#silent);
    } finally {
      call.end();
    }
  }

  async #inTurn(): Promise<void> {
    const { queue } = this.#parts;
    const turn = queue.enter();
    try {
      if (turn !== null) await this.#call.queue(turn);
      await this.#keepTrying();
    } finally {
      queue.leave();
    }
  }

  /** Other nodes may be stopping the schedule at this moment, so it is worth waiting for them. */
  async #keepTrying(): Promise<void> {
    const call = this.#call;
    this.#holder = null;
    do {
      try {
        await this.#try();
      } catch (error) {
        const code = error instanceof BellwetherError ? error.code : null;
        const isLost = code === 'ERR_LEASE_LOST' || code === 'ERR_NOT_LEADER';
        if (!isLost && !call.signal.aborted) throw error;
      }
    } while (!this.#isDone && (await call.rest()));
  }

  async #try(): Promise<void> {
    const { locks } = this.#parts;
    const { signal } = this.#call;
    // A bid beside a running schedule would pass for a standby that can take it over.
    const { leader, hasCandidates } = await this.#call.look();
    this.#holder = leader ?? (await this.#listedBy()) ?? (hasCandidates ? UNNAMED : null);
    if (this.#holder !== null || this.#silent !== null) return;
    try {
      await locks.withLock(this.#name, (lease) => this.#delete(lease), {
        signal,
        work: 'borrowed',
      });
    } finally {
      if (!this.#isDone) this.#holder ??= await this.#listedBy();
    }
  }

  async #delete(lease: Lease): Promise<void> {
    // No wait may outlast the lease, or `onOverrun` would end the process.
    using over = abortsWith(this.#call.signal, lease.signal);
    const { signal } = over;
    try {
      const holder = await waitFor<string | null>(this.#parts.backend, { signal }, (done, fail) => {
        this.#listedBy().then(done, fail);
      });
      this.#holder = holder ?? null;
      if (holder !== null || this.#silent !== null) return;
      const text = await lease.saved({ signal });
      if (text !== null && decodeRecord(text) === null) {
        const why = 'its saved value belongs to another kind of job; use lease.deleteSaved()';
        throw this.#call.refusal('ERR_OPTIONS', why, { problems: [why] });
      }
      this.#hadRecord ||= text !== null;
      this.#call.mayHaveActed = true;
      const deleteSaved = (lock: Lease): Promise<void> => lock.deleteSaved({ signal });
      // Without the record, nothing would show that the runs' value is left.
      await this.#parts.locks.withLock(runValueOf(this.#name), deleteSaved, { signal });
      // The record goes next: without its pause, it would make a schedule that returns catch up.
      await lease.deleteSaved({ signal });
      if (this.#hadRecord && this.#isMissed) this.#parts.jobRegistry.forget(this.#name);
      await this.#parts.locks.withLock(controlsOf(this.#name), deleteSaved, { signal });
      this.#isDone = true;
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** A node that is unhealthy or hung has the schedule without a bid. */
  async #listedBy(): Promise<string | null> {
    const { backend, watch } = this.#parts;
    if (watch.has(this.#name)) return backend.settings.name;
    const { rows, silent } = await backend.askForJob(this.#name);
    const holder = rows.find(({ kind }) => kind === 'job' || kind === 'schedule')?.node ?? null;
    this.#silent = silent[0] ?? null;
    this.#isMissed = holder === null && rows.length > 0;
    return holder;
  }

  #busy(): BellwetherError {
    const holder = this.#holder;
    const why = `${holder} still has a job of this name; stop it on every node first (abort its signal, deploy without it, or stop its exec), and let its run end`;
    const isSelf = holder === this.#parts.backend.settings.name;
    const hint = isSelf ? '; a run must not await the removal of its own schedule' : '';
    return this.#call.refusal('ERR_BUSY', why + hint, {
      holder: holder === UNNAMED ? null : holder,
    });
  }
}
