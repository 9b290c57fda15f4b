import type { Mutant, TestedMutant } from '../../sim/harness/mutant.ts';
import { QUIET_PERIOD_BUGS } from './quiet-period.ts';

const FOUNDING = 'src/node/replicas/founding.ts';
const ENDED = 'src/node/replicas/ended-voters.ts';
const REPLICA = 'src/node/replicas/replica.ts';
const STEERING = 'src/node/replicas/steering.ts';
const FOUNDING_TESTS = 'test/node/replicas/founding.test.ts';
const DEAD_END_TESTS = 'test/node/replicas/dead-ends.test.ts';
const STEERING_TESTS = 'test/node/replicas/steering.test.ts';

const BUGS: readonly Omit<Mutant, 'workload'>[] = [
  {
    id: 'replica-founds-beside-seed',
    bug: 'replicas begin a cluster although a listed address is silent (replica.F1)',
    start: 'two-names',
    file: FOUNDING,
    find: 'silent.length === 0 ? null : { why:',
    replace: 'true ? null : { why:',
  },
  {
    id: 'replica-goes-with-vote',
    bug: 'a stopping replica does not wait until its vote has moved (replica.V3)',
    seed: 2,
    file: REPLICA,
    find: 'if (staying.length === 0 ||',
    replace: 'if (true ||',
  },
];

export const REPLICA_BUGS: readonly Mutant[] = [
  ...BUGS.map((bug): Mutant => ({ ...bug, workload: 'replicas' })),
  ...QUIET_PERIOD_BUGS,
  {
    id: 'standing-steps-at-once',
    bug: 'a node that keeps the right to change the voters waits before no step (config.P13)',
    script: 'standing-lease',
    file: 'src/election/reconfiguration/voter-change.ts',
    find: 'next === null ? renewUs : this.#leasesUs',
    replace: 'next === null ? renewUs : this.#isStanding ? 0 : this.#leasesUs',
  },
  {
    id: 'forced-spare-withholds',
    bug: 'a forced replica keeps to itself what it has copied as a spare (config.F2)',
    script: 'forced-spare-shares',
    file: 'src/election/voter/recovery.ts',
    find: 'records.changes > 0',
    replace: 'false',
  },
  {
    id: 'epoch-without-clock',
    bug: 'the epoch of a new cluster of replicas does not follow the clock (config.F2)',
    script: 'later-cluster-prevails',
    file: 'src/election/reconfiguration/voter-lists.ts',
    find: 'Math.max(epoch, seconds * 0x1_0000)',
    replace: 'epoch',
  },
];

/** The swarm seldom draws what these need, or its operator makes up for them. */
export const TESTED_REPLICA_BUGS: readonly TestedMutant[] = [
  {
    id: 'replica-name-returns',
    bug: 'a restarted replica has the name of its predecessor (replica.N1)',
    file: 'src/common/replicas.ts',
    find: '${digits(Math.max(0, Math.floor(wallMs / 1_000)), 6)}${digits(random, 6)}',
    replace: '${digits(0, 12)}',
    test: [
      'test/sim/replicas.test.ts',
      'a voter that restarts in place is not taken for one that has lost its state',
    ],
  },
  {
    id: 'replica-founds-unconfirmed',
    bug: 'the founder relies on tags that may be out of date (replica.F1)',
    file: FOUNDING,
    find: 'if (areCurrent &&',
    replace: 'if (',
    test: [FOUNDING_TESTS, 'if what they know of each other is out of date'],
  },
  {
    id: 'replica-silent-has-ended',
    bug: 'a voter that has failed counts as one that has ended (replica.F2)',
    file: ENDED,
    find: "last?.state === 'left'",
    replace: "last?.state === 'left' || last?.state === 'failed'",
    test: [
      FOUNDING_TESTS,
      'when most voters are silent, also after the last witness of that has gone',
    ],
  },
  {
    id: 'replica-restart-by-clock',
    bug: 'only a namesake with a later time in its name proves the end of a voter (replica.F2)',
    file: ENDED,
    find: 'voter !== name &&',
    replace: 'voter < name &&',
    test: [DEAD_END_TESTS, 'when most crash and restart in place after the clocks were set back'],
  },
  {
    id: 'replica-ends-untold',
    bug: 'a member passes on its list, but not which of its voters are gone (replica.F4)',
    file: 'src/node/replicas/gone-voters.ts',
    find: 'membership.remind(address, update)',
    replace: 'void address',
    test: [DEAD_END_TESTS, 'when all have stopped long ago beside an observer'],
  },
  {
    id: 'replica-ignores-prober',
    bug: 'a slow look-up decides although the replica has since answered a stranger (replica.F1)',
    file: REPLICA,
    find: 'list.strangerMs = this.#nowMs;',
    replace: 'list.strangerMs = -Infinity;',
    test: [
      'test/node/replicas/caches.test.ts',
      'no answer decides if a stranger has probed the replica during its look-up',
    ],
  },
  {
    id: 'replica-shortage-silent',
    bug: 'a cluster that could not begin again does not warn',
    file: REPLICA,
    find: "else events.warn('too-few-replicas', shortage);",
    replace: '',
    test: [
      DEAD_END_TESTS,
      'a cluster that stays below minReplicas warns until the advice is followed',
    ],
  },
  {
    id: 'replica-keeps-vote',
    bug: 'a stopping replica stays in the goal (replica.V2)',
    file: STEERING,
    find: "voters.includes(name) && is !== 'stopping'",
    replace: 'voters.includes(name)',
    test: [STEERING_TESTS, 'when blue stops all at once beside green'],
  },
  {
    id: 'replica-adds-all-first',
    bug: 'all newcomers become voters before a stopping one is removed (replica.V1)',
    file: STEERING,
    find: '.slice(0, room)',
    replace: '',
    test: [STEERING_TESTS, 'when blue stops all at once beside green'],
  },
  {
    id: 'replica-ready-at-once',
    bug: 'a replica is ready before it could take a vote (replica.V4)',
    file: REPLICA,
    find: "isYoung ? 'young' : 'ready'",
    replace: "'ready'",
    test: [STEERING_TESTS, 'is ready only when it could take a vote, and not while it stops'],
  },
  {
    id: 'replica-admits-strangers',
    bug: 'a replica reads what another application sends to its address (replica.A1)',
    file: 'src/node/replicas/strangers.ts',
    find: 'if (membership.members.has(message.from)) return true;',
    replace: 'return true;',
    test: [FOUNDING_TESTS, 'stay apart if a newcomer of one finds the other in an outdated answer'],
  },
];
