/** The most quick peers with which a node exchanges parts at one time, in each direction. */
const QUICK_MAX = 4;

/**
 * Limits how many peers exchange parts with this node at one time. Slow peers are served one at a
 * time, because the bottleneck may be this node's own link, and each of them would lengthen its
 * queue (value.P3).
 */
export class Turns {
  #quick = QUICK_MAX;
  #slow = 1;

  /** @returns False if the peer must wait. */
  take(isQuick: boolean): boolean {
    return (isQuick ? this.#quick-- : this.#slow--) > 0;
  }
}
