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

/** Members by name → their machines. A machine is called after one of its members. */
export type Machines = ReadonlyMap<string, string>;

const hasEnded = (state: Member['state'] | undefined): boolean =>
  state === 'failed' || state === 'left';

/**
 * Groups members by machine. Two members share one if they have the same id or the same IP address.
 * The address covers members whose id is not known, and containers behind the ports of one host.
 * It does not count if the user has named the machine, or if a member with an id has ended: its
 * address may have gone to another machine.
 *
 * A machine gets the name that an operator is most likely to find there: a running member goes
 * before one that has ended, then one of `voters` before others, and then the first by name.
 */
export function machinesOf(
  members: Iterable<Pick<Member, 'name' | 'address' | 'machine'> & Partial<Pick<Member, 'state'>>>,
  voters: readonly string[] = [],
): Machines {
  const sorted = [...members].sort(
    (a, b) =>
      Number(hasEnded(a.state)) - Number(hasEnded(b.state)) ||
      Number(voters.includes(b.name)) - Number(voters.includes(a.name)) ||
      (a.name < b.name ? -1 : 1),
  );
  const places = new Map(sorted.map(({ name }, i) => [name, i]));
  const byPlace = (a: string, b: string): number => places.get(a)! - places.get(b)!;
  const parents = new Map<string, string>();
  const rootOf = (name: string): string => {
    const parent = parents.get(name);
    return parent === undefined ? name : rootOf(parent);
  };
  const firstWith = new Map<string | number, string>();
  for (const { name, address, machine, state } of sorted) {
    const marks: (string | number)[] = machine === undefined ? [] : [machine];
    if (machine === undefined || (machine % 2 === 0 && !hasEnded(state)))
      marks.push(hostOf(address));
    for (const mark of marks) {
      const earlier = firstWith.getOrInsert(mark, name);
      const [first, second] = [rootOf(earlier), rootOf(name)].sort(byPlace);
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
    groups.getOrInsert(machine, []).push(voter);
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
