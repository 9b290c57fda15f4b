import type { Controls } from '../world/controls.ts';
import type { Machine } from '../world/machine.ts';
import { ableCandidates } from '../world/quorums.ts';

/** A time in which a running candidate could reach a quorum, but did not name the working leader. */
export interface UnknownLeader {
  readonly node: string;
  readonly election: string;
  readonly fromUs: number;
  readonly lengthUs: number;
}

type Begun = Omit<UnknownLeader, 'lengthUs'>;

/** Takes the measure `leaderUnknownMs`. It only reads, so the run stays the same. */
export class UnknownLeaderWatch {
  readonly #world: Controls;
  /** The times that go on, by node and election. */
  #open = new Map<string, Begun>();
  #longest: UnknownLeader | null = null;

  constructor(world: Controls) {
    this.#world = world;
  }

  /** The longest such time so far; null if there was none. */
  get longest(): UnknownLeader | null {
    for (const begun of this.#open.values()) this.#note(begun);
    return this.#longest;
  }

  /** Call this after each event that has changed a leader, a belief, a process or a link. */
  check(): void {
    const world = this.#world;
    const open = new Map<string, Begun>();
    const able = ableCandidates(world);
    for (const election of world.plan.elections) {
      const leader = world.machines.find((machine) => this.#works(machine, election));
      if (leader === undefined) continue;
      for (const { name, process } of able) {
        if (process!.node.election.leaderOf(election).leader === leader.member) continue;
        const key = `${name} ${election}`;
        open.set(key, this.#open.get(key) ?? { node: name, election, fromUs: world.nowUs });
      }
    }
    for (const [key, begun] of this.#open) if (!open.has(key)) this.#note(begun);
    this.#open = open;
  }

  #works({ state, process }: Machine, election: string): boolean {
    if (state !== 'running' || process === null) return false;
    return process.node.election.isHeld(election, process.clock.peek(this.#world.nowUs).leaderUs);
  }

  #note(begun: Begun): void {
    const lengthUs = this.#world.nowUs - begun.fromUs;
    if (lengthUs > (this.#longest?.lengthUs ?? 0)) this.#longest = { ...begun, lengthUs };
  }
}
