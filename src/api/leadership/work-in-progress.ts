import { ms } from '../../common/clocks.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { WORK } from '../../node/options/work.ts';
import { Stop, onAbort } from '../../node/waiting.ts';
import type { Tenure } from './lease.ts';
import type { Pacer } from './pacer.ts';

/** After this time, a closing node says that it waits for a `release`. */
const UNRELEASED_MS = 1_000;

/** The tenures under which the application may work, and how a closing node lets that work end. */
export class WorkInProgress {
  /** Aborts when the node closes, and no run is in progress. */
  readonly runsEnded = new Stop();
  /** Aborts when the node closes, and waits for no work whose end it can see. */
  readonly jobsEnded = new Stop();
  /** Aborts when the node closes, and waits for no work. */
  readonly ended = new Stop();
  readonly #backend: NodeBackend;
  readonly #pacer: Pacer;
  /** A tenure leaves when both its work and its lease have ended. */
  readonly #all = new Set<Tenure>();
  /** The tenures for which a closing node waits. Null while the node is open. */
  #awaited: Set<Tenure> | null = null;
  #awaitedJobs = 0;
  readonly #runs = new Set<Tenure>();
  /** The work that had begun before the node began to close, and has the grace now. */
  #spared = new Set<Tenure>();
  #graceMs = Infinity;

  constructor(backend: NodeBackend, pacer: Pacer) {
    this.#backend = backend;
    this.#pacer = pacer;
  }

  /** The tenures whose work has not ended. */
  get unfinished(): readonly Tenure[] {
    return [...this.#all].filter(({ isJobRunning }) => isJobRunning);
  }

  get isInGrace(): boolean {
    return this.#spared.size > 0;
  }

  add(tenure: Tenure): void {
    if (WORK[tenure.work].stop === 'never') return;
    this.#all.add(tenure);
    if (this.#awaited === null) return;
    // The node is closing, and has granted this lease for a run. It is useless without its own
    // grace.
    this.#await(tenure);
    this.#announce(tenure);
    this.#stopLater(tenure);
  }

  #stopLater(tenure: Tenure): void {
    const stop = (): void => this.#stop(new Set([tenure]));
    if (WORK[tenure.work].stop !== 'after-runs')
      void tenure.ended.then(this.#backend.setTimer(this.#graceMs, stop));
    else if (this.runsEnded.aborted) stop();
    else void tenure.ended.then(onAbort(this.runsEnded, stop));
  }

  /** Call this when a tenure's work or its lease has ended. */
  review(tenure: Tenure): void {
    // Work whose end the node cannot see is often never released, so it counts as ended with its
    // lease.
    if (!tenure.hasEnded || (tenure.isJobRunning && WORK[tenure.work].isSeen)) return;
    this.#all.delete(tenure);
    this.#stopAwaiting(tenure);
  }

  /** Says that a schedule's run begins or has ended. On a closing node, the lease then moves. */
  setInRun(tenure: Tenure, isInRun: boolean): void {
    tenure.setWork(isInRun ? 'run' : 'schedule');
    if (isInRun) return void this.#runs.add(tenure);
    this.#runs.delete(tenure);
    if (this.#spared.delete(tenure)) this.#stop(new Set([tenure]));
    this.#check();
  }

  /** Tells the work that gets no grace to stop. */
  close(): void {
    this.#awaited = new Set();
    const atOnce = new Set<Tenure>();
    for (const tenure of this.#all) if (tenure.work === 'lent-run') this.#runs.add(tenure);
    for (const tenure of this.#all) {
      this.#await(tenure);
      const isSpared = WORK[tenure.work].stop === 'after-grace' && !tenure.isLost;
      if (WORK[tenure.work].stop === 'after-runs' && this.#runs.size > 0) this.#stopLater(tenure);
      else (isSpared ? this.#spared : atOnce).add(tenure);
    }
    this.#check();
    this.#stop(atOnce);
    this.#pacer.sweep(this.#spared, (tenure) => this.#announce(tenure));
  }

  /** Ends the grace after this time, unless it ends sooner. */
  limitGrace(graceMs: number): void {
    this.#graceMs = Math.min(this.#graceMs, graceMs);
    const end = (): void => {
      const spared = this.#spared;
      this.#spared = new Set();
      this.#stop(spared);
    };
    if (graceMs === 0) end();
    else this.#backend.setTimer(graceMs, end);
  }

  /** The grace is part of the stop, so a voter that closes too must stay for it (jobs.G1). */
  #announce({ work, lease, term }: Tenure): void {
    if (WORK[work].isOurs !== true) this.#backend.setDraining(lease.name, term);
  }

  #stop(tenures: ReadonlySet<Tenure>): void {
    if (tenures.size === 0) return;
    const backend = this.#backend;
    this.#pacer.sweep(tenures, (tenure) => tenure.stopToClose());
    const drainMs = ms(backend.settings.election.drainTimeoutUs);
    backend.setTimer(drainMs, () => tenures.forEach((tenure) => this.#endDrain(tenure)));
    backend.setTimer(UNRELEASED_MS, () => {
      for (const tenure of tenures)
        if (!WORK[tenure.work].isSeen && this.#awaited!.has(tenure)) {
          const { lease, term } = tenure;
          backend.events.warn('lease-not-released', {
            election: lease.name,
            term,
            waitMs: drainMs,
          });
        }
    });
  }

  /** From now on, the node waits only for work that it sees, and that still has its lease. */
  #endDrain(tenure: Tenure): void {
    if (WORK[tenure.work].isSeen) return void tenure.ended.then(() => this.#stopAwaiting(tenure));
    tenure.limitDrain();
    this.#stopAwaiting(tenure);
  }

  #await(tenure: Tenure): void {
    this.#awaited!.add(tenure);
    if (WORK[tenure.work].isSeen) this.#awaitedJobs += 1;
  }

  #stopAwaiting(tenure: Tenure): void {
    if (this.#awaited?.delete(tenure) !== true) return;
    if (WORK[tenure.work].isSeen) this.#awaitedJobs -= 1;
    this.#runs.delete(tenure);
    this.#spared.delete(tenure);
    this.#check();
  }

  #check(): void {
    if (this.#awaited === null) return;
    if (this.#runs.size === 0) this.runsEnded.abort();
    if (this.#awaitedJobs === 0) this.jobsEnded.abort();
    if (this.#awaited.size === 0) this.ended.abort();
  }
}
