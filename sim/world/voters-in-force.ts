import {
  type Configuration,
  isNewer,
  namedVoters,
} from '../../src/election/reconfiguration/configuration.ts';
import type { Plan } from '../plan/plan.ts';
import { electionConfigOf } from '../plan/timings.ts';
import type { Machine } from './machine.ts';

/** The configurations that the nodes of a world use. */
export class VotersInForce {
  readonly #machines: readonly Machine[];
  readonly #first: Configuration;

  constructor(plan: Plan, machines: readonly Machine[]) {
    this.#machines = machines;
    this.#first = electionConfigOf(plan, 2).founded ?? namedVoters([]);
  }

  /**
   * The configuration of each node, or the one that it would use if it started now. A process that
   * was given other voters on purpose is no part of this cluster, and `checkOtherVoters` checks it.
   */
  byNode(): ReadonlyMap<string, Configuration> {
    return new Map(
      this.#machines
        .filter(({ isGone }) => !isGone)
        .map(({ name, replica, process, disk, editedVoters, ownVoters }) => [
          replica ?? name,
          (ownVoters === null ? process?.node.election.configuration : undefined) ??
            disk.fields?.configuration ??
            (editedVoters === null ? this.#first : namedVoters(editedVoters)),
        ]),
    );
  }

  /** The newest configuration that any node uses. */
  newest(): Configuration {
    return [...this.byNode().values()].reduce(
      (newest, one) => (isNewer(one, newest) ? one : newest),
      this.#first,
    );
  }
}
