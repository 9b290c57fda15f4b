import type { Replica } from '../replicas.ts';
import { commandLine } from './shell.ts';

/** Why replicas that have no quorum begin no cluster. */
export interface Obstacle {
  readonly why: keyof typeof OBSTACLES;
  /** The names or addresses that it is about. */
  readonly about?: string;
  readonly reason?: string | undefined;
}

/** Why a replica has no quorum, and what helps. */
export interface ReplicasWait {
  readonly waitsFor: string;
  readonly advice: string;
}

interface Text {
  readonly waitsFor: (about: string) => string;
  /** What to try first. */
  readonly advice: string;
  /** What must hold before an operator forces voters; none if that would not help. */
  readonly mayForce?: string;
}

const NO_OTHERS = 'no other replica runs anywhere';
const NETWORK = 'look at the network between the replicas, which must carry UDP both ways';

const OBSTACLES = {
  agreeing: {
    waitsFor: () => 'the replicas to agree on their first voters',
    advice: `the oldest replica decides, so read in its log what it waits for, or ${NETWORK}`,
  },
  cache: {
    waitsFor: (left) =>
      `cached answers of DNS to expire, which could hide a running cluster: ${left} left (seedsCacheMs)`,
    advice:
      'the replicas then begin by themselves; if the wait starts over again and again, stop the replica that keeps restarting',
  },
  voters: {
    waitsFor: () => 'the voters to answer',
    advice: `follow the warning config-mismatch if there is one, or ${NETWORK}`,
  },
  member: {
    waitsFor: (name) => `the replica ${name}, which is silent, stopping, or knows other voters`,
    advice: `${NETWORK}, and stop a replica that keeps crashing`,
  },
  'silent-voters': {
    waitsFor: (names) => `the silent voters ${names}, which may only be cut off`,
    advice: NETWORK,
    mayForce: 'they have ended and run nowhere',
  },
  'too-few': {
    waitsFor: (count) => `more replicas: ${count} (minReplicas) have met`,
    advice: 'start more replicas, with seeds that list them all',
    mayForce: NO_OTHERS,
  },
  'no-answer': {
    waitsFor: (names) => `a look-up of the seeds ${names} to succeed`,
    advice:
      'the name must resolve also while no replica is ready, and no query for the IP version of the replicas may fail; a full name with a dot at its end avoids a search domain that fails',
    mayForce: NO_OTHERS,
  },
  'silent-seed': {
    waitsFor: (addresses) => `an answer from ${addresses}, which the seeds list`,
    advice:
      'the seeds must give the own address of each running replica and no other: not a virtual IP, a dead address or a replica that keeps crashing',
    mayForce: NO_OTHERS,
  },
  unlisted: {
    waitsFor: (addresses) => `the seeds to list the replicas at ${addresses}`,
    advice: 'the seeds must list every running replica, also one that is not ready yet',
    mayForce: NO_OTHERS,
  },
} satisfies Record<string, Text>;

/**
 * @param replicas Those that run.
 * @param most How many of them an operator should make the voters.
 */
export function describeWait(
  { why, about = '', reason }: Obstacle,
  replicas: readonly Replica[],
  voters: readonly string[],
  most: number,
): ReplicasWait {
  const { advice, mayForce, ...text }: Text = OBSTACLES[why];
  const waitsFor = text.waitsFor(about) + (reason === undefined ? '' : ` (${reason})`);
  const names = replicas
    .filter(({ is, state }) => is !== 'stopping' && state === 'alive')
    .map(({ name }) => name);
  // Voters that are left have the saved values.
  names.sort((a, b) => Number(voters.includes(b)) - Number(voters.includes(a)));
  const forced = names.slice(0, most);
  if (mayForce === undefined || forced.length === 0) return { waitsFor, advice };
  const command = commandLine('bellwether voters force', forced, '--yes');
  const call = `node.forceVoters(${JSON.stringify(forced)})`;
  const restart =
    why === 'silent-voters'
      ? '. Or stop all members before you start any, which loses the saved values'
      : '';
  return {
    waitsFor,
    advice: `${advice}. Only if ${mayForce}, run \`${command}\` beside one replica, or call \`${call}\` in it${restart}`,
  };
}
