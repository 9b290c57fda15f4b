import type { NodePlan, Target } from '../plan/plan.ts';
import { namesText } from '../timeline/words.ts';
import { ROLES } from './schema-parts.ts';

export const isRole = (name: string): boolean => ROLES.some((role) => role === name);

/** What the names in the steps of a scenario stand for: nodes, groups and roles. */
export class NodeNames {
  readonly #nodes: readonly NodePlan[];
  readonly #indexes = new Map<string, number>();
  readonly #groups = new Map<string, number[]>();

  constructor(nodes: readonly NodePlan[]) {
    this.#nodes = nodes;
    for (const [i, { name, group }] of nodes.entries()) {
      this.#indexes.getOrInsert(name, i);
      if (group !== undefined) this.#groups.set(group, [...(this.#groups.get(group) ?? []), i]);
    }
  }

  /** Lists the names of nodes and groups that a step could not tell apart. */
  get problems(): string[] {
    return this.#nodes.flatMap(({ name, group }, i) => {
      const taken = (field: string, word: string | undefined, isNode: boolean): string[] => {
        if (word === undefined) return [];
        if (isRole(word) || word === 'rest')
          return [`nodes.${i}.${field}: "${word}" has its own meaning in steps; choose another`];
        return isNode ? [`nodes.${i}.${field}: a node is already called "${word}"`] : [];
      };
      return [
        ...taken('name', name, this.#indexes.get(name) !== i),
        ...taken('group', group, this.#indexes.has(group ?? '')),
      ];
    });
  }

  /** "a1, a2, rack-a, leader, old-leader and follower". */
  get choices(): string {
    const some = (names: Iterable<string>): string[] => {
      const list = [...names];
      return list.length > 9 ? [...list.slice(0, 8), '…'] : list;
    };
    return namesText(
      [...some(this.#indexes.keys()), ...some(this.#groups.keys()), ...ROLES],
      Infinity,
    );
  }

  isGroup(name: string): boolean {
    return this.#groups.has(name);
  }

  /** A role, one node, or the nodes of a group. Empty if the name is unknown. */
  targetsOf(name: string): readonly Target[] {
    if (isRole(name)) return [name as Target];
    const index = this.#indexes.get(name);
    return index === undefined ? (this.#groups.get(name) ?? []) : [index];
  }

  /** The same, as the names that nodes and roles have. */
  membersOf(name: string): string[] {
    return this.#groups.get(name)?.map((index) => this.#nodes[index]!.name) ?? [name];
  }

  /** A node that a side names is left out of its group, so that a step can part the two. */
  sidesOf(sides: readonly (string | readonly string[])[]): (Target | 'rest')[][] {
    const named = new Set<Target | undefined>(sides.flat().map((name) => this.#indexes.get(name)));
    const targetsOf = (name: string): readonly (Target | 'rest')[] =>
      name === 'rest'
        ? [name]
        : this.targetsOf(name).filter((one) => !this.isGroup(name) || !named.has(one));
    return sides.map((side) => [side].flat().flatMap(targetsOf));
  }
}
