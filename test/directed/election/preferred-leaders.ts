import type { MemberState } from '../../../src/common/member.ts';
import { Rank } from '../../../src/common/ranks.ts';
import type { JobKind } from '../../../src/election/candidate/candidacy.ts';
import type { Directed } from '../directed.ts';
import {
  type ElectionWorld,
  type Rule,
  at,
  between,
  expectLeader,
  worldWithoutLeader,
} from './world.ts';

const everything: Rule = () => true;
const of =
  (name: string): Rule =>
  ({ from, to }) =>
    from === name || to === name;

/** As with `lead`, x bids by age because it has led, and so ranks behind an equal standby. */
function bid(
  world: ElectionWorld,
  name: string,
  priority = 0,
  kind: JobKind = 'worker',
): ElectionWorld {
  world.election(name).campaign('job', priority, '', name === 'x' ? 'age' : 'hash', kind);
  return world;
}

/** x leads with priority 0, and y waits. */
function site(standbyPriority = 0, kind: JobKind = 'worker'): ElectionWorld {
  const world = bid(worldWithoutLeader('xy'), 'x', 0, kind).run(250);
  return bid(world, 'y', standbyPriority, kind).run(260);
}

/** The network is down, and x has lost its lease and bids again. */
const outage = (world: ElectionWorld): ElectionWorld => bid(world.drop(everything).run(2_000), 'x');

/** Heals all but `late`, which follows once the others' bids stand. */
const heal = (world: ElectionWorld, late: string): ElectionWorld =>
  untilQuorum(world.drop(of(late)), late === 'x' ? 'y' : 'x')
    .run(20)
    .drop();

function untilQuorum(world: ElectionWorld, name: string): ElectionWorld {
  for (let i = 0; i < 500 && !world.election(name).quorum.isHeld; i += 1) world.run(1);
  return world;
}

const expectAtOnce = (world: ElectionWorld, name: string): string | null =>
  expectLeader(untilQuorum(world, name).run(10), name);

function list(world: ElectionWorld, name: string, state: MemberState): ElectionWorld {
  const members = new Map(world.view());
  members.set(name, { ...members.get(name)!, state });
  for (const { election } of world.processes.values()) election.onView({ members });
  return world;
}

/** Scripts about who leads after an outage or a start. */
export const PREFERRED_LEADER_SCRIPTS: readonly Directed[] = [
  {
    id: 'favourite-returns-last',
    says: 'the last leader gets its job back, although a standby returns first (candidate.C6)',
    run: () => expectAtOnce(heal(outage(site()), 'x'), 'x'),
  },
  {
    id: 'higher-standby-returns-last',
    says: 'a standby of higher priority gets the job, although the leader returns first (candidate.C6)',
    run: () => expectAtOnce(heal(outage(site(1)), 'y'), 'y'),
  },
  {
    id: 'one-voter-names-other-standby',
    says: 'one voter that misses the best standby makes no other one the preferred leader (candidate.C6)',
    run: () => {
      const world = bid(site(2).start('z'), 'z', 1).drop(between('ay')).run(2_000);
      untilQuorum(outage(world).drop(of('y')), 'z').run(20);
      return expectAtOnce(world.drop(), 'y');
    },
  },
  {
    id: 'favourite-still-listed-failed',
    says: 'a new session outweighs an earlier verdict (voter.V2)',
    run: () => expectAtOnce(heal(list(outage(site()), 'x', 'failed'), 'x'), 'x'),
  },
  {
    id: 'favourite-stays-away',
    says: 'a preferred leader that has died delays its job by 1.5 R at most (candidate.C6)',
    run: () => expectLeader(untilQuorum(outage(site()).kill('x').drop(), 'y').run(380), 'y'),
  },
  {
    id: 'favourite-awaited-once',
    says: 'after a second outage, nobody waits for the same preferred leader (candidate.C6)',
    run: () => {
      const world = heal(outage(site()).kill('x'), 'x');
      return expectAtOnce(world.drop(everything).run(2_000).drop(), 'y');
    },
  },
  {
    id: 'start-is-no-outage',
    says: 'a start of the voters does not use up the one wait for a preferred leader (candidate.C6)',
    run: () => {
      const world = site().drop(of('x')).kill('a', 'b', 'c').start('a', 'b', 'c').run(1_000);
      if (world.election('y').quorum.isHeld) return 'y has not lost its quorum';
      if (!untilQuorum(world, 'y').election('y').quorum.isHeld) return 'the voters do not serve';
      return expectAtOnce(heal(outage(world), 'x'), 'x');
    },
  },
  {
    id: 'pause-is-no-outage',
    says: 'a standby that was paused during a failover takes over at once (candidate.C6)',
    run: () => expectLeader(site().kill('x').pause('y').run(1_500).resume('y').run(15), 'y'),
  },
  {
    id: 'released-is-not-awaited',
    says: 'a handover to a standby that has just returned is not delayed (candidate.C6)',
    run: () => {
      const world = untilQuorum(site().drop(of('y')).run(2_000).drop(), 'y');
      return expectLeader(world.run(20).resign('x').endJob('x').run(10), 'y');
    },
  },
  {
    id: 'left-is-not-awaited',
    says: 'nobody waits for a leader that has left (candidate.C6)',
    run: () => expectAtOnce(list(outage(site()), 'x', 'left').kill('x').drop(), 'y'),
  },
  {
    id: 'only-standing-jobs-wait',
    says: 'locks and schedules have no preferred leader (candidate.C6)',
    run: () => {
      const take = (kind: JobKind): string | null =>
        expectAtOnce(outage(site(0, kind)).kill('x').drop(), 'y');
      return take('lock') ?? take('schedule');
    },
  },
  {
    id: 'heals-as-lease-ends',
    says: 'a leader whose release arrives just after an outage has not resigned (voter.V10)',
    run: () => {
      const world = site().drop(everything).run(850).drop(of('x')).run(60);
      return expectLeader(bid(world.endJob('x'), 'x').drop().run(400), 'x');
    },
  },
  {
    id: 'leave-overtakes-release',
    says: 'the next leader learns of a release that follows the news of the leave (voter.V10)',
    run: () => {
      const world = list(site(), 'x', 'left').run(300).resign('x').endJob('x').run(20);
      const elected = world.changes('y').find((change) => change.type === 'elected');
      const leaderlessUs = elected?.takeover.leaderlessUs ?? Infinity;
      return leaderlessUs < at(20) ? null : `nobody led for ${leaderlessUs} µs`;
    },
  },
  {
    id: 'voters-start',
    says: 'when the voters have started, the highest priority wins over a nearer node (candidate.C7)',
    run: () => {
      const world = worldWithoutLeader('').kill('a', 'b', 'c').start('a', 'b', 'c', 'x', 'y');
      world.network = (flight) => at(of('y')(flight) ? 4 : 1);
      return expectLeader(bid(bid(world, 'x'), 'y', 1).run(2_500), 'y');
    },
  },
];

/** The leader crashes so often, and is back within its lease. @returns Who led after each crash. */
function crash(world: ElectionWorld, times: number, kind: JobKind = 'worker'): string {
  let leaders = '';
  while (leaders.length < times) {
    const [leader] = world.leaders();
    if (leader === undefined) return `${leaders}-`;
    bid(world.kill(leader).run(200).start(leader), leader, leader === 'x' ? 0 : -1, kind);
    leaders += world.run(1_000).leaders().join('');
  }
  return leaders;
}

const expectLeaders = (leaders: string, expected: RegExp): string | null =>
  expected.test(leaders) ? null : `the leaders were ${leaders}`;

function expectNext(world: ElectionWorld, leader: string, priority: number): string | null {
  const next = world.election(leader).nextOf('job');
  return next?.priority === priority ? null : `the standby was ${JSON.stringify(next)}`;
}

/** One way. Sessions last with this delay, but too little of each lease is left. */
const SLOW_MS = 430;

export const CRASH_LOOP_SCRIPTS: readonly Directed[] = [
  {
    id: 'crash-loop',
    says: 'a worker moves at the third crash in a row; a schedule has its own count (candidate.C8)',
    run: () =>
      expectLeaders(crash(site(-1), 3), /^xxy$/) ??
      expectLeaders(crash(site(-1, 'schedule'), 3, 'schedule'), /^xxx$/),
  },
  {
    id: 'sole-candidate-crashes',
    says: 'a sole candidate keeps its job through any number of crashes (candidate.C8)',
    run: () => expectLeaders(crash(site().stop('y'), 5), /^x+$/),
  },
  {
    id: 'all-crash',
    says: 'nodes that all crash take turns of thirty crashes (candidate.C8)',
    run: () => expectLeaders(crash(site(-1), 36), /^xxyyy(x{27}y+|y{27}x+)$/),
  },
  {
    id: 'cuts-are-no-crashes',
    says: 'leases that one process has lost do not add up to a crash loop (voter.V11)',
    run: () => {
      const world = site(-1);
      // Otherwise the voters would forget the name in each outage.
      for (const voter of ['a', 'b', 'c']) world.election(voter).watch('job');
      for (let i = 0; i < 3; i += 1) outage(world).drop().run(500);
      return expectLeaders(crash(world, 1), /^x$/);
    },
  },
  {
    id: 'release-ends-row',
    says: 'an orderly release ends a row of crashes (voter.V11)',
    run: () => {
      const world = site(-1);
      crash(world, 2);
      bid(world.resign('x').endJob('x').run(50), 'x').run(50);
      bid(world.resign('y').endJob('y').run(50), 'y', -1).run(50);
      return expectLeaders(crash(world, 1), /^x$/);
    },
  },
  {
    id: 'crashes-minutes-apart',
    says: 'a node that alone dies every three minutes is in a crash loop (voter.V11)',
    run: () => {
      const world = site(-1);
      const leaders = [0, 1].map(() => crash(world.run(130_000), 1)).join('');
      return expectLeaders(leaders + crash(world.run(130_000), 1), /^xxy$/);
    },
  },
  {
    id: 'deploys-kill-all',
    says: 'deaths minutes apart are no crash loop if the standby dies between them (voter.V11)',
    run: () => {
      const world = site(-1);
      let leaders = crash(world, 1);
      for (let i = 0; i < 2; i += 1) {
        bid(world.kill('y').run(200).start('y'), 'y', -1).run(130_000);
        leaders += crash(world, 1);
      }
      return expectLeaders(leaders, /^xxx$/);
    },
  },
  {
    id: 'restart-ends-crash-loop',
    says: 'a node in a crash loop has its priority again after an orderly restart (voter.V11)',
    run: () => {
      const world = site(-1);
      crash(world, 3);
      world.election('x').withdraw('job');
      bid(world.run(50).stop('x').run(50).start('x'), 'x').run(1_000);
      return expectNext(world, 'y', 0);
    },
  },
  {
    id: 'crash-loop-is-ended',
    says: "a node whose wait has ended bids with its priority, whatever the voters' count (candidate.C8)",
    run: () => {
      const world = site(-1);
      crash(world, 3);
      const before = expectNext(world, 'y', Rank.last);
      world.election('x').endCrashLoop('job');
      return before ?? expectNext(world.run(1_000), 'y', 0);
    },
  },
  {
    id: 'slow-node-bids-last',
    says: 'a node whose answers come too late for a lease bids with the last rank (candidate.C11)',
    run: () => {
      const world = bid(worldWithoutLeader('xy'), 'y').run(250);
      world.network = (flight) => at(of('x')(flight) ? SLOW_MS : 1);
      return expectNext(bid(world, 'x', 1).run(8_000), 'y', Rank.last);
    },
  },
];
