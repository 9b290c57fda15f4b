import type { VotersChange } from '../../src/election/reconfiguration/configuration.ts';
import { Domain, keyed } from '../kernel/keyed-random.ts';
import type { Step, Target } from '../plan/plan.ts';
import type { Controls } from './controls.ts';
import type { Machine } from './machine.ts';

const ROLES: readonly unknown[] = ['leader', 'old-leader', 'follower'] satisfies Target[];

/** Finds the machines that the steps of a plan name by their role. */
export class Roles {
  readonly #world: Controls;
  /** The machines whose process led when a step ended it. The latest is last. */
  readonly #fallen = new Set<Machine>();
  #draws = 0;

  constructor(world: Controls) {
    this.#world = world;
  }

  get leader(): Machine | null {
    return this.#world.leaderOf(this.#world.roleElection);
  }

  /** If no node has the role, the seed chooses one, so that the step still happens. */
  machineOf(target: Target): Machine {
    const { machines, plan, roleElection } = this.#world;
    if (typeof target === 'number') return machines[target]!;
    this.#draws += 1;
    const { leader } = this;
    const draw = keyed(plan.seed, Domain.target, this.#draws);
    const pick = (among: readonly Machine[]): Machine => among[draw % among.length]!;
    switch (target) {
      case 'leader':
        return leader ?? pick(machines);
      case 'old-leader':
        return this.#world.formerLeaderOf(roleElection) ?? pick(machines);
      case 'follower':
        return pick(machines.length > 1 ? machines.filter((m) => m !== leader) : machines);
    }
  }

  /** The machine that a handover names; null: any. */
  successorOf(from: Machine, { to, toGroup }: Extract<Step, { do: 'resign' }>): Machine | null {
    if (toGroup === undefined) return to === null ? null : this.machineOf(to);
    const group = this.#world.machines.filter(({ plan }) => plan.group === toGroup);
    const others = group.filter((machine) => machine !== from);
    return others.find(({ state, mayLead }) => state === 'running' && mayLead) ?? others[0] ?? from;
  }

  /** Call this before a step ends the machine's process. */
  ending(machine: Machine): void {
    this.#fallen.delete(machine);
    if (machine === this.leader) this.#fallen.add(machine);
  }

  /** For the step `start`, a role means a node that is down, and had that role when it went down. */
  downMachineOf(target: Target): Machine {
    if (typeof target === 'number') return this.machineOf(target);
    const { machines, spare } = this.#world;
    const isDown = (machine: Machine): boolean => machine.process === null && machine !== spare;
    const found =
      target === 'follower'
        ? machines.find((machine) => isDown(machine) && !this.#fallen.has(machine))
        : [...this.#fallen].findLast(isDown);
    return found ?? this.machineOf(target);
  }

  /** The first follower that is not taken. Those that run come first, and so do voters. */
  freeFollower(isTaken: (machine: Machine) => boolean): Machine | undefined {
    const { leader } = this;
    const free = this.#world.machines.filter((machine) => machine !== leader && !isTaken(machine));
    return free.find(({ state }) => state === 'running') ?? free[0];
  }

  /** Each `follower` is another node, and none is one that the list names otherwise. */
  distinct(targets: readonly Target[]): (Machine | undefined)[] {
    const found = targets.map((one) => (one === 'follower' ? undefined : this.machineOf(one)));
    for (const [i, one] of targets.entries())
      if (one === 'follower') found[i] = this.freeFollower((machine) => found.includes(machine));
    return found;
  }

  /** Puts names in the place of roles. A `follower` that is to join is one that does not vote yet. */
  named(change: VotersChange): VotersChange {
    const { add, remove, replace } = change;
    const given = [...(add ?? []), ...(remove ?? []), ...Object.entries(replace ?? {}).flat()];
    if (!given.some((name) => ROLES.includes(name))) return change;
    const { voters } = this.#world.voters();
    const nameOf = (name: string, isVoter: boolean): string => {
      if (!ROLES.includes(name)) return name;
      if (name !== 'follower') return this.machineOf(name as Target).name;
      const isTaken = (one: Machine): boolean =>
        given.includes(one.name) || voters.includes(one.name) !== isVoter;
      given.push((this.freeFollower(isTaken) ?? this.machineOf(name)).name);
      return given.at(-1)!;
    };
    const pairs = Object.entries(replace ?? {}).map(([a, b]) => [
      nameOf(a, true),
      nameOf(b, false),
    ]);
    return {
      ...(add && { add: add.map((name) => nameOf(name, false)) }),
      ...(remove && { remove: remove.map((name) => nameOf(name, true)) }),
      ...(replace && { replace: Object.fromEntries(pairs) as Record<string, string> }),
    };
  }
}
