import { abortsWith } from '../../../src/waiting.ts';
import { monoMs } from '../../common/output.ts';
import type { AgentLease } from './agent-lease.ts';
import { rest } from '../timing.ts';

/** As under `lead`: this many bad answers in a row hand over, and this many good ones undo that. */
const ANSWERS = 3;

/** The rules of `isHealthy`, for a client of the agent. */
export class AgentHealth {
  readonly #isHealthy: () => Promise<boolean>;
  readonly #periodMs: number;
  readonly #onUnhealthyLeader: () => void;
  #askedMs = -Infinity;
  #asking: Promise<boolean> | null = null;
  #goodNeeded = 1;

  /**
   * @param isHealthy Must answer in time, and never reject.
   * @param onUnhealthyLeader Called when nobody can take over.
   */
  constructor(isHealthy: () => Promise<boolean>, periodMs: number, onUnhealthyLeader: () => void) {
    this.#isHealthy = isHealthy;
    this.#periodMs = periodMs;
    this.#onUnhealthyLeader = onUnhealthyLeader;
  }

  /**
   * Waits for a lease, but only while the answers are good.
   *
   * @returns Null if `over` has aborted.
   */
  async acquire(
    acquire: (signal: AbortSignal) => Promise<AgentLease | null>,
    over: AbortSignal,
  ): Promise<AgentLease | null> {
    while (!over.aborted) {
      for (let good = 0; good < this.#goodNeeded && !over.aborted;)
        good = (await this.#ask(over)) ? good + 1 : 0;
      this.#goodNeeded = 1;
      const waiting = abortsWith(over);
      void this.#untilBad(waiting.signal).then(waiting.abort);
      const lease = await acquire(waiting.signal).finally(() => (waiting.abort(), waiting.end()));
      if (lease === null) continue;
      void this.#watch(lease);
      return lease;
    }
    return null;
  }

  async #untilBad(over: AbortSignal): Promise<void> {
    while (await this.#ask(over));
  }

  async #watch(lease: AgentLease): Promise<void> {
    const { signal } = lease;
    for (let bad = 0; ;) {
      bad = (await this.#ask(signal)) ? 0 : bad + 1;
      if (signal.aborted) return;
      if (bad < ANSWERS) continue;
      if (await lease.resignForSuccessor()) return void (this.#goodNeeded = ANSWERS);
      if (bad === ANSWERS) this.#onUnhealthyLeader();
    }
  }

  /** One call at a time, and one in each period. False if `over` has aborted. */
  async #ask(over: AbortSignal): Promise<boolean> {
    if (this.#asking === null) await rest(this.#askedMs + this.#periodMs - monoMs(), over);
    if (over.aborted) return false;
    this.#askedMs = monoMs();
    return (this.#asking ??= this.#isHealthy().finally(() => (this.#asking = null)));
  }
}
