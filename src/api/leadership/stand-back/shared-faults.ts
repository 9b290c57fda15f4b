import { ms } from '../../../common/clocks.ts';
import { isKind, rowOf } from '../../../exchange/job-list/rows.ts';
import type { NodeBackend } from '../../../node/backend.ts';
import { pause } from '../../../node/waiting.ts';
import type { JobList } from '../job-list.ts';

/**
 * How long a node lists a fault after it last showed. If another node recovers later than that, its
 * fault counts as its own, and not as a shared one.
 */
const RECENT_MS = 60_000;
/** A health check that fails for this long, with no gap as long, is listed as a lasting fault. */
const LASTING_MS = 10_000;
/** Replaces `LASTING_MS` if the check has never passed, as a service may warm up after a deploy. */
const WARM_UP_MS = 120_000;
/** How many times the new leader is asked. After an outage, it may seem failed for some seconds. */
const ASKS = 5;

/**
 * Tells a fault of one node from one that has hit all, such as the restart of a switch or a
 * database (standing.B3). Each node lists its own recent faults, and one that has lost a job asks
 * the new leader for its list. A fault's subject is the job whose health check failed, or '' for a
 * lost quorum or a pause.
 */
export class SharedFaults {
  readonly #backend: NodeBackend;
  readonly #list: JobList;
  readonly #hasJobs: () => boolean;
  /** By subject, when each listed fault began and was last seen, on the monotonic clock. */
  readonly #seen = new Map<string, { firstMs: number; lastMs: number; count: number }>();
  /** By member, the pending request for its faults, shared by all jobs that have moved there. */
  readonly #questions = new Map<string, Promise<ReadonlySet<string>>>();

  constructor(backend: NodeBackend, list: JobList, hasJobs: () => boolean) {
    this.#backend = backend;
    this.#list = list;
    this.#hasJobs = hasJobs;
    let wasLost = false;
    backend.events.on('quorum', ({ held }) => {
      if (held && wasLost) this.noteInterruption();
      wasLost = !held;
    });
  }

  /** Call this when this node has been paused, or without a quorum. */
  noteInterruption(): void {
    if (this.#hasJobs()) this.note('');
  }

  /** Lists a fault of this node. Call this each time that the fault shows. */
  note(subject: string, isStarting = false): void {
    const [before, lastMs] = [this.#seen.get(subject), this.#nowMs];
    const goesOn = subject !== '' && before !== undefined && lastMs - before.lastMs < LASTING_MS;
    const firstMs = goesOn ? before.firstMs : lastMs;
    const count = lastMs - firstMs < (isStarting ? WARM_UP_MS : LASTING_MS) ? 1 : 2;
    this.#seen.set(subject, { firstMs, lastMs, count });
    if (count !== before?.count) this.#list.set(rowOf('shaken', subject, { count }));
    if (before === undefined) this.#unlistLater(subject);
  }

  /** Whether `member` has lately had the same fault. False if it does not answer. Never rejects. */
  async hasHit(member: string, subject: string): Promise<boolean> {
    const question = this.#questions.getOrInsertComputed(member, () =>
      this.#ask(member).finally(() => this.#questions.delete(member)),
    );
    return (await question).has(subject);
  }

  async #ask(member: string): Promise<ReadonlySet<string>> {
    const backend = this.#backend;
    const { signal } = backend.closing;
    for (let asks = 0; asks < ASKS && !signal.aborted; asks += 1) {
      const answer = await backend.askTroubles([member]).catch(() => null); // the node has closed
      if (answer?.silent.length === 0)
        return new Set(answer.rows.filter(isKind('shaken')).map(({ name }) => name));
      await pause(backend, ms(backend.settings.election.leaseUs), signal);
    }
    return new Set();
  }

  #unlistLater(subject: string): void {
    const leftMs = this.#seen.get(subject)!.lastMs + RECENT_MS - this.#nowMs;
    if (leftMs >= 1) return void this.#backend.setTimer(leftMs, () => this.#unlistLater(subject));
    this.#seen.delete(subject);
    this.#list.delete('shaken', subject);
  }

  get #nowMs(): number {
    return ms(this.#backend.runtime.elapsedUs());
  }
}
