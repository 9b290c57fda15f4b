import type { Member } from '../../src/common/member.ts';
import type { Controls } from '../world/controls.ts';
import type { Machine } from '../world/machine.ts';
import { areLinked, isRunning } from '../world/quorums.ts';

/** Counts the `failed` events about members that were running and reachable. It only reads. */
export class FalseFailures {
  count = 0;
  readonly #world: Controls;
  /**
   * Whether each verdict was right when a node first reached it. Gossip carries a right one on
   * after the member is back, and that is no mistake.
   */
  readonly #wasRight = new Map<string, boolean>();

  constructor(world: Controls) {
    this.#world = world;
  }

  onFailed(observer: Machine, member: Member): void {
    const isRight = !this.#isReachable(observer, member);
    const verdict = `${member.name} ${member.boot} ${member.incarnation}`;
    if (!this.#wasRight.getOrInsert(verdict, isRight) && !isRight) this.count += 1;
  }

  /** A probe goes directly or through one other member. */
  #isReachable(observer: Machine, { name, boot }: Member): boolean {
    const world = this.#world;
    const running = world.machines.filter(isRunning);
    const subject = running.find(
      ({ member, process }) => member === name && process!.boot === boot,
    );
    return (
      subject !== undefined &&
      running.some((relay) => areLinked(world, observer, relay) && areLinked(world, relay, subject))
    );
  }
}
