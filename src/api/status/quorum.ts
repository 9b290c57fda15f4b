import { type Machines, machinesThatMayFail, votersByMachine } from '../../common/machines.ts';
import { majorityOf } from '../../common/majority.ts';
import type { Reach } from '../../node/voters/reach.ts';
import type { VoterStatus } from '../../node/voters/states.ts';
import type { QuorumStatus } from './cluster-status.ts';

/**
 * @param reach Of the voters and the leaders. Each that has a quorum must keep it.
 * @returns Null if there are no voters.
 */
export function quorumStatus(
  voters: readonly VoterStatus[],
  machines: Machines,
  reach: Reach = new Map(),
): QuorumStatus | null {
  if (voters.length === 0) return null;
  const needed = majorityOf(voters.length);
  const answering = voters.filter(({ state }) => state === 'answers').map(({ name }) => name);
  const machineOf = (name: string): string => machines.get(name) ?? name;
  const critical = new Set<string>();
  /** How many machines may fail so that `count` of these voters are left. */
  const spareOf = (names: readonly string[], count: number): number => {
    for (const group of votersByMachine(names, machines))
      if (names.length - group.length < count) critical.add(machineOf(group[0]!));
    return count <= 0 ? Infinity : Math.max(0, machinesThatMayFail(names, count, machines));
  };
  const able = [...reach].filter(([, reached]) => reached.length >= needed);
  // If only this node has a quorum, nothing shows that any voter can be spared.
  let mayFail = spareOf(answering, reach.size > 0 && able.length === 0 ? Infinity : needed);
  for (const [node, reached] of able) {
    // A node needs no quorum once its own machine has failed.
    const elsewhere = reached.filter((voter) => machineOf(voter) !== machineOf(node));
    mayFail = Math.min(mayFail, spareOf(elsewhere, needed - reached.length + elsewhere.length));
  }
  const reachable = answering.length;
  return { total: voters.length, needed, reachable, mayFail, critical: [...critical] };
}

/** @param starting The voters that answer, but do not vote yet. */
export function formatQuorum(
  quorum: QuorumStatus | null,
  starting: readonly string[] = [],
): string {
  if (quorum === null) return 'no voters are known, so nobody can lead';
  const { total, needed, reachable, mayFail } = quorum;
  const [voters, verb] = total === 1 ? ['voter', 'answers'] : ['voters', 'answer'];
  const able = `${reachable} of ${total} ${voters} ${starting.length > 0 ? 'can vote' : verb}`;
  const rest =
    starting.length === 0
      ? ''
      : `; ${starting.length} ${starting.length === 1 ? 'is' : 'are'} starting: ${starting.join(', ')}`;
  if (reachable < needed) return `no quorum: ${able}, ${needed} needed${rest}`;
  const answer = able + rest;
  if (mayFail > 0) return `${answer}; ${mayFail} more machine${mayFail > 1 ? 's' : ''} may fail`;
  return `${answer}; 0 more machines may fail: the quorum needs ${quorum.critical.join(', ')}`;
}
