import { hostOf } from './address.ts';
import { hash32 } from './hash.ts';
import type { Member } from './member.ts';

/**
 * The id of a machine, as a node tells it to the others. It is odd if the user has named the
 * machine, and never 0, which stands for no id.
 */
export function machineId(text: string, source: 'named' | 'detected'): number {
  const hash = hash32(text);
  return source === 'named' ? (hash | 1) >>> 0 : (hash & ~1) >>> 0 || 2;
}

/** Members by name → their machines. A machine is called after the first of its members by name. */
export type Machines = ReadonlyMap<string, string>;

/**
 * Groups members by machine. Two members share one if they have the same id or the same IP address.
 * The address covers nodes of 0.2, which have no id, and containers behind the ports of one host.
 * It does not count if the user has named the machine, or if a member with an id has ended: its
 * address may have gone to another machine.
 */
export function machinesOf(
  members: Iterable<Pick<Member, 'name' | 'address' | 'machine'> & Partial<Pick<Member, 'state'>>>,
): Machines {
  const sorted = [...members].sort((a, b) => (a.name < b.name ? -1 : 1));
  const parents = new Map<string, string>();
  const rootOf = (name: string): string => {
    const parent = parents.get(name);
    return parent === undefined ? name : rootOf(parent);
  };
  const firstWith = new Map<string | number, string>();
  for (const { name, address, machine, state } of sorted) {
    const marks: (string | number)[] = machine === undefined ? [] : [machine];
    const hasEnded = state === 'failed' || state === 'left';
    if (machine === undefined || (machine % 2 === 0 && !hasEnded)) marks.push(hostOf(address));
    for (const mark of marks) {
      if (!firstWith.has(mark)) firstWith.set(mark, name);
      const [first, second] = [rootOf(firstWith.get(mark)!), rootOf(name)].sort();
      if (first !== second) parents.set(second!, first!);
    }
  }
  return new Map(sorted.map(({ name }) => [name, rootOf(name)]));
}

/**
 * The voters of each machine, the machine with the most votes first. A voter that is no known member
 * counts as a machine of its own.
 */
export function votersByMachine(
  voters: readonly string[],
  machines: Machines,
): readonly (readonly string[])[] {
  const groups = new Map<string, string[]>();
  for (const voter of voters) {
    const machine = machines.get(voter) ?? voter;
    groups.set(machine, [...(groups.get(machine) ?? []), voter]);
  }
  return [...groups.values()].sort((a, b) => b.length - a.length);
}

/**
 * How many machines may fail, whichever they are, so that `needed` of these voters are left.
 *
 * @returns −1 if there are too few already.
 */
export function machinesThatMayFail(
  running: readonly string[],
  needed: number,
  machines: Machines,
): number {
  let left = running.length;
  let failed = -1;
  for (const group of votersByMachine(running, machines)) {
    if (left < needed) break;
    failed += 1;
    left -= group.length;
  }
  return failed;
}
