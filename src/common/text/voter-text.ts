import { OLDEST_PEER } from '../version.ts';
import { commandLine } from './shell.ts';

/** How a voter stands, in words. Each key is a `state` of `VoterStatus`. */
const STATES = {
  answers: 'answers',
  starting: 'has just started, and does not vote yet',
  silent: 'is a member, but does not answer as a voter',
  'too-old': 'runs a release that is too old to vote for this node',
  failed: 'has failed',
  left: 'has left',
  // A node does not hear of members that failed before it joined.
  'never-seen': 'was never seen by this node, so it is down or misnamed',
} as const;

export interface VoterFacts {
  readonly name: string;
  readonly state: keyof typeof STATES;
  readonly cause: string | null;
}

export const formatVoter = ({ name, state, cause }: VoterFacts): string =>
  `the voter ${name} ${cause === null ? STATES[state] : `was never seen: ${cause}`}`;

/** Whether the list can change now. That takes a quorum, and state directories on all who stay. */
export const isReplaceable = (
  voter: string,
  hasQuorum: boolean,
  diskless: readonly string[],
): boolean => hasQuorum && diskless.every((name) => name === voter);

/** What to do about a voter that has failed, has left or was never seen. */
export function adviceOnVoter(
  { name, state, cause }: VoterFacts,
  canReplace: boolean,
  isCordoned: boolean,
): string {
  if (cause !== null)
    return 'correct the name of that node, or stop all nodes and correct their list of voters';
  const start = 'start a node with that name (and its state directory, if it had one)';
  // Advise waiting for a voter that was stopped on purpose: if it were replaced, it would come back
  // only as a spare.
  if (isCordoned || state === 'left')
    return `it was ${isCordoned ? 'cordoned' : 'shut down'}, so wait if it is rebooting: it rejoins by itself. Otherwise ${start}${canReplace ? ', or see `bellwether voters --help` if it is gone for good' : ''}`;
  return `${start}${canReplace ? `, or if it is gone for good, run \`${commandLine('bellwether voters replace', [name, 'NEW'])}\`` : ''}`;
}

export const OLD_PEER_ADVICE = `upgrade that node; if most nodes are that old, take the whole cluster to ${OLDEST_PEER} first`;

/** A node without a list cannot tell whether others have given theirs up (member.J5). */
export const NO_VOTERS_ADVICE =
  'name them with `voters` on every node, or create the cluster with `bellwether init`; ' +
  'nodes that have `voters` already wait for one that has the state of their cluster: start it, ' +
  'or if it is gone for good, stop all nodes before you start any again; ' +
  'if the cluster needs no leader, give its nodes the role `member`';

export const linkDownText = (one: string, other: string): string =>
  `${[one, other].sort().join(' and ')} do not reach each other`;
