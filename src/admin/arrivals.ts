import { ms } from '../common/clocks.ts';
import { timedOut } from '../jobs/locks/locks.ts';
import { type Unavailable, limitWait } from '../jobs/locks/wait-limit.ts';
import { Stop, onAbort, waitFor } from '../waiting.ts';
import type { AgentNode } from './agent-node.ts';

/** Paces the clients that ask for leases, and keeps the order of those that wait for one name. */
export class Arrivals {
  readonly #on: Pick<AgentNode, 'port' | 'jobs' | 'pacer'>;
  /** The turn of the latest client of each name, until it has come. */
  readonly #latest = new Map<string, Promise<void>>();

  constructor(on: Pick<AgentNode, 'port' | 'jobs' | 'pacer'>) {
    this.#on = on;
  }

  /**
   * @returns Null if the client may begin now. Otherwise resolves with the milliseconds that it has
   * waited, or rejects with `ERR_TIMEOUT`.
   */
  turn(name: string, waitMs: number, hangUp: AbortSignal): Promise<number> | null {
    const { port, jobs, pacer } = this.#on;
    const gone = new Stop();
    const own = pacer.turn(pacer.laneOfClient(waitMs), gone);
    const before = this.#latest.get(name);
    if (own === null && before === undefined) return null;
    const turn = Promise.all([own, before]).then(() => {
      if (this.#latest.get(name) === turn) this.#latest.delete(name);
    });
    this.#latest.set(name, turn);

    const sinceUs = port.runtime.elapsedUs();
    const waitedMs = (): number => ms(port.runtime.elapsedUs() - sinceUs);
    // A free name is granted also with 0, so the first client in line always gets to bid.
    const limitMs = waitMs === 0 && before === undefined ? Infinity : waitMs;
    const stopListening = onAbort(hangUp, () => gone.abort());
    return waitFor(port, {}, (done, fail) => {
      void turn.then(() => done());
      const giveUp = (why: Unavailable): void => {
        fail(timedOut(name, waitMs, why));
        gone.abort();
      };
      const endLimit = limitWait(port, jobs.quorum, name, limitMs, giveUp, () => false);
      return () => {
        endLimit();
        stopListening();
      };
    }).then(waitedMs);
  }
}
