import { ms } from '../../../common/clocks.ts';
import { decideHandover } from '../../../common/handover.ts';
import type { NodeBackend } from '../../../node/backend.ts';
import { type Move, planAcross, planMoves } from './share-plan.ts';
import { type Shares, sharesIn } from './share-tags.ts';
import type { Share } from './share.ts';

/** A share is published at most this often, because each change is gossiped to all members. */
const PUBLISH_MS = 200;
/** Items move when the shares have not changed for this time. */
export const STEADY_MS = 1_000;
/** A share that keeps changing is published this often, which is just enough not to look steady. */
const PUBLISH_CHANGING_MS = STEADY_MS - PUBLISH_MS;
/** The shares of a busy list are never steady. After this time, items move all the same… */
const UNSTEADY_MS = 5_000;
/** …but not for a surplus that the changes of the list may have caused, and will undo. */
const UNSTEADY_SURPLUS = 1;

type Timer = 'publish' | 'balance' | 'unsteady' | 'across';

/** The part of a distribution that its balancer asks. */
export interface Balanced {
  /** Publishes this node's share. */
  publish(): void;
  /** How many items of this node's share are about to move by themselves, because they fail. */
  leaving(): number;
  /** See `MissedHandovers.passedOverUntil`. */
  passedOverUntil(member: string): string | null;
  /** Called when the shares are steady. */
  onSteady(): void;
}

/** Decides when this node publishes its share of one distribution, and hands items over. */
export class Balancer {
  readonly #backend: NodeBackend;
  readonly #name: string;
  readonly #share: Share;
  readonly #owner: Balanced;
  /** The shares of this distribution, and of all, as this node last saw them. */
  #seen = '';
  #seenAll = '';
  #publishedMs = -Infinity;
  #changingSinceMs = 0;
  #isMoving = false;
  #isOver = false;
  readonly #timers = new Map<Timer, () => void>();

  constructor(backend: NodeBackend, name: string, share: Share, owner: Balanced) {
    this.#backend = backend;
    this.#name = name;
    this.#share = share;
    this.#owner = owner;
  }

  get shares(): Shares {
    return sharesIn(this.#backend.members()).get(this.#name) ?? new Map();
  }

  /**
   * Backs off while the share keeps changing. Gossip has no flow control, so at a node that is short
   * of CPU it would fill the socket ahead of the renewals.
   */
  publishSoon(): void {
    if (this.#timers.has('publish')) return;
    const { runtime } = this.#backend;
    const nowMs = ms(runtime.elapsedUs());
    const quietMs = nowMs - this.#publishedMs;
    if (quietMs >= STEADY_MS) this.#changingSinceMs = nowMs;
    const everyMs = Math.min((nowMs - this.#changingSinceMs) / 2, PUBLISH_CHANGING_MS);
    this.#after('publish', Math.max(PUBLISH_MS, everyMs - quietMs), () => {
      this.#publishedMs = ms(runtime.elapsedUs());
      this.#owner.publish();
      this.onShares();
    });
  }

  /** Call this when a member has changed. */
  onShares(): void {
    const all = sharesIn(this.#backend.members());
    const seen = textOf(this.#takers);
    const seenAll = all.size < 2 ? '' : [...all.values()].map(textOf).join();
    if (seen !== this.#seen) this.#balanceLater();
    if (seenAll !== this.#seenAll) this.#after('across', 2 * STEADY_MS, () => this.#evenTotals());
    [this.#seen, this.#seenAll] = [seen, seenAll];
  }

  end(): void {
    this.#isOver = true;
    for (const cancel of this.#timers.values()) cancel();
  }

  /** The shares among which this node divides the items. */
  get #takers(): Shares {
    const { shares } = this;
    // Priorities are left to the plan, which also needs the members that must give items away.
    const isTaker = (name: string): boolean => {
      const standby = { name, priority: 0, passedOverUntil: this.#owner.passedOverUntil(name) };
      return decideHandover({ why: 'balance' }, standby).to !== null;
    };
    if (shares.keys().every(isTaker)) return shares;
    return new Map([...shares].filter(([member]) => isTaker(member)));
  }

  #balanceLater(): void {
    if (!this.#timers.has('unsteady'))
      this.#after('unsteady', UNSTEADY_MS, () => this.#balance(UNSTEADY_SURPLUS));
    this.#after('balance', STEADY_MS, () => {
      if (this.#timers.has('publish')) return this.#balanceLater();
      this.#timers.get('unsteady')?.();
      this.#timers.delete('unsteady');
      if (!this.#isMoving) this.#owner.onSteady();
      this.#balance(0);
    });
  }

  /** Every node makes the same plan, and does its own part of it. */
  #balance(toleratedSurplus: number): void {
    const moves = planMoves(this.#takers).filter(
      ({ from }) => from === this.#backend.settings.name,
    );
    if (moves.length > toleratedSurplus) void this.#give(moves, toleratedSurplus > 0);
  }

  #evenTotals(): void {
    const move = planAcross(sharesIn(this.#backend.members())).get(this.#name);
    if (move?.from === this.#backend.settings.name) void this.#give([move]);
  }

  async #give(moves: readonly Move[], isBusy = false): Promise<void> {
    if (this.#isMoving) return;
    // An item that fails everywhere must not push a working one off each node that it visits.
    const takers = moves.slice(this.#owner.leaving()).map(({ to }) => to);
    this.#isMoving = true;
    await this.#share.give(takers, (member) => !this.#isOver && this.#takers.has(member), isBusy);
    this.#isMoving = false;
    this.#balanceLater();
  }

  /** Sets one of the timers anew. At rest, none is set. */
  #after(timer: Timer, afterMs: number, callback: () => void): void {
    if (this.#isOver) return;
    this.#timers.get(timer)?.();
    const cancel = this.#backend.setTimer(afterMs, () => {
      this.#timers.delete(timer);
      callback();
    });
    this.#timers.set(timer, cancel);
  }
}

const textOf = (shares: Shares): string => JSON.stringify([...shares]);
