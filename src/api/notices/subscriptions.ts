import { callSafely } from '../../common/call-safely.ts';
import { ms } from '../../common/clocks.ts';
import { RateLimit } from '../../common/rate-limit.ts';
import type { WireNotice } from '../../exchange/notices.ts';
import type { NodeBackend } from '../../node/backend.ts';
import * as is from '../../node/options/arguments.ts';

/** What a listener of `subscribe` gets. */
export interface Broadcast {
  /** The sender's name. */
  readonly from: string;
  readonly text: string;
}

interface Subscription {
  readonly listener: (notice: Broadcast) => unknown;
  readonly errorRate: RateLimit;
  /** The calls whose promises have not settled. */
  pendingCalls: number;
}

/** What is left of one sender's batch. */
interface Batch {
  readonly from: string;
  readonly notices: WireNotice[];
  readonly skipped: number[];
  readonly heard: number[];
}

/** Listeners run for this long before the node gets a turn of the event loop. */
const SLICE_US = 5_000;
/** The pause after a slice, as a share of it. A renewal needs several turns, and not just one. */
const REST_SHARE = 0.25;
/** Each pending call holds memory, so a listener with this many gets no more. */
const PENDING_CALLS_MAX = 10_000;
const LOGGED_ERRORS_PER_SECOND = 10;

/** @internal The listeners of `subscribe`, and the notices that wait for them. */
export class Subscriptions {
  readonly #backend: NodeBackend;
  readonly #byTopic = new Map<string, Set<Subscription>>();
  /** Senders take turns. A slice is due or running while this has any. */
  readonly #batches: Batch[] = [];
  #restEndUs = 0;
  #startSteps = 0;

  constructor(backend: NodeBackend) {
    this.#backend = backend;
  }

  subscribe(topic: string, listener: Subscription['listener']): () => void {
    this.#backend.check.one('subscribe', 'topic', topic, is.name);
    this.#backend.check.one('subscribe', 'listener', listener, is.callable);
    if (this.#byTopic.size === 0) this.#backend.wantNotices();
    const all = this.#byTopic.getOrInsert(topic, new Set());
    const own = { listener, errorRate: new RateLimit(LOGGED_ERRORS_PER_SECOND), pendingCalls: 0 };
    all.add(own);
    return () => {
      if (all.delete(own) && all.size === 0) this.#byTopic.delete(topic);
    };
  }

  /**
   * Marks a step of the start that the application awaits. The notices that the node holds back
   * wait for a listener until one turn of the event loop after the last such step.
   *
   * @returns A function to call at the end of the step.
   */
  beginStartStep(): () => void {
    this.#startSteps += 1;
    return () =>
      void this.#backend.setTimer(0, () => {
        this.#startSteps -= 1;
        if (this.#startSteps === 0) this.#backend.endNoticeHold();
      });
  }

  onNotices(from: string, notices: readonly WireNotice[]): void {
    this.#batches.push({ from, notices: [...notices], skipped: [], heard: [] });
    if (this.#batches.length === 1) this.#scheduleSlice();
  }

  #scheduleSlice(): void {
    const restUs = Math.max(0, this.#restEndUs - this.#backend.runtime.elapsedUs());
    this.#backend.setTimer(ms(restUs), () => this.#runSlice());
  }

  #runSlice(): void {
    const backend = this.#backend;
    const startUs = backend.runtime.elapsedUs();
    while (this.#batches.length > 0 && !backend.isClosed) {
      const batch = this.#batches[0]!;
      const isPending = this.#deliverNext(batch);
      this.#batches.shift();
      if (batch.notices.length > 0) this.#batches.push(batch);
      else backend.confirmNotices(batch.from, { skipped: batch.skipped, heard: batch.heard });
      const spentUs = backend.runtime.elapsedUs() - startUs;
      const isSpent = spentUs >= SLICE_US;
      if (isSpent) this.#restEndUs = startUs + (1 + REST_SHARE) * spentUs;
      // What an async listener does after an `await` cannot be timed, so it ends the slice.
      if ((isSpent || isPending) && this.#batches.length > 0) return this.#scheduleSlice();
    }
  }

  /** @returns Whether a listener has returned a promise. */
  #deliverNext({ from, notices, skipped, heard }: Batch): boolean {
    const { serial, topic, text } = notices.shift()!;
    const all = this.#byTopic.get(topic);
    if (all === undefined) return false;
    let isPending = false;
    for (const subscription of [...all]) {
      if (!all.has(subscription)) continue;
      const { pendingCalls } = subscription;
      if (pendingCalls < PENDING_CALLS_MAX) this.#call(subscription, topic, { from, text });
      else if (!skipped.includes(serial)) {
        skipped.push(serial);
        this.#backend.events.warn('notices-skipped', { topic, pendingCalls });
      }
      isPending ||= subscription.pendingCalls > pendingCalls;
    }
    if (!skipped.includes(serial)) heard.push(serial);
    return isPending;
  }

  #call(subscription: Subscription, topic: string, notice: Broadcast): void {
    const { events, logger, runtime } = this.#backend;
    const { listener, errorRate } = subscription;
    const onSettled = (): void => void (subscription.pendingCalls -= 1);
    const onError = (err: unknown): void => {
      onSettled();
      events.failures += 1;
      if (errorRate.allow(runtime.elapsedUs()))
        logger.error({ topic, err }, `a listener of the topic '${topic}' threw`);
    };
    subscription.pendingCalls += 1;
    callSafely(() => events.inContext(() => listener(notice)), onError, onSettled);
  }
}
