import type { Context } from '../context.ts';
import type { MemberRecord } from '../state/member-record.ts';
import type { Merge } from '../state/merge.ts';
import type { Prober } from './probe.ts';

/**
 * Takes back the verdicts that this node gave while it was cut off from a large cluster
 * (merge.M8). Otherwise every member would refute its own, and gossip that to all the others.
 */
export class Retractions {
  readonly #ctx: Context;
  readonly #prober: Prober;
  readonly #merge: Merge;
  readonly #waiting = new Set<MemberRecord>();

  constructor(ctx: Context, prober: Prober, merge: Merge) {
    this.#ctx = ctx;
    this.#prober = prober;
    this.#merge = merge;
  }

  /** Call this when a page lists a failed member as alive, in the incarnation of the verdict. */
  onVouchedFor(peer: MemberRecord): void {
    // Even if a probe is open, because its ping may have been lost in the cut.
    if (this.#ctx.mayRetract(peer.update.name)) this.#waiting.add(peer);
  }

  /** Call this after every change. */
  run(): void {
    if (this.#waiting.size === 0) return;
    for (const peer of this.#waiting) {
      if (this.#prober.isHalfFull) return;
      this.#waiting.delete(peer);
      if (peer.update.state === 'failed') this.#probe(peer);
    }
  }

  clear(): void {
    this.#waiting.clear();
  }

  /** The page alone is no proof, because its sender may not have noticed a failure yet. */
  #probe(peer: MemberRecord): void {
    const ctx = this.#ctx;
    const { name, boot, incarnation } = peer.update;
    this.#prober.start({
      target: { name, boot, address: peer.address },
      purpose: 'failed',
      first: [],
      indirect: false,
      judge: (outcome) => {
        const { update } = peer;
        if (update.state !== 'failed' || update.incarnation !== incarnation) return;
        if (outcome !== 'acked' || ctx.host.isInDoubt?.(name) !== true)
          return ctx.sendUpdates(peer.address, [peer.current(ctx.nowUs)]);
        // Only success extends this, so members that only others can reach soon get to refute.
        ctx.retractingUntilUs = ctx.nowUs + ctx.config.probePeriodUs;
        this.#merge.retract(peer);
      },
    });
  }
}
