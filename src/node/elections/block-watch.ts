import { ms, us } from '../../common/clocks.ts';
import { duration } from '../../common/text/words.ts';
import { beatPeriodMs } from '../options/block-limits.ts';
import type { ApplicationState, Bids } from './bids.ts';
import type { NodeDriver } from '../driver/driver.ts';

/** For how long `health()` still reports a hang. The application can hardly ask during one. */
const REPORTED_US = 60_000_000;
/** A heartbeat may be this late before the application counts as blocked, in periods. */
const LATE = 0.25;

/** Tells from the application's heartbeat whether its event loop turns, is blocked, or hangs. */
export class BlockWatch {
  /** Called at each check with the length of the present block, which is 0 if there is none. */
  onCheck = (_blockedMs: number): void => {};
  readonly #driver: NodeDriver;
  readonly #bids: Bids;
  readonly #maxBlockMs: number;
  readonly #idleUs: number;
  readonly #periodUs: number;
  readonly #lastBeatUs: () => number;
  #state: ApplicationState = 'free';
  /** The heartbeat that was read last. */
  #beatUs = -Infinity;
  /** For how long since that heartbeat the node itself did not run, as after SIGSTOP. */
  #excusedUs = 0;
  #dueUs: number;
  #cancel: () => void;
  #hang: { readonly atUs: number; readonly forUs: number } | null = null;

  /** @param lastBeatUs Reads the time of the last heartbeat, on the monotonic clock. */
  constructor(driver: NodeDriver, bids: Bids, maxBlockMs: number, lastBeatUs: () => number) {
    this.#driver = driver;
    this.#bids = bids;
    this.#maxBlockMs = maxBlockMs;
    this.#idleUs = us(driver.settings.idleBlockMs ?? Infinity);
    this.#periodUs = us(beatPeriodMs(driver.settings.election.renewUs, maxBlockMs));
    this.#lastBeatUs = lastBeatUs;
    this.#dueUs = driver.runtime.elapsedUs();
    this.#cancel = driver.setTimer(0, () => this.#check());
  }

  get isHung(): boolean {
    return this.#state === 'hung';
  }

  /** The present or a recent hang, in words; null if there was none. */
  get reason(): string | null {
    const hang = this.#hang;
    if (hang === null || this.#driver.runtime.elapsedUs() > hang.atUs + REPORTED_US) return null;
    const what = `for ${duration(ms(hang.forUs))}, longer than maxBlockMs (${duration(this.#maxBlockMs)})`;
    const except = this.#idleUs === Infinity ? '' : ', except for locks and runs in progress';
    return this.isHung
      ? `the event loop has been blocked ${what}; this node leads nothing until it turns again${except}`
      : `the event loop was blocked ${what}, so this node gave up its leases${except}`;
  }

  /** Reads the heartbeat before that is due, so that the node bids as soon as a block has ended. */
  checkNow(): void {
    this.#cancel();
    this.#check();
  }

  #check(): void {
    // The clock comes first: `RemoteNode.beat` relies on a block never being overstated.
    const nowUs = this.#driver.runtime.elapsedUs();
    const beatUs = this.#lastBeatUs();
    const lateUs = nowUs - this.#dueUs;
    if (beatUs !== this.#beatUs) this.#excusedUs = 0;
    if (lateUs > this.#periodUs) this.#excusedUs += Math.min(lateUs, Math.max(0, nowUs - beatUs));
    this.#beatUs = beatUs;
    // The block may have begun at any time until the next heartbeat was due.
    const blockedUs = nowUs - beatUs - this.#periodUs - this.#excusedUs;
    const state = this.#stateAfter(blockedUs);
    const waitUs = Math.ceil(this.#waitUs(state, blockedUs));
    this.#dueUs = nowUs + waitUs;
    this.#cancel = this.#driver.setTimer(ms(waitUs), () => this.#check());
    if (state === 'hung') this.#hang = { atUs: nowUs, forUs: blockedUs };
    if (state !== this.#state) this.#enter(state);
    this.onCheck(state === 'free' ? 0 : ms(blockedUs));
  }

  #stateAfter(blockedUs: number): ApplicationState {
    if (blockedUs > us(this.#maxBlockMs)) return 'hung';
    if (blockedUs > this.#idleUs) return 'stalled';
    return blockedUs >= LATE * this.#periodUs ? 'blocked' : 'free';
  }

  /** A limit must be noticed when it is passed, and not up to a quarter of a period later. */
  #waitUs(state: ApplicationState, blockedUs: number): number {
    const graceUs = LATE * this.#periodUs;
    if (state === 'free') return graceUs - blockedUs;
    const ahead = [this.#idleUs, us(this.#maxBlockMs)].filter((limitUs) => limitUs >= blockedUs);
    return Math.min(graceUs, ...ahead.map((limitUs) => limitUs - blockedUs + 1));
  }

  #enter(state: ApplicationState): void {
    this.#state = state;
    if (state === 'hung')
      this.#driver.events.warn('blocked-too-long', {
        maxBlockMs: this.#maxBlockMs,
        ...(this.#idleUs < Infinity && { keepsWork: true }),
      });
    this.#bids.setState(state);
    this.#tellOfBlockedRun(state === 'stalled' || state === 'hung');
  }

  /**
   * Sets a tag while the event loop is blocked in a scheduled run. This thread goes on renewing the
   * run's lease, so other nodes would not otherwise notice the block.
   */
  #tellOfBlockedRun(isAway: boolean): void {
    const driver = this.#driver;
    const isRun = (name: string): boolean => {
      const candidacy = driver.election.candidacyOf(name);
      return candidacy?.leads === true && candidacy.intent.kind === 'schedule';
    };
    const isBlocked = isAway && driver.dispatch.announced.keys().some(isRun);
    if (isBlocked !== driver.tags.isBlocked)
      driver.changeTags((tags) => (tags.isBlocked = isBlocked));
  }
}
