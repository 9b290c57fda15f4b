import { ms } from '../../common/clocks.ts';
import { rowOf } from '../../exchange/job-list/rows.ts';
import type { JobList } from '../leadership/job-list.ts';
import type { Placement } from '../leadership/placement.ts';
import type { StandBackTracker } from '../leadership/stand-back/stand-back-tracker.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { onAbort } from '../../node/waiting.ts';
import { hasJustThrown } from './exceptions.ts';
import { IdleLeaders } from './idle-leaders.ts';

/** How often a leader that lacks the job is asked again. */
const ASK_AGAIN_MS = 15_000;
/** How long the end of a job stays in the list: longer than the trial of a cordon. */
const ENDED_MS = 5_000;

type Ending = 'crashed' | 'forgotten';

/**
 * Puts this node's jobs into its list. The election cannot track them: it forgets a name with its
 * last bid, and cannot tell a job from a lock or a crash from a deploy.
 */
export class JobRegistry {
  readonly #backend: NodeBackend;
  readonly #list: JobList;
  readonly #standBack: StandBackTracker;
  readonly #idleLeaders: IdleLeaders;
  /** How many candidates each job has here. An agent may have several. */
  readonly #candidates = new Map<string, number>();
  /** For each job that is listed as crashed or forgotten, a function that removes that row. */
  readonly #ended = new Map<string, () => void>();
  /** For each job of this node, whether its leader has said that it has the job too. */
  readonly #leaders = new Map<
    string,
    { readonly term: number; readonly askedMs: number; hasJob: boolean }
  >();

  constructor(backend: NodeBackend, { list, standBack }: Pick<Placement, 'list' | 'standBack'>) {
    this.#backend = backend;
    this.#list = list;
    this.#standBack = standBack;
    this.#idleLeaders = new IdleLeaders(backend, list, (name) => this.has(name));
    onAbort(backend.closing.signal, () => {
      if (hasJustThrown(backend) && this.#candidates.size > 0) list.set(rowOf('dying', ''));
      list.flush();
    });
  }

  get names(): readonly string[] {
    return [...this.#candidates.keys()];
  }

  has(name: string): boolean {
    return this.#candidates.has(name);
  }

  /** The jobs that run nowhere, because an agent without a program leads them. */
  get ledByIdle(): readonly string[] {
    return this.#idleLeaders.names;
  }

  /** Whether another node holds the name without having the job, as any client of the lease API can. */
  isLedByLease(name: string): boolean {
    return this.#leaders.get(name)?.hasJob === false;
  }

  /** Keeps the answer of `isLedByLease` up to date. Call this regularly. */
  askLeader(name: string): void {
    const backend = this.#backend;
    const { name: leader, term } = backend.knownLeader(name);
    if (leader === null || leader === backend.settings.name) return void this.#leaders.delete(name);
    const [known, askedMs] = [this.#leaders.get(name), ms(backend.runtime.elapsedUs())];
    if (known?.term === term && (known.hasJob || askedMs < known.askedMs + ASK_AGAIN_MS)) return;
    const answer = { term, askedMs, hasJob: known?.hasJob ?? true };
    this.#leaders.set(name, answer);
    backend.askForJob(name, leader).then(
      ({ rows }) => (answer.hasJob = rows.some(({ kind }) => kind === 'job')),
      () => {}, // the node has closed
    );
  }

  /** @returns A function to call when this candidate has gone. */
  enter(name: string): (hasCrashed?: boolean) => void {
    this.#candidates.set(name, (this.#candidates.get(name) ?? 0) + 1);
    this.#list.set(rowOf('job', name));
    this.#idleLeaders.check(name);
    let isListed = true;
    return (hasCrashed = false) => {
      if (isListed) this.#leave(name, hasCrashed);
      isListed = false;
    };
  }

  /** Lists the job until `signal` aborts or `run` settles. A rejection counts as a crash. */
  async during(
    name: string,
    signal: AbortSignal | undefined,
    run: () => Promise<void>,
  ): Promise<void> {
    const leave = this.enter(name);
    // Unlist the job as soon as the signal aborts. Once the job has ended, the process may exit
    // with no time to tell anybody.
    using _listening = onAbort(signal, () => {
      if (!hasJustThrown(this.#backend)) leave();
    });
    try {
      await run();
      leave();
    } catch (error) {
      leave(true);
      throw error;
    }
  }

  /** Tells the voters to stop reporting a job that has crashed. */
  forget(name: string): void {
    this.#mark(name, 'forgotten');
    this.#list.flush();
  }

  #leave(name: string, hasCrashed: boolean): void {
    const count = this.#candidates.get(name)! - 1;
    if (count > 0) return void this.#candidates.set(name, count);
    this.#candidates.delete(name);
    this.#leaders.delete(name);
    this.#idleLeaders.check(name);
    if (hasCrashed) this.#mark(name, 'crashed');
    else this.#ended.get(name)?.();
    this.#list.delete('job', name);
    // The job is gone, or returns as in an orderly restart (standing.B6).
    if (!hasCrashed) this.#standBack.giveTry(name);
    if (hasCrashed) this.#list.flush();
  }

  #mark(name: string, how: Ending): void {
    this.#ended.get(name)?.();
    const unmark = (): void => {
      cancel();
      this.#ended.delete(name);
      this.#list.delete(how, name);
    };
    const cancel = this.#backend.setTimer(ENDED_MS, unmark);
    this.#ended.set(name, unmark);
    this.#list.set(rowOf(how, name));
  }
}
