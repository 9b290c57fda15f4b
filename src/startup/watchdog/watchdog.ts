import { isControls } from '../../common/names/controls-name.ts';
import type { LocalNode } from '../../node/local-node.ts';
import type { WatchdogThread } from './watchdog-thread.ts';
import { realTime } from '../../platform/real-time.ts';

/** Means that there is no lease. */
const NONE = 0n;
/**
 * With more leases than this, only the timer updates the shared number. Otherwise each datagram
 * would cost a check of all leases.
 */
const FEW = 64;
const STUCK_EXIT_US = 50_000n;
const monoUs = (): bigint => realTime.monotonicNs() / 1_000n;

/**
 * Kills the process if a lease has run out and its job still runs. While the event loop is blocked,
 * a job cannot learn that its lease is lost, and would go on as if the node led.
 *
 * A separate thread checks a shared number every few milliseconds: the time at which the first of
 * these leases ends. The main thread updates this number on a timer, and at once after a lease was
 * extended, because blocking code may run next. If the main thread is blocked, the number stays the
 * same, and the thread sends SIGKILL. Nothing less stops a thread that does not return to its event
 * loop. After a loss, the number stays until the job has ended, so the watchdog also ends a job
 * that does not stop.
 */
export class Watchdog {
  readonly #node: LocalNode;
  readonly #thread: WatchdogThread;
  readonly #leases = new Map<string, { readonly term: number; endUs: bigint }>();
  readonly #timer: NodeJS.Timeout;
  /** When a job was found to ignore its timeout. Its lease is still renewed. */
  #stuckUs: bigint | null = null;

  /**
   * @param everyMs How often the shared number is updated. Must be shorter than the renewal time.
   */
  constructor(node: LocalNode, thread: WatchdogThread, everyMs: number) {
    this.#node = node;
    this.#thread = thread;
    node.driver.afterRun(() => {
      if (this.#leases.size <= FEW) this.#move();
    });
    this.#timer = realTime.setInterval(() => this.#move(), everyMs).unref();
    node.events.on('elected', ({ election, term }) => {
      if (isControls(election)) return; // none of the application's code runs under that lock
      this.#leases.set(election, { term, endUs: NONE });
      this.#move();
    });
    node.onStuck = () => {
      // A moment later, so that the warning reaches the log.
      this.#stuckUs ??= monoUs() + STUCK_EXIT_US;
      this.#move();
    };
    node.events.on('closed', () => this.#end());
  }

  /** Updates the shared number from every lease whose job may still run. */
  #move(): void {
    const node = this.#node;
    let earliest = this.#stuckUs;
    for (const [election, lease] of this.#leases) {
      const leftMs = node.remainingMs(election);
      if (!node.isRunning(election, lease.term)) {
        if (leftMs === -Infinity) this.#leases.delete(election);
        continue;
      }
      const nowUs = monoUs();
      if (leftMs > -Infinity) lease.endUs = nowUs + BigInt(Math.floor(leftMs * 1_000));
      else if (lease.endUs > nowUs) lease.endUs = nowUs; // the name was released before that
      if (earliest === null || lease.endUs < earliest) earliest = lease.endUs;
    }
    Atomics.store(this.#thread.endUs, 0, earliest ?? NONE);
  }

  #end(): void {
    realTime.clearInterval(this.#timer);
    Atomics.store(this.#thread.endUs, 0, NONE);
    this.#thread.stop();
  }
}
