import { isActive } from '../../src/membership/state/member-update.ts';
import type { Links } from './links.ts';
import type { Machine } from './machine.ts';

/** Whether the machine's member list counts. A stopped or leaving process keeps none up to date. */
const isRunning = ({ state, process }: Machine): boolean =>
  state === 'running' && process?.isLeaving === false;

/**
 * Who can reach whom, and so what each member list should say. It holds until a link changes, or a
 * process starts or ends. A member that is paused, or is reached only one way or through others,
 * may be listed as running or as failed.
 */
export class Reach {
  readonly #links: Links;
  /** For each machine with a process, the machines that any chain of links joins it to, by member. */
  readonly #sides = new Map<Machine, Map<string, Machine>>();

  constructor(machines: readonly Machine[], links: Links) {
    this.#links = links;
    const unplaced = new Set(machines.filter(({ process }) => process !== null));
    for (const first of unplaced) {
      const side = new Map<string, Machine>();
      const queue = [first];
      unplaced.delete(first);
      for (const machine of queue) {
        this.#sides.set(machine, side.set(machine.member, machine));
        for (const other of unplaced) {
          if (this.#isDead(machine, other) && this.#isDead(other, machine)) continue;
          unplaced.delete(other);
          queue.push(other);
        }
      }
    }
  }

  reaches(observer: Machine, member: string): boolean {
    return this.#sides.get(observer)?.has(member) === true;
  }

  /** The members that this node lists as running, although they have ended or are cut off. */
  undetectedBy(observer: Machine): string[] {
    if (!isRunning(observer)) return [];
    return [...observer.process!.node.membership.members.values()]
      .filter(
        ({ name, state }) =>
          isActive(state) && name !== observer.member && !this.reaches(observer, name),
      )
      .map(({ name }) => name);
  }

  /** The members that this node lists as failed, although they run and the link to them works. */
  falselyFailedBy(observer: Machine): string[] {
    if (!isRunning(observer)) return [];
    const { members } = observer.process!.node.membership;
    return [...(this.#sides.get(observer)?.values() ?? [])]
      .filter((other) => members.get(other.member)?.state === 'failed' && isRunning(other))
      .filter((other) => !this.#isDead(observer, other) && !this.#isDead(other, observer))
      .map(({ member }) => member);
  }

  #isDead(from: Machine, to: Machine): boolean {
    return this.#links.isDead(from.index, to.index);
  }
}
