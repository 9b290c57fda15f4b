import type { Ranking } from '../../election/candidate/candidacies.ts';
import type { JobKind } from '../../election/candidate/candidacy.ts';
import { BellwetherError } from '../../common/errors.ts';
import { NAME_RULE, isName } from '../../common/wire/read-fields.ts';
import { VOTERS } from '../../election/reconfiguration/configuration.ts';
import { Arguments, problemsOf } from './arguments.ts';
import { show } from './describe.ts';
import * as rules from './method-rules.ts';
import type { NodeSettings } from './options.ts';
import type { Work } from './work.ts';

/** How a candidate ranks among the others. */
export interface CandidateOptions {
  /** Can change while this node is a candidate (`setPriority`). */
  priority: number;
  /** The node bids no higher than this while it is cordoned, or its job has just failed. */
  ceiling?: number;
  /** An empty string if there is none. */
  readonly group: string;
  /** Default: `age`, except in the first bid of `lead`. */
  readonly ranking?: Ranking;
  /** Default: `lock`. */
  kind?: JobKind;
  /** The kind of work that runs under the lease at first. Default: the work of its `kind`. */
  work?: Work;
}

/** @throws BellwetherError `ERR_OPTIONS` */
export function checkElectionName(name: string): void {
  if (name === VOTERS)
    throw optionsError(`an election cannot be called ${VOTERS}: Bellwether uses this name itself`);
  if (!isName(name)) throw optionsError(`an election's name ${NAME_RULE}; it is ${show(name)}`);
}

/** @throws BellwetherError `ERR_OPTIONS` */
export function checkPriority(priority: number): void {
  refuse(problemsOf('priority', priority, rules.priority));
}

/**
 * Checks that this node may be a candidate for `name`. The caller has checked the options.
 *
 * @returns The options with defaults.
 * @throws BellwetherError `ERR_OPTIONS`, `ERR_NOT_CANDIDATE`
 */
export function checkCandidacy(
  settings: NodeSettings,
  name: string,
  { priority, group }: { readonly [K in keyof CandidateOptions]?: CandidateOptions[K] | undefined },
): CandidateOptions {
  checkElectionName(name);
  // Voters or a state directory would not help a member, so name its role first.
  if (settings.role === 'member') checkRole(settings, name);
  // A sibling belongs to the cluster that its machine's node remembers.
  const { founded, isDurable } = (settings.machineNode ?? settings).election;
  if (founded === null && !isDurable)
    throw cannotLead(name, 'it has neither voters nor a state directory');
  checkRole(settings, name);
  return { priority: priority ?? settings.priority, group: group ?? '' };
}

/** @throws BellwetherError `ERR_NOT_CANDIDATE` if this node's role never leads. */
export function checkRole({ role }: NodeSettings, name: string): void {
  if (role !== 'candidate') throw cannotLead(name, `its role is ${role}`);
}

const cannotLead = (election: string, why: string): BellwetherError =>
  new BellwetherError('ERR_NOT_CANDIDATE', `this node cannot lead '${election}': ${why}`, {
    election,
  });

export function optionsError(...problems: readonly string[]): BellwetherError {
  return new BellwetherError('ERR_OPTIONS', problems.join('; and '), { problems });
}

/** @throws BellwetherError `ERR_OPTIONS`, unless there are no problems. */
export function refuse(problems: readonly string[]): void {
  if (problems.length > 0) throw optionsError(...problems);
}

/** For the methods of jobs. It refuses a doubtful argument and an unknown option. */
export const strictly = new Arguments((_, problem) => {
  throw optionsError(problem);
});
