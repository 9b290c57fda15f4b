import { majorityOf } from '../../src/common/majority.ts';
import type { Configuration } from '../../src/election/reconfiguration/configuration.ts';
import type { Violations } from './invariants.ts';

/**
 * Checks who votes (election.I16). A configuration's number names one list of voters, and two lists
 * that could both elect a leader have majorities that overlap. A list can elect a leader if a
 * majority of its voters use it.
 */
export class ConfigurationCheck {
  readonly #violations: Violations;
  readonly #named = new Map<string, string>();

  constructor(violations: Violations) {
    this.#violations = violations;
  }

  /** @param byNode Each node's configuration, or the one that it would use if it started now. */
  check(byNode: ReadonlyMap<string, Configuration>, nowUs: number): void {
    const holders = new Map<
      string,
      { readonly voters: readonly string[]; readonly by: string[] }
    >();
    for (const [name, { cluster, epoch, term, version, voters }] of byNode) {
      const id = `${cluster}/${epoch}/${term}/${version}`;
      const named = this.#named.getOrInsertComputed(id, () => voters.join());
      this.#violations.check(
        'election.I16',
        named === voters.join(),
        nowUs,
        () =>
          `configuration ${id} has the voters ${named} at one node, and ${voters.join()} at ${name}`,
      );
      const known = holders.get(id) ?? { voters, by: [] };
      known.by.push(name);
      holders.set(id, known);
    }
    const able = [...holders.values()].filter(
      ({ voters, by }) =>
        by.filter((name) => voters.includes(name)).length >= majorityOf(voters.length),
    );
    for (const [i, a] of able.entries())
      for (const b of able.slice(i + 1)) {
        const both = a.voters.filter((name) => b.voters.includes(name)).length;
        const all = a.voters.length + b.voters.length - both;
        const meet = majorityOf(a.voters.length) + majorityOf(b.voters.length) > all;
        this.#violations.check(
          'election.I16',
          meet,
          nowUs,
          () =>
            `the voters ${a.voters.join()} and the voters ${b.voters.join()} could each elect a leader`,
        );
      }
  }
}
