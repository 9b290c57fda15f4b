import { setTimeout as sleep } from 'node:timers/promises';
import { IpBatch } from './ip.ts';
import { askFor, clearCache, forgetAnswer, gratuitousArp, showAnswer } from './neighbours.ts';
import { type AddressPlan, LIFETIME_MAX } from './plan.ts';
import { prefixOf, removalOf, removeAddress, showAddress } from './removal.ts';

/** A lifetime ends at least this long before the lease, which shortens the next leader's wait. */
export const EARLY_MS = 400;
/** How long the network may take to say that somebody has the address. */
export const PROBE_MS = 50;
/** The kernel announces an IPv6 address from a work queue, and reads its settings only then. */
const ANNOUNCE_MS = 50;
const ANNOUNCE_TRIES = 3;

/** The address on this machine, for one tenure. Await each call before the next. */
export class AddressHolder {
  readonly #plan: AddressPlan;
  readonly #keptMs: () => number;
  readonly #onRenewer: (pid: number | null) => void;
  #ip: IpBatch;
  #isAdded = false;

  /**
   * @param keptMs How long no other leader can begin.
   * @param onRenewer Called when another `ip` had to be started.
   */
  constructor(
    plan: AddressPlan,
    ip: IpBatch,
    keptMs: () => number,
    onRenewer: (pid: number | null) => void,
  ) {
    this.#plan = plan;
    this.#ip = ip;
    this.#keptMs = keptMs;
    this.#onRenewer = onRenewer;
  }

  get ipPid(): number | null {
    return this.#ip.pid ?? null;
  }

  /** @returns The MAC of a machine that answers for the address; null if none does. */
  async probe(): Promise<string | null> {
    const plan = this.#plan;
    // An earlier run may have left the address here, and the cache may have its last holder.
    await this.#run(...removalOf(plan), ...clearCache(plan));
    await this.#change(askFor(plan));
    await sleep(PROBE_MS);
    const answer = await this.#run(showAnswer(plan), forgetAnswer(plan));
    return /lladdr (\S+)/.exec(answer)?.[1] ?? null;
  }

  /**
   * Adds the address, or extends its lifetime.
   *
   * @param announces Whether to tell the neighbours again. The first addition always does.
   * @returns False if too little of the lease is left.
   * @throws Error if the system refuses.
   */
  async renew(announces: boolean): Promise<boolean> {
    const plan = this.#plan;
    if (plan.family === 6 && !this.#isAdded) return (this.#isAdded = await this.#addIPv6());
    const add = this.#adder();
    if (add === null) return false;
    await this.#change(add(prefixOf(plan), plan.family === 6 ? 'nodad' : ''));
    // The lease is read again, so that a renewal that was applied late is not announced.
    const addTwin = plan.family === 4 && (announces || !this.#isAdded) ? this.#adder() : null;
    if (addTwin === null) return true;
    await this.#run(...gratuitousArp(plan, addTwin));
    this.#isAdded = true;
    return true;
  }

  /** @returns Whether the address is certainly gone. */
  async remove(): Promise<boolean> {
    const plan = this.#plan;
    const left = await this.#run(...removalOf(plan))
      .then(() => this.#run(showAddress(plan)))
      .catch(() => null);
    const closed = this.#ip.close();
    // Each request was answered, so none can follow. Otherwise `ip` must be gone first.
    return left === '' || closed.then(() => removeAddress(plan));
  }

  /** Call this instead of `remove` if the address was never added. */
  close(): Promise<void> {
    return this.#ip.close();
  }

  async #addIPv6(): Promise<boolean> {
    const plan = this.#plan;
    const settings = plan.settings!;
    try {
      for (let tries = 1; ; tries += 1) {
        settings.apply();
        const add = this.#adder();
        if (add === null) return false;
        await this.#change(add(prefixOf(plan), ''));
        await sleep(ANNOUNCE_MS);
        if (settings.areApplied || tries === ANNOUNCE_TRIES) return true;
        await this.#run(...removalOf(plan));
      }
    } finally {
      settings.restore();
    }
  }

  /**
   * Makes commands that add an address whose lifetime ends before the lease. It is deprecated and
   * has no route, so the machine never sends its own packets from it.
   */
  #adder(): ((prefix: string, words: string) => string) | null {
    const seconds = Math.min(LIFETIME_MAX, Math.floor((this.#keptMs() - EARLY_MS) / 1_000));
    if (!(seconds >= 1)) return null;
    return (prefix, words) =>
      `address replace ${prefix} dev ${this.#plan.device} valid_lft ${seconds} preferred_lft 0 noprefixroute ${words}`;
  }

  async #change(command: string): Promise<void> {
    const problem = await this.#run(command);
    if (problem !== '') throw new Error(problem);
  }

  #run(...commands: readonly string[]): Promise<string> {
    if (!this.#ip.isRunning) {
      this.#ip = new IpBatch();
      this.#onRenewer(this.ipPid);
    }
    return this.#ip.run(...commands);
  }
}
