import { isCordoned } from '../../common/tags/cordon.ts';
import { FLEET_TAG } from '../../common/tags/reserved-tags.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { type ReplicasWait, describeWait } from '../../common/text/replica-text.ts';
import { replicasOf, shortageOf } from '../../common/replicas.ts';
import { commandLine } from '../../common/text/shell.ts';
import {
  adviceOnVoter,
  formatVoter,
  isReplaceable,
  NO_VOTERS_ADVICE,
  OLD_PEER_ADVICE,
} from '../../common/text/voter-text.ts';
import { age, firstOf } from '../../common/text/words.ts';
import { OLDEST_PEER, compareVersions } from '../../common/version.ts';
import { quorumOnOneMachine } from '../../node/diagnostics/crowded-machine.ts';
import { unsetClocks } from '../../node/diagnostics/unset-clock.ts';
import type { VoterStatus } from '../../node/voters/states.ts';
import type { ClusterStatus, CurrentWarning } from './cluster-status.ts';
import { condition, fromTable } from './conditions.ts';

export interface MachineFacts extends Pick<
  ClusterStatus,
  'at' | 'members' | 'voters' | 'quorum' | 'isComplete' | 'isMembersOnly'
> {
  /** The members as the node knows them, without visitors. */
  readonly known: readonly Member[];
  /** The voters that are known to have no state directory. With them, the list cannot change. */
  readonly diskless: readonly string[];
  /** The members that cannot read the long values that some voter has. */
  readonly tooOld?: readonly string[];
  /** The nodes whose link to this one is down. */
  readonly unreached?: readonly string[];
  readonly replicasWait?: ReplicasWait | undefined;
  /** The wall clocks of the voters and of this node, by name. */
  readonly clocks: ReadonlyMap<string, number>;
}

const CORDONS_MAX = 10;

/** What is wrong with the quorum and the machines. All advice must work in the present state. */
export function conditionsOfMachines(facts: MachineFacts): CurrentWarning[] {
  return [
    ...(facts.isMembersOnly ? [] : ofQuorum(facts)),
    ...facts.voters.flatMap((voter) => ofVoter(voter, facts)),
    ...ofClocks(facts),
    ...ofCordons(facts),
    ...ofSpread(facts),
    ...ofVersions(facts),
  ];
}

function* ofQuorum(facts: MachineFacts): Iterable<CurrentWarning> {
  const { quorum, isComplete } = facts;
  const shortage = shortageOf(replicasOf(facts.known));
  if (shortage !== null) yield fromTable('too-few-replicas', shortage);
  const isDown = quorum === null || quorum.reachable < quorum.needed;
  if (isDown && replicasOf(facts.known).length > 0) {
    const voters = facts.voters.map(({ name }) => name);
    yield waitOfReplicas(facts.known, voters, facts.replicasWait);
  } else if (quorum === null)
    yield condition('no-voters', 'no voters are known, so nobody can lead', NO_VOTERS_ADVICE);
  else if (quorum.reachable < quorum.needed)
    yield condition('no-quorum', 'too few voters answer to elect anybody', wayOut(facts));
  else if (!isComplete)
    yield condition(
      'incomplete',
      'too few voters have listed their elections, so some may be missing here',
      'ask again',
    );
}

function wayOut({ voters, quorum, diskless }: MachineFacts): string {
  const running = voters
    .filter(({ state }) => state === 'answers' || state === 'starting')
    .map(({ name }) => name);
  if (running.length >= quorum!.needed) return 'wait for the voters that have just started';
  // Old voters may have a leader of their own, so nothing must suggest forcing a list.
  if (voters.some(({ state }) => state === 'too-old'))
    return `some voters are too old: upgrade them to ${OLDEST_PEER}, or stop all nodes and upgrade them together`;
  const start = 'start the missing voters, or look at the network between them and this node';
  const left = running.filter((name) => !diskless.includes(name));
  if (left.length === 0) return start;
  // A silent voter may run, so forcing a list without it could make two leaders. But a dead one is
  // also silent until its failure is detected, and the operator must know that more advice follows.
  const silent = voters.filter(({ state }) => state === 'silent').map(({ name }) => name);
  if (silent.length > 0)
    return `${start}. Do not force a new list of voters while these still count as running: ${silent.join(', ')}. If they are gone for good, ask again when they are listed as failed`;
  const caution =
    'A partition looks the same from here, so check their machines first: forcing a new list of voters while they run causes a split brain';
  return `${start}. ${caution}. Only if they are gone for good and run nowhere, run \`${commandLine('bellwether voters force', left, '--yes')}\` on ${left[0]}, and then add voters with \`bellwether voters add\``;
}

function ofVoter(voter: VoterStatus, facts: MachineFacts): CurrentWarning[] {
  const { quorum, diskless, known } = facts;
  if (!voter.canWrite) {
    const message = `the voter ${voter.name} cannot write to its state directory`;
    return [condition('not-kept', message, 'its disk is full, read-only or stalled: repair it')];
  }
  if (voter.state === 'answers' || voter.state === 'starting') return [];
  if (voter.state === 'too-old')
    return [condition('voter-too-old', formatVoter(voter), OLD_PEER_ADVICE)];
  if (replicasOf(known).length > 0 && voter.state !== 'silent')
    return quorum!.reachable < quorum!.needed
      ? []
      : [fromTable('replica-missing', { voter: voter.name })];
  const canReplace = isReplaceable(voter.name, quorum!.reachable >= quorum!.needed, diskless);
  const member = known.find(({ name }) => name === voter.name);
  if (voter.state === 'silent' && member?.tags[FLEET_TAG] !== undefined)
    return [
      condition(
        'voter-missing',
        `the voter ${voter.name} has the role member, which never votes`,
        'restart it with `voters` and a state directory in place of that role',
      ),
    ];
  const advice =
    voter.state === 'silent'
      ? adviceOnSilence(voter, facts)
      : adviceOnVoter(voter, canReplace, isCordoned(member));
  return [condition('voter-missing', formatVoter(voter), advice)];
}

function adviceOnSilence(voter: VoterStatus, { known, unreached = [] }: MachineFacts): string {
  if (unreached.includes(voter.name)) return 'repair the link between this node and that voter';
  return known.some(({ name, state }) => name === voter.name && state === 'suspect')
    ? 'it answers no probes either: check that it runs, and look at the network'
    : 'look for the warning config-mismatch, which shows a lease that it does not grant, and at the network';
}

function* ofClocks({ clocks }: MachineFacts): Iterable<CurrentWarning> {
  const unset = unsetClocks(clocks);
  if (unset !== null) yield fromTable('clock-unset', unset);
}

function* ofCordons({ members, at }: MachineFacts): Iterable<CurrentWarning> {
  const running = members.filter(isRunning);
  for (const { name, cordon, leads } of running.filter((one) => one.cordon).slice(0, CORDONS_MAX)) {
    const { reason, since, kept } = cordon!;
    const why = reason === null ? '' : `: ${reason}`;
    const still = leads === 0 ? '' : `; it still leads ${leads} election${leads > 1 ? 's' : ''}`;
    yield condition(
      'cordoned',
      `${name} has been cordoned for ${age(at - since)}${why}${still}${kept ? `; working on no other node: ${firstOf(kept, 3)}` : ''}`,
      'when its maintenance is over, run `bellwether uncordon` there, or call `node.uncordon()`',
    );
  }
}

function* ofSpread({ voters, known }: MachineFacts): Iterable<CurrentWarning> {
  const names = voters.map(({ name }) => name);
  const crowd = quorumOnOneMachine(names, known);
  if (crowd !== null) yield fromTable('votes-on-one-machine', crowd);
}

function* ofVersions({ members, tooOld = [] }: MachineFacts): Iterable<CurrentWarning> {
  if (tooOld.length > 0)
    yield fromTable('values-too-long', { nodes: [...new Set(tooOld)].sort().join(', ') });
  const running = members.filter(isRunning);
  const versions = new Set(running.flatMap(({ version }) => version ?? []));
  if (versions.size > 1)
    yield condition(
      'mixed-versions',
      `the members run different releases: ${[...versions].sort(compareVersions).join(', ')}`,
      'finish the upgrade, one node at a time',
    );
}

/** Why replicas have no quorum. A member that is no replica can tell only from their tags. */
function waitOfReplicas(
  known: readonly Member[],
  voters: readonly string[],
  own?: ReplicasWait,
): CurrentWarning {
  if (own !== undefined)
    return condition('replicas-wait', `the replicas wait for ${own.waitsFor}`, own.advice);
  const replicas = replicasOf(known);
  if (replicas.some(({ is }) => is === 'ready' || is === 'young'))
    return condition(
      'no-quorum',
      'too few voters answer this node, although some replicas reach them',
      'look at the network between this node and the voters',
    );
  const silent = voters.filter((name) => !replicas.some((one) => one.name === name));
  if (silent.length === 0 || !replicas.some(({ is }) => is === 'waiting'))
    return condition(
      'replicas-wait',
      'the replicas have begun no cluster yet',
      'the log of each replica says what it waits for, and so does `health()` there',
    );
  const obstacle = { why: 'silent-voters', about: silent.join(', ') } as const;
  return waitOfReplicas(known, voters, describeWait(obstacle, replicas, voters, voters.length));
}
