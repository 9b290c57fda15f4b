import { ms, us } from '../../common/clocks.ts';
import { duration } from '../../common/text/words.ts';
import type { ApplicationState, Bids } from './bids.ts';
import type { NodeDriver } from '../driver.ts';

/** For how long `health()` still reports a hang. The application can hardly ask during one. */
const REPORTED_US = 60_000_000;
/** A heartbeat may be this late before the application counts as blocked, in periods. */
const LATE = 0.25;
/** Each heartbeat wakes both threads, so more frequent ones would cost too much CPU. */
const BEAT_MIN_MS = 250;

/** The time between two heartbeats of the application's event loop. */
export const beatPeriodMs = (renewUs: number, maxBlockMs: number): number =>
  Math.min(Math.max(ms(renewUs), BEAT_MIN_MS), maxBlockMs / 4);

/** Tells from the application's heartbeat whether its event loop turns, is blocked, or hangs. */
export class BlockWatch {
  readonly #driver: NodeDriver;
  readonly #bids: Bids;
  readonly #maxBlockMs: number;
  readonly #periodUs: number;
  readonly #lastBeatUs: () => number;
  #state: ApplicationState = 'free';
  /** The heartbeat that was read last. */
  #beatUs = -Infinity;
  /** For how long since that heartbeat the node itself did not run, as after SIGSTOP. */
  #excusedUs = 0;
  #dueUs: number;
  #hang: { readonly atUs: number; readonly forUs: number } | null = null;

  /** @param lastBeatUs Reads the time of the last heartbeat, on the monotonic clock. */
  constructor(driver: NodeDriver, bids: Bids, maxBlockMs: number, lastBeatUs: () => number) {
    this.#driver = driver;
    this.#bids = bids;
    this.#maxBlockMs = maxBlockMs;
    this.#periodUs = us(beatPeriodMs(driver.settings.election.renewUs, maxBlockMs));
    this.#lastBeatUs = lastBeatUs;
    this.#dueUs = driver.runtime.elapsedUs();
    driver.setTimer(0, () => this.#check());
  }

  get isHung(): boolean {
    return this.#state === 'hung';
  }

  /** The present or a recent hang, in words; null if there was none. */
  get reason(): string | null {
    const hang = this.#hang;
    if (hang === null || this.#driver.runtime.elapsedUs() > hang.atUs + REPORTED_US) return null;
    const what = `for ${duration(ms(hang.forUs))}, longer than maxBlockMs (${duration(this.#maxBlockMs)})`;
    return this.isHung
      ? `the event loop has been blocked ${what}; this node leads nothing until it turns again`
      : `the event loop was blocked ${what}, so this node gave up its leases`;
  }

  #check(): void {
    const beatUs = this.#lastBeatUs();
    const nowUs = this.#driver.runtime.elapsedUs();
    const lateUs = nowUs - this.#dueUs;
    if (beatUs !== this.#beatUs) this.#excusedUs = 0;
    if (lateUs > this.#periodUs) this.#excusedUs += Math.min(lateUs, nowUs - beatUs);
    this.#beatUs = beatUs;
    // The block may have begun at any time until the next heartbeat was due.
    const blockedUs = nowUs - beatUs - this.#periodUs - this.#excusedUs;
    const graceUs = LATE * this.#periodUs;
    const isHung = blockedUs > us(this.#maxBlockMs);
    const state = isHung ? 'hung' : blockedUs >= graceUs ? 'blocked' : 'free';
    // A hang must be noticed when it begins, and not up to a quarter of a period later.
    const untilHungUs = isHung ? Infinity : us(this.#maxBlockMs) - blockedUs + 1;
    const waitUs = Math.ceil(
      state === 'free' ? graceUs - blockedUs : Math.min(graceUs, untilHungUs),
    );
    this.#dueUs = nowUs + waitUs;
    this.#driver.setTimer(ms(waitUs), () => this.#check());
    if (isHung) this.#hang = { atUs: nowUs, forUs: blockedUs };
    if (state === this.#state) return;
    this.#state = state;
    if (isHung) this.#driver.events.warn('blocked-too-long', { maxBlockMs: this.#maxBlockMs });
    this.#bids.setState(state);
  }
}
