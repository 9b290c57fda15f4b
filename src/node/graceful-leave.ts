import { ms } from '../common/clocks.ts';
import { DRAIN_MS, LEAVE_MS, usualCloseMs } from '../common/closing-times.ts';
import type { NodeDriver } from './driver/driver.ts';
import type { Waits } from './driver/until-step.ts';
import type { Tenures } from './elections/tenures.ts';
import type { NodeHistory } from './history/node-history.ts';
import type { NodeJobList } from './job-list/node-job-list.ts';
import type { NoticeSender } from './notices/notice-sender.ts';
import type { LocalReplica } from './replicas/replica.ts';
import type { Store } from './store.ts';
import { leaveAfterOthersDrain, voteWhileOthersDrain } from './voters/last-votes.ts';

/** How long a closing leader leaves the network to the election of its successor. */
const HANDOVER_MS = 20;
export { LEAVE_MS };

interface Parts {
  readonly driver: NodeDriver;
  readonly store: Store | null;
  readonly tenures: Tenures;
  readonly history: NodeHistory;
  readonly jobList: NodeJobList;
  readonly noticeSender: NoticeSender;
  readonly replica: () => LocalReplica | null;
}

/** Hands over what a closing node has, and then tells the cluster that the node has left. */
export class GracefulLeave {
  readonly #parts: Parts;
  #leaveByMs = 0;
  /** Whether a voter that the quorum needs stays for as long as the jobs of other nodes drain. */
  #isUnlimited = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** What is left of the time that the leave was given. */
  get leftMs(): number {
    return this.#isUnlimited ? Infinity : this.#leftMs;
  }

  get #leftMs(): number {
    return Math.max(0, this.#leaveByMs - ms(this.#parts.driver.runtime.elapsedUs()));
  }

  /**
   * The waits of a leave, in their order. Halt the node afterwards.
   *
   * @param givenMs With Infinity, only the wait for the jobs of other nodes has no limit.
   */
  *steps(givenMs: number): Waits {
    const { driver, store, tenures, history, jobList, noticeSender } = this.#parts;
    if (driver.isClosed || !driver.isOpen) return;
    this.#isUnlimited = givenMs === Infinity;
    const drainMs = Math.min(ms(driver.settings.election.drainTimeoutUs), DRAIN_MS);
    const timeoutMs = this.#isUnlimited ? usualCloseMs(drainMs, driver.members) : givenMs;
    this.#leaveByMs = ms(driver.runtime.elapsedUs()) + timeoutMs;
    // The news that this node leaves would keep the voters and its successor busy.
    const waitMs = tenures.hasReleasedToClose ? Math.min(HANDOVER_MS, timeoutMs / 2) : 0;
    if (waitMs > 0) yield { mostMs: waitMs };
    const isSent = (): boolean => noticeSender.isIdle;
    if (!isSent()) yield { until: isSent, mostMs: Math.min(LEAVE_MS, this.#leftMs) / 2 };
    const untilHistoryIsKept = history.beginLeaving();
    yield* jobList.leaving(Math.min(LEAVE_MS, this.#leftMs) / 2);
    const replica = this.#parts.replica();
    if (replica !== null) yield* this.#handOnVote(replica);
    // Stay a moment after forcing a list: its voters get it only by asking for it (config.F3).
    else if (driver.election.isTentative)
      yield { mostMs: Math.min(ms(driver.settings.election.renewUs), this.#leftMs / 2) };
    yield* leaveAfterOthersDrain(
      driver,
      () => this.#leftMs,
      (graceMs) => this.#vote(graceMs),
    );
    yield* untilHistoryIsKept(() => this.#leftMs);
    if (driver.isClosed) return;
    // From here on, the election answers no message.
    const state = driver.election.leave(driver.runtime.now());
    // Closing the store waits for this write, and not for too long.
    if (state !== null) void store?.writeShutdown(state);
  }

  *#vote(graceMs: number): Waits {
    const { driver } = this.#parts;
    const leftMs = this.#leftMs;
    yield* voteWhileOthersDrain(driver, graceMs, this.leftMs);
    if (this.#isUnlimited) this.#leaveByMs = ms(driver.runtime.elapsedUs()) + leftMs;
  }

  *#handOnVote(replica: LocalReplica): Waits {
    const { renewUs } = this.#parts.driver.settings.election;
    // Without a goodbye, the others would take this replica for one that is only cut off.
    const goodbyeMs = Math.min(this.#leftMs / 2, ms(renewUs));
    const mostMs = Math.min(replica.patienceMs, this.#leftMs - goodbyeMs);
    yield { until: () => replica.mayGo, mostMs };
    replica.end();
  }

  /**
   * A lease under which a job may still run is not released. When Node emits `exit`, other
   * listeners of that event and other threads still run.
   */
  releaseAtExit(): void {
    const { driver, tenures } = this.#parts;
    const { election, dispatch } = driver;
    driver.run((now) => {
      for (const [name, term] of [...dispatch.announced]) {
        if (tenures.isRunning(name, term)) continue;
        election.resign(name, 'shutdown', now);
        election.jobEnded(name, term);
      }
      election.advance(now);
      election.leave(now);
      // A node that was closed has not crashed, although it had no time to leave.
      if (driver.closing.signal.aborted) driver.membership.leave(now.elapsedUs);
    });
  }
}
