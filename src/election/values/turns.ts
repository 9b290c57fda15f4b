/** With how many quick peers a node exchanges parts at one time, in each direction. */
const QUICK_MAX = 4;

/**
 * Counts the peers that exchange parts with this node at one time. Slow peers take turns, because
 * the cause may be this node's own link, whose queue each of them would lengthen (value.P3).
 */
export class Turns {
  #quick = QUICK_MAX;
  #slow = 1;

  /** @returns False if the peer must wait. */
  take(isQuick: boolean): boolean {
    return (isQuick ? this.#quick-- : this.#slow--) > 0;
  }
}
