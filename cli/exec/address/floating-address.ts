import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../src/common/guard.ts';
import type { Warn } from '../../../src/common/warnings.ts';
import type { Lease } from '../../../src/leadership/lease.ts';
import { hostTimers } from '../../../src/platform/host-timers.ts';
import { abortsWith, onAbort, pause, waitFor } from '../../../src/waiting.ts';
import { monoMs } from '../../common/output.ts';
import { AddressHolder, EARLY_MS, PROBE_MS } from './address-holder.ts';
import { IpBatch } from './ip.ts';
import { type AddressPlan, LIFETIME_MAX } from './plan.ts';
import { type HeldAddress, freeAfter } from './removal.ts';

/** The kernel removes an address up to about 1.2 s after its lifetime. This adds a margin. */
const KERNEL_LATE_MS = 1_500;
export const RENEW_MS = 250;
/** The pause after a renewal that had to wait for more of the lease. */
const RETRY_MS = 50;
const PROBE_AGAIN_MS = 500;
/** An address that could not be renewed for this long is left to another machine. */
const GIVE_UP_MS = 2_000;
const AFTER_FAILURE_MS = 3_000;
/** Saving `free` spares the next leader 1.1 s, so it is not worth a long wait. */
const SAVE_MS = 500;
const SPARE_AFTER_MS = 2_000;
/** The address goes this long before a drain runs out and frees the lease. */
const REMOVAL_MS = 100;

export type AddressLease = Pick<Lease, 'term' | 'signal' | 'resign' | 'save'>;

/** The previous leader's tenure, as far as this node knows it. */
export interface Predecessor {
  /** Null if nothing was saved, or the value is doubtful. */
  readonly saved: string | null;
  /** Its term, if the voters say that it was released; null if it may have expired. */
  readonly releasedTerm: number | null;
}

export interface AddressHost<L> {
  readonly drainMs: number;
  /** How long no other leader can begin. */
  keptMs(lease: L): number;
  predecessor(lease: L): Promise<Predecessor>;
  agentOf(lease: L): HeldAddress['agent'];
  tellGuard(held: HeldAddress | null): void;
  say(action: 'added' | 'removed', message: string): void;
  readonly warn: Warn;
}

/** Keeps an address on the leader's machine, as `docs/internals/floating-address.md` explains. */
export class FloatingAddress<L extends AddressLease> {
  readonly #plan: AddressPlan;
  readonly #host: AddressHost<L>;
  #failedUntilMs = -Infinity;
  /** Started ahead, to keep a fork out of the failover. One that was used has cached interfaces. */
  #spare: IpBatch | null = new IpBatch();

  constructor(plan: AddressPlan, host: AddressHost<L>) {
    this.#plan = plan;
    this.#host = host;
  }

  /** False while the interface has no link, and for a while after the system has refused. */
  get isUsable(): boolean {
    const { device } = this.#plan;
    // Node.js lists only interfaces that are up and have a carrier.
    if (!(device in networkInterfaces())) return this.#warn(`${device} is down or has no address`);
    return monoMs() >= this.#failedUntilMs;
  }

  /** Takes the address, runs `work`, and removes the address when that has ended. */
  async hold(lease: L, work: () => Promise<void>): Promise<void> {
    const host = this.#host;
    let held: HeldAddress | null = null;
    const tellGuard = (ipPid: number | null): void => {
      const { address, family, device } = this.#plan;
      held = { address, family, device, term: lease.term, ipPid, agent: host.agentOf(lease) };
      host.tellGuard(held);
    };
    const holder = new AddressHolder(
      this.#plan,
      this.#takeSpare(),
      () => host.keptMs(lease),
      (pid) => void (held !== null && tellGuard(pid)),
    );
    if (!(await this.#claim(lease, holder))) {
      // The lease ended before the old holder's address expired. Do not save `free`: the next
      // leader must wait too.
      return holder.close();
    }
    tellGuard(holder.ipPid);
    // Not for a client of the agent, which also releases the lease of one that has died.
    if (host.agentOf(lease) === null) lease.save(heldIn(lease.term)).catch(() => {});
    const needed = abortsWith();
    let timer: NodeJS.Timeout | undefined;
    const stopWatching = onAbort(lease.signal, () => {
      timer = setTimeout(needed.abort, Math.max(0, host.drainMs - REMOVAL_MS));
    });
    let working = null as Promise<void> | null;
    try {
      await this.#keep(lease, holder, needed.signal, () => {
        host.say('added', `${this.#plan.address} is on this machine now, on ${this.#plan.device}`);
        working = work().finally(needed.abort);
      });
    } finally {
      stopWatching();
      clearTimeout(timer);
      await this.#free(lease, holder, working !== null);
      await working;
    }
  }

  #takeSpare(): IpBatch {
    const spare = this.#spare ?? new IpBatch();
    this.#spare = null;
    setTimeout(() => (this.#spare ??= new IpBatch()), SPARE_AFTER_MS).unref();
    return spare;
  }

  /** Waits until no other machine has the address. @returns False if the tenure ends first. */
  async #claim(lease: L, holder: AddressHolder): Promise<boolean> {
    const { signal } = lease;
    const waitMs = KERNEL_LATE_MS - EARLY_MS - PROBE_MS;
    const probeMs = monoMs() + waitMs;
    const probe = (): Promise<string | null | Error> =>
      holder.probe().catch((error: unknown) => new Error(messageOf(error)));
    // An agent's answer needs the voters' disks, and the address must not wait for those.
    let [answer, isFree] = await Promise.all([probe(), within(waitMs, this.#isFree(lease))]);
    if (isFree !== true) {
      await pause(hostTimers, Math.max(0, probeMs - monoMs()), signal);
      if (!signal.aborted) answer = await probe();
    }
    for (let failures = 0; answer !== null && !signal.aborted; answer = await probe()) {
      failures = answer instanceof Error ? failures + 1 : 0;
      if (!(answer instanceof Error))
        this.#host.warn('address-in-use', { address: this.#plan.address, mac: answer });
      if (failures * PROBE_AGAIN_MS >= GIVE_UP_MS) this.#giveUp(lease, messageOf(answer));
      await pause(hostTimers, PROBE_AGAIN_MS, signal);
    }
    return !signal.aborted;
  }

  /** Whether the leader just before this one has certainly removed the address. */
  async #isFree(lease: L): Promise<boolean> {
    const { saved, releasedTerm } = await this.#host.predecessor(lease);
    const proofs = releasedTerm === null ? [] : [freeAfter(releasedTerm), heldIn(releasedTerm)];
    return [...proofs, freeAfter(lease.term - 1)].includes(saved ?? '');
  }

  /** Renews the address until `over` aborts, or the lease has ended. */
  async #keep(
    lease: L,
    holder: AddressHolder,
    over: AbortSignal,
    onAdded: () => void,
  ): Promise<void> {
    let renewedMs = monoMs();
    let rounds = 0;
    const isStuck = (): boolean => monoMs() - renewedMs > GIVE_UP_MS;
    while (!over.aborted && (rounds > 0 || !lease.signal.aborted)) {
      // Again and again, for clients and switches that have missed the first announcement.
      const announces = rounds === 1 || rounds % 20 === 4;
      let problem = null as string | null;
      const isRenewed = await holder.renew(announces).catch((error: unknown) => {
        problem = messageOf(error);
        return false;
      });
      if (this.#host.keptMs(lease) <= 0) return;
      if (isRenewed) {
        renewedMs = monoMs();
        if ((rounds += 1) === 1) onAdded();
      } else if (isStuck() && !lease.signal.aborted) {
        // Slow voters would be as slow for the next leader.
        if (problem === null)
          this.#warn('the voters renew the lease too slowly; choose a longer one');
        else this.#giveUp(lease, problem);
      }
      await pause(hostTimers, isRenewed ? RENEW_MS : RETRY_MS, over);
    }
  }

  async #free(lease: L, holder: AddressHolder, wasAdded: boolean): Promise<void> {
    const { address } = this.#plan;
    if (await holder.remove()) {
      if (wasAdded) this.#host.say('removed', `${address} is no longer on this machine`);
      const saving = within(SAVE_MS, lease.save(freeAfter(lease.term)));
      // With a node of its own, the release says as much to a successor that is waiting.
      if (this.#host.agentOf(lease) !== null) await saving;
    } else {
      this.#warn('it could not be removed, so it stays until its lifetime ends');
      const lifetimeMs = Math.min(LIFETIME_MAX * 1_000, this.#host.keptMs(lease));
      await sleep(Math.max(0, lifetimeMs) + KERNEL_LATE_MS);
    }
    this.#host.tellGuard(null);
  }

  #giveUp(lease: L, problem: string): void {
    this.#warn(problem);
    this.#failedUntilMs = monoMs() + AFTER_FAILURE_MS;
    lease.resign();
  }

  #warn(problem: string): false {
    this.#host.warn('address-failed', { address: this.#plan.address, problem });
    return false;
  }
}

/** The saved value of a leader that releases its lease only when the address is gone. */
const heldIn = (term: number): string => `held ${term}`;

/** The promise's value; undefined if it rejects or takes longer. */
const within = <T>(timeoutMs: number, promise: Promise<T>): Promise<T | undefined> =>
  waitFor<T | undefined>(
    hostTimers,
    { timeoutMs },
    (done) => void promise.then(done, () => done(undefined)),
  );
