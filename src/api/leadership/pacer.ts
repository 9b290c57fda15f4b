import { Sweep } from '../../common/sweep.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { type StopSignal, onAbort } from '../../node/waiting.ts';
import { OpenBids } from './open-bids.ts';

/**
 * The pacer's queues ("lanes"), the most urgent first. Renewals never wait in any of them.
 *
 * - `stop`: tells a job that its caller's signal has aborted.
 * - `close`: tells a job that the node closes. If this shared the lane `release`, no name would be
 *   freed until the last job was told.
 * - `release`: frees a name, or ends a candidacy.
 * - `intake`: reads a client's request for a lease. It slows `bulk` down, but blocks no lane,
 *   because clients that poll can keep it full.
 * - `call`: a single lock, for which an operator or a program waits.
 * - `bulk`: the bid of a job, or one of many locks that are asked for at once.
 * - `stranger`: a report for whoever can reach the HTTP port.
 */
const LANES = ['stop', 'close', 'release', 'intake', 'call', 'bulk', 'stranger'] as const;
export type Lane = (typeof LANES)[number];

/** Maximum tasks that each lane starts per turn of the event loop. */
export const AT_ONCE = 32;
/**
 * Up to this many jobs that share an aborted signal are told to stop in one turn of the event loop,
 * and `sweep` visits up to `WHOLE_SWEEP_MAX` items in one turn. Programs may rely on both.
 */
const STOPS_AT_ONCE = 128;
const WHOLE_SWEEP_MAX = 256;
/**
 * A lane that has been held back for this many turns of the event loop runs `STARVED_AT_ONCE` tasks
 * all the same, so that it does not starve.
 */
const YIELDS_MAX = 100;
const STARVED_AT_ONCE = 8;
/**
 * The most bulk tasks that begin per turn of the event loop while client requests wait unread.
 * Those requests may be urgent, and cost far less than a bulk task.
 */
const BULK_BESIDE_INTAKE = 2;
/** Bulk work waits while this many bids are undecided, or a later lock would queue behind them. */
export const BULK_WINDOW = 256;
const CALL_WINDOW = 2 * BULK_WINDOW;

class Queue {
  readonly waiting = new Set<() => void>();
  /** How many of the lane's tasks have begun in this turn of the event loop. */
  begun = 0;
  yields = 0;
  /** Whether more work has come since the lane was last served. */
  hasGrown = false;
  readonly atOnce: number;

  constructor(atOnce = AT_ONCE) {
    this.atOnce = atOnce;
  }
}

/** Spreads a node's bursts of work over many turns of the event loop, the most urgent first. */
export class Pacer {
  readonly bids: OpenBids;
  readonly #backend: NodeBackend;
  readonly #queues: Readonly<Record<Lane, Queue>> = {
    stop: new Queue(STOPS_AT_ONCE),
    close: new Queue(),
    release: new Queue(),
    intake: new Queue(),
    call: new Queue(),
    bulk: new Queue(),
    stranger: new Queue(),
  };
  /** The next step of each `sweep` that is under way. */
  readonly #sweeps: (() => void)[] = [];
  readonly #renewalChecks: (() => boolean)[] = [];
  #isTimerSet = false;

  constructor(backend: NodeBackend) {
    this.#backend = backend;
    this.bids = new OpenBids(backend, BULK_WINDOW / 2, CALL_WINDOW);
    backend.events.on('closed', () => {
      for (const lane of LANES) this.#begin(this.#queues[lane], Infinity);
    });
  }

  /** Holds back `call`, `bulk` and `stranger` while `mayWait` says that renewals may be queued. */
  yieldToRenewals(mayWait: () => boolean): void {
    this.#renewalChecks.push(mayWait);
  }

  /** The lane of a lock: `bulk` if many locks are queued, unless its caller will not wait. */
  laneOfLock(waitMs = Infinity): Lane {
    return waitMs > 0 && this.#queues.call.waiting.size >= AT_ONCE ? 'bulk' : 'call';
  }

  /**
   * The lane for a lock that a client of the agent asks for. Requests of clients first queue in
   * `intake`, so a crowd of them does not show in the queue that `laneOfLock` looks at.
   */
  laneOfClient(waitMs: number): Lane {
    const isCrowd = this.#queues.intake.waiting.size >= AT_ONCE;
    return waitMs > 0 && isCrowd ? 'bulk' : this.laneOfLock(waitMs);
  }

  /**
   * The lane for a call of `campaign`; undefined to bid at once. A bid costs this node little, so
   * it queues only if the voters have yet to decide many earlier ones.
   */
  laneOfCampaign(): Lane | undefined {
    return this.bids.size < BULK_WINDOW ? undefined : this.laneOfLock();
  }

  /** Calls `work` now, in its turn, or once the node is closed. Pass a new function each time. */
  run(lane: Lane, work: () => void): void {
    if (this.#admit(lane)) work();
    else this.#queues[lane].waiting.add(work);
  }

  /**
   * Waits for a turn in the lane.
   * @param signal If it aborts, the wait moves to the `release` lane, since thousands may share it.
   * @returns Null if the caller may begin now. Otherwise resolves in its turn, or at `closed`.
   */
  turn(lane: Lane, signal?: StopSignal): Promise<void> | null {
    if (signal?.aborted === true) return this.turn('release');
    if (this.#admit(lane)) return null;
    const { waiting } = this.#queues[lane];
    return new Promise((resolve) => {
      if (signal === undefined) return void waiting.add(resolve);
      const begin = (): void => {
        stopListening();
        resolve();
      };
      const stopListening = onAbort(signal, () => {
        waiting.delete(begin);
        this.run('release', begin);
      });
      waiting.add(begin);
    });
  }

  /**
   * Visits all items in batches: the first now, and one more in each turn of the event loop.
   *
   * @param onDone Called after the last item, unless the node is closed before that.
   */
  sweep<T>(
    items: ReadonlySet<T> | ReadonlyMap<string, T>,
    visit: (item: T) => void,
    onDone?: () => void,
  ): void {
    const sweep = new Sweep(items.values());
    const atOnce = items.size <= WHOLE_SWEEP_MAX ? WHOLE_SWEEP_MAX : AT_ONCE;
    const step = (): void => {
      if (sweep.step(atOnce, visit)) return onDone?.();
      this.#sweeps.push(step);
      this.#setTimer();
    };
    step();
  }

  #admit(lane: Lane): boolean {
    if (this.#backend.isClosed) return true;
    this.#setTimer();
    const queue = this.#queues[lane];
    queue.hasGrown = true;
    if (queue.waiting.size > 0 || queue.begun >= this.#roomOf(lane) || this.#mustYield(lane))
      return false;
    queue.begun += 1;
    return true;
  }

  #roomOf(lane: Lane): number {
    const { intake, bulk } = this.#queues;
    const isReadingCrowd = intake.waiting.size > 0 && bulk.hasGrown;
    return lane === 'bulk' && isReadingCrowd ? BULK_BESIDE_INTAKE : this.#queues[lane].atOnce;
  }

  #mustYield(lane: Lane): boolean {
    if (lane === 'stop' || lane === 'release' || lane === 'intake') return false;
    // No lane yields while the node closes, because the queued tasks then only clean up.
    if (this.#backend.closing.signal.aborted) return false;
    if (this.#renewalChecks.some((mayWait) => mayWait())) return true;
    if (lane === 'call') return this.bids.size >= CALL_WINDOW;
    const { release, call, bulk } = this.#queues;
    if (release.waiting.size > 0 || call.waiting.size > 0) return true;
    return lane === 'bulk' ? this.bids.size >= BULK_WINDOW : bulk.waiting.size > 0;
  }

  #setTimer(): void {
    if (this.#isTimerSet) return;
    this.#isTimerSet = true;
    this.#backend.setTimer(1, () => {
      // The turn waits for the answer, because more work would delay a busy node's renewals.
      const reviewed = this.bids.review();
      if (reviewed === null) this.#nextTurn();
      else void reviewed.then(() => this.#nextTurn());
    });
  }

  #nextTurn(): void {
    this.#isTimerSet = false;
    for (const lane of LANES) {
      this.#queues[lane].begun = 0;
      if (this.#queues[lane].waiting.size > 0) this.#setTimer();
    }
    for (const step of this.#sweeps.splice(0)) step();
    for (const lane of LANES) {
      const queue = this.#queues[lane];
      if (queue.waiting.size === 0 || !this.#mustYield(lane))
        this.#begin(queue, this.#roomOf(lane));
      else if ((queue.yields += 1) > YIELDS_MAX) this.#begin(queue, STARVED_AT_ONCE);
    }
  }

  #begin(queue: Queue, most: number): void {
    queue.yields = 0;
    queue.hasGrown = false;
    for (const work of queue.waiting) {
      if (queue.begun >= most) return;
      queue.begun += 1;
      queue.waiting.delete(work);
      work();
    }
  }
}
