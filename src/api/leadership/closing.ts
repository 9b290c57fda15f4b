import { ms } from '../../common/clocks.ts';
import { LEAVE_MS, usualCloseMs } from '../../common/closing-times.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { WORK } from '../../node/options/work.ts';
import { LinkedStop, Stop, onAbort, pause, waitFor } from '../../node/waiting.ts';
import type { Campaigns } from './campaigns.ts';
import type { PerPartition } from './per-partition.ts';

/** Closes a node: it takes no new work, lets the present work finish, and then leaves (jobs.G3). */
export class Closing {
  readonly #backend: NodeBackend;
  readonly #campaigns: Campaigns;
  readonly #perPartition: PerPartition;
  readonly #drainMs: number;
  /** Ends the wait for the work. */
  readonly #givenUp = new Stop();
  #closed: Promise<void> | null = null;
  /** When the grace and the drain are over, on the monotonic clock. */
  #drainedMs = Infinity;
  /** When the node must be closed, on the same clock. */
  #endMs = Infinity;
  /** The calls that leave the cluster. The first one is made when the work has ended. */
  readonly #leaves: Promise<void>[] = [];

  constructor(backend: NodeBackend, campaigns: Campaigns, perPartition: PerPartition) {
    this.#backend = backend;
    this.#campaigns = campaigns;
    this.#perPartition = perPartition;
    this.#drainMs = ms(backend.settings.election.drainTimeoutUs);
  }

  /** The name of a job whose end the node waits for; null if there is none. */
  get awaitedJob(): string | null {
    return this.#unfinishedJobs[0] ?? null;
  }

  /** See `ClusterNode.close`. */
  close(timeoutMs?: number): Promise<void> {
    if (this.#closed === null) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#closed = promise; // first, because a listener may call `close` again
      resolve(this.#backend.isClosed ? this.#backend.leave(0) : this.#close(timeoutMs));
    } else if (timeoutMs !== undefined) this.#limit(timeoutMs);
    return this.#campaigns.isInJob ? this.#closeForJob(this.#closed) : this.#closed;
  }

  /** Closes without a grace, and waits for no job beyond the drain. */
  closeNow(): Promise<void> {
    const closed = this.close(this.#drainMs + LEAVE_MS);
    if (!this.#backend.isClosed) this.#limitGrace(0);
    return closed;
  }

  /** Ends the present wait, because nothing is left to run that could end it. */
  giveUp(): void {
    if (this.#leaves.length === 0) this.#givenUp.abort();
    else this.#leave(0);
  }

  /**
   * Call this when the process exits, so that a child process that was given a job's signal ends
   * too.
   */
  abortSignals(): void {
    for (const tenure of this.#campaigns.work.unfinished)
      tenure.lose({ reason: 'shutdown', overrunMs: 0 });
    void this.#perPartition.close();
  }

  /** The time that is left of the grace and the drain. */
  get patienceMs(): number {
    return Math.max(0, this.#drainedMs - this.#nowMs);
  }

  async #close(timeoutMs: number | undefined): Promise<void> {
    const backend = this.#backend;
    const { graceUs } = backend.settings.election;
    this.#campaigns.close();
    const ofPartitions = this.#perPartition.close();
    if (timeoutMs === Infinity) this.#limitGrace(ms(graceUs ?? 0));
    else if (timeoutMs !== undefined) this.#limit(timeoutMs);
    else if (graceUs !== undefined) this.#limitGrace(ms(graceUs));
    else {
      this.#limitGrace(0);
      this.#endMs = Math.min(
        this.#endMs,
        this.#nowMs + usualCloseMs(this.#drainMs, backend.members()),
      );
      backend.setTimer(this.#drainMs + LEAVE_MS, () => this.#givenUp.abort());
    }
    backend.beginClosing();
    await this.#untilWorkEnded(ofPartitions);
    this.#warnOfRest();
    this.#leave(Math.max(0, this.#endMs - this.#nowMs));
    for (const leave of this.#leaves) await leave;
  }

  /**
   * Limits how long closing may take. The grace gets half of that time, but always leaves a whole
   * drain for the cleanup.
   */
  #limit(timeoutMs: number): void {
    if (this.#backend.isClosed || this.#nowMs + timeoutMs >= this.#endMs) return;
    this.#endMs = this.#nowMs + timeoutMs;
    const isLeaving = this.#leaves.length > 0;
    this.#backend.setTimer(timeoutMs, () => {
      this.#givenUp.abort();
      // Only an earlier leave must be cut short. One that began later already knows this limit.
      if (isLeaving) this.#leave(0);
    });
    this.#limitGrace(Math.max(0, Math.min(timeoutMs / 2, timeoutMs - this.#drainMs)));
  }

  #limitGrace(graceMs: number): void {
    const { work } = this.#campaigns;
    const drainedMs = this.#nowMs + (work.isInGrace ? graceMs : 0) + this.#drainMs;
    this.#drainedMs = Math.min(this.#drainedMs, drainedMs);
    work.limitGrace(graceMs);
  }

  async #untilWorkEnded(ofPartitions: Promise<void>): Promise<void> {
    const backend = this.#backend;
    const { work, calls } = this.#campaigns;
    const over = new LinkedStop(this.#givenUp);
    onAbort(
      over,
      backend.events.on('closed', () => over.abort()),
    ); // it then runs no timers
    const until = (stop: Stop, timeoutMs?: number): Promise<void> =>
      waitFor(backend, { signal: over, timeoutMs }, (done) =>
        stop.aborted ? done() : onAbort(stop, done),
      );
    // The lease of a partition excludes nobody, so it is no reason to wait beyond the drain.
    const others = waitFor(backend, { signal: over, timeoutMs: this.#drainMs }, (done) => {
      void ofPartitions.then(done);
    });
    // From then on, only calls that wait for the voters keep the process alive, because they can
    // end. Other work may be stuck for ever.
    void Promise.all([
      pause(backend, ms(backend.settings.election.stopBeforeUs), over),
      until(work.jobsEnded, this.patienceMs),
      others,
    ]).then(() => over.aborted || calls.watch((areAny) => backend.keepProcessAlive(areAny)));
    await Promise.all([until(work.ended), others]);
    over.abort();
    calls.watch(() => {});
  }

  /** A job may await this call, and would then wait for itself. */
  async #closeForJob(closed: Promise<void>): Promise<void> {
    const backend = this.#backend;
    await Promise.resolve(); // the first call may have called a listener before it has set its limits
    return waitFor<void>(backend, {}, (done, fail) => {
      closed.then(done, fail);
      return backend.setTimer(this.patienceMs, () => {
        if (this.#warnOfJobs()) done();
      });
    });
  }

  #leave(timeoutMs: number): void {
    if (!this.#backend.isClosed) this.#backend.keepProcessAlive(true);
    this.#leaves.push(this.#backend.leave(timeoutMs));
  }

  #warnOfRest(): void {
    if (this.#backend.isClosed) return;
    this.#warnOfJobs();
    for (const { work, lease, term } of this.#campaigns.work.unfinished)
      if (!WORK[work].isSeen)
        this.#backend.events.warn('lease-not-released', { election: lease.name, term, waitMs: 0 });
  }

  /** @returns Whether any job still runs. */
  #warnOfJobs(): boolean {
    const [election, ...others] = this.#unfinishedJobs;
    if (election === undefined) return false;
    this.#backend.events.warn('job-not-drained', { election, others: others.length });
    return true;
  }

  get #unfinishedJobs(): readonly string[] {
    return this.#campaigns.work.unfinished
      .filter(({ work }) => WORK[work].isSeen && WORK[work].isOurs !== true)
      .map(({ lease }) => lease.name);
  }

  get #nowMs(): number {
    return ms(this.#backend.runtime.elapsedUs());
  }
}
